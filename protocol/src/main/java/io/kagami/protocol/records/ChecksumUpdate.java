package io.kagami.protocol.records;

/**
 * Updates a CRC-32C after a change of the first bytes, without reading the rest. A checksum is a remainder of polynomials over GF(2), so the
 * change of the whole is the change of the prefix, multiplied by x^8 for each byte that follows. Bit 31 is the coefficient of x^0.
 */
final class ChecksumUpdate {
    private static final int POLYNOMIAL = 0x82F63B78;

    /** Entry n is the factor for 2^n bytes. */
    private static final int[] FACTORS = new int[Integer.SIZE - 1];

    static {
        FACTORS[0] = 1 << (31 - Byte.SIZE);
        for (int n = 1; n < FACTORS.length; n++) {
            FACTORS[n] = multiply(FACTORS[n - 1], FACTORS[n - 1]);
        }
    }

    private ChecksumUpdate() {}

    /**
     * @param before the checksum of the prefix alone, before the change
     * @param after that of the changed prefix, which has the same length
     */
    static int of(int whole, int before, int after, int followingBytes) {
        int change = before ^ after;
        for (int bits = followingBytes; bits != 0; bits &= bits - 1) {
            change = multiply(change, FACTORS[Integer.numberOfTrailingZeros(bits)]);
        }
        return whole ^ change;
    }

    private static int multiply(int one, int other) {
        int product = 0;
        int shifted = other;
        for (int bits = one; bits != 0; bits <<= 1) {
            product ^= shifted & (bits >> 31);
            shifted = (shifted >>> 1) ^ (POLYNOMIAL & -(shifted & 1));
        }
        return product;
    }
}
