package io.kagami.mirror.copy.fetch.core;

/**
 * Decides whether one partition's ranges are fetched concurrently or sequentially. A concurrent range starts at an estimated offset, so it can repeat the
 * batches of another; a sequential one cannot. Not thread-safe.
 */
public final class RangeWaste {
    /** Concurrent ranges may waste this share. Batches of random sizes waste about half of it. */
    private static final double CONCURRENT_SHARE = 0.08;
    /** Sequential ranges pay off earlier waste with this share of their bytes, which bounds the cost of trying concurrent ones again. */
    private static final double SEQUENTIAL_SHARE = 0.025;
    /** Limits the balance in both directions, so that the distant past does not decide. */
    private static final int BALANCE_MAX = 16 << 20;
    /** Concurrent ranges resume after this many bytes without a change of density. */
    private static final int STEADY_BYTES = 32 << 20;
    /** The debt that concurrent ranges may always have, because the small first requests of a catch-up waste more than later ones. */
    private static final int TOLERANCE_MIN = 1 << 20;

    private boolean sequential;
    private double balance;
    private long steadyBytes;
    private int toleranceBytes = TOLERANCE_MIN;

    /** A compacted log starts sequentially, because its density says little about the next range. */
    public RangeWaste(LogDensity density) {
        sequential = density.sparse();
    }

    public boolean isSequential() {
        return sequential;
    }

    /**
     * @param receivedBytes all bytes of a range, including an overlap and a partial last batch
     * @param changed whether the stored batches contradicted the estimated density
     */
    public void onRange(int receivedBytes, int storedBytes, boolean changed) {
        toleranceBytes = Math.max(toleranceBytes, receivedBytes);
        balance += storedBytes * (sequential ? SEQUENTIAL_SHARE : CONCURRENT_SHARE) - (receivedBytes - storedBytes);
        balance = Math.max(-BALANCE_MAX, Math.min(BALANCE_MAX, balance));
        steadyBytes = changed ? 0 : steadyBytes + storedBytes;
        if (sequential) {
            balance = Math.min(0, balance);
            sequential = steadyBytes < STEADY_BYTES || balance < 0;
        } else if (changed || balance < -toleranceBytes) {
            sequential = true;
            steadyBytes = 0;
            balance = Math.min(0, balance);
        }
    }
}
