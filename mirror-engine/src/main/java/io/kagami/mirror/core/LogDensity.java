package io.kagami.mirror.core;

/**
 * Estimates how many bytes a range of offsets has. Fetch limits a range only by bytes, so an estimate that is too high wastes bandwidth on an overlap, and
 * one that is too low costs another request.
 *
 * @param error the recent relative error of {@code bytesPerOffset}
 * @param measured false for a guess, such as another partition's density
 */
public record LogDensity(double bytesPerOffset, double offsetsPerBatch, double error, boolean measured) {
    public static final LogDensity UNKNOWN = new LogDensity(1024, 16, 0, false);

    /** Batches of equal record counts still differ by a few bytes, and a batch that misses the limit by one byte is wasted entirely. */
    private static final double MARGIN = 1.004;

    private static final double ERROR_IGNORED = 0.01;
    private static final double ERROR_MAX = 0.6;
    /** A sample of this many batches weighs as much as the history. */
    private static final int HISTORY_BATCHES = 64;

    /** Adds a sample of whole batches. */
    public LogDensity observe(long offsets, int batches, int bytes) {
        double perOffset = (double) bytes / offsets;
        double perBatch = (double) offsets / batches;
        if (!measured) {
            return new LogDensity(perOffset, perBatch, 0, true);
        }
        double weight = batches / (double) (batches + HISTORY_BATCHES);
        double missed = Math.min(ERROR_MAX, Math.abs(perOffset - bytesPerOffset) / bytesPerOffset);
        return new LogDensity(
                bytesPerOffset + weight * (perOffset - bytesPerOffset),
                offsetsPerBatch + weight * (perBatch - offsetsPerBatch),
                error + weight / 2 * (missed - error),
                true);
    }

    /** This density as a guess for another partition. */
    public LogDensity asGuess() {
        return new LogDensity(bytesPerOffset, offsetsPerBatch, 0, false);
    }

    public double batchBytes() {
        return bytesPerOffset * offsetsPerBatch;
    }

    /** The offsets of as many whole batches as fit, and at least one. */
    public long offsetsIn(int bytes) {
        return Math.max(1, Math.round(Math.max(1, Math.floor(bytes / MARGIN / batchBytes())) * offsetsPerBatch));
    }

    /** The expected size of that many offsets. */
    public int bytesOf(long offsets) {
        return (int) Math.ceil(offsets * bytesPerOffset * MARGIN);
    }

    /** A fetch size that is unlikely to reach beyond that many offsets. */
    public int bytesWithin(long offsets) {
        return (int) Math.ceil(bytesOf(offsets) * (error > ERROR_IGNORED ? 1 - error : 1));
    }
}
