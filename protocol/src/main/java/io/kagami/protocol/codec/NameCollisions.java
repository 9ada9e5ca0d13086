package io.kagami.protocol.codec;

import io.netty.buffer.ByteBuf;
import java.util.Arrays;

/** Refuses a request in which many different names or IDs have one hash code, because maps with such keys take quadratic time. Not thread-safe. */
final class NameCollisions {
    /** A request with at most this many names and IDs is not checked. */
    static final int HARMLESS = 1_024;

    private static final int PER_HASH_MAX = 64;
    private static final long MIXER = 0x9E3779B97F4A7C15L;

    /** The hash code is in the upper half, and a fingerprint of the bytes in the lower half. */
    private final long[] names;

    private int size;

    NameCollisions(int count) {
        names = new long[count];
    }

    void add(int hash, ByteBuf frame, int from, int to) {
        long fingerprint = 1;
        for (int i = from; i < to; i++) {
            fingerprint = (fingerprint ^ (fingerprint >>> Integer.SIZE) ^ frame.getByte(i)) * MIXER;
        }
        names[size++] = ((long) hash << Integer.SIZE) | (fingerprint >>> Integer.SIZE);
    }

    void check() {
        Arrays.sort(names);
        int different = 1;
        for (int i = 1; i < size; i++) {
            if ((names[i] >> Integer.SIZE) != (names[i - 1] >> Integer.SIZE)) {
                different = 1;
            } else if (names[i] != names[i - 1] && ++different > PER_HASH_MAX) {
                throw new MalformedFrame("more than " + PER_HASH_MAX
                        + " of its names or IDs are colliding keys; send them in several requests");
            }
        }
    }
}
