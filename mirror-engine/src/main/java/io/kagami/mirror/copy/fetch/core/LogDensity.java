package io.kagami.mirror.copy.fetch.core;

import io.kagami.log.core.BatchWalker.Walk;

/**
 * Estimates how many bytes a range of offsets has. Fetch limits a range only by bytes, so an estimate that is too high wastes bandwidth on an overlap, and
 * one that is too low costs another request.
 *
 * @param error the recent relative error of {@code bytesPerOffset}
 * @param measured false for a guess, such as another partition's density
 * @param changed whether the last sample contradicted the history, and has replaced it
 * @param sparse whether the last sample had fewer records than offsets, as compaction leaves it
 */
public record LogDensity(
        double bytesPerOffset,
        double offsetsPerBatch,
        double error,
        boolean measured,
        boolean changed,
        boolean sparse) {
    public static final LogDensity UNKNOWN = new LogDensity(1024, 16, 0, false, false, false);

    /** A smaller sample, such as a transaction marker, is no evidence of a change. */
    private static final int SIGNIFICANT_BYTES = 64 << 10;
    /** A sample contradicts the history if they differ by this factor, plus the variation that its few batches explain. */
    private static final double CHANGE_FACTOR = 1.2;

    /** Batches of equal record counts still differ by a few bytes, and a batch that misses the limit by one byte is wasted entirely. */
    private static final double MARGIN = 1.004;

    private static final double ERROR_IGNORED = 0.01;
    private static final double ERROR_MAX = 0.6;
    /** A sample of this many batches weighs as much as the history. */
    private static final int HISTORY_BATCHES = 64;

    /** The density of these batches alone. Requires at least one. */
    public static LogDensity of(Walk sample) {
        return UNKNOWN.observe(sample);
    }

    /** Adds a sample of at least one whole batch. */
    public LogDensity observe(Walk sample) {
        long offsets = sample.nextOffset() - sample.firstOffset();
        int batches = sample.batches();
        double perOffset = (double) sample.validBytes() / offsets;
        double perBatch = (double) offsets / batches;
        boolean compacted = sample.records() < offsets && sample.validBytes() >= SIGNIFICANT_BYTES;
        double factor = Math.max(perOffset / bytesPerOffset, bytesPerOffset / perOffset);
        boolean contradicts = measured
                && factor > CHANGE_FACTOR + 1 / Math.sqrt(batches)
                && offsets * Math.max(perOffset, bytesPerOffset) >= SIGNIFICANT_BYTES;
        if (!measured || contradicts) {
            return new LogDensity(perOffset, perBatch, 0, true, contradicts, compacted);
        }
        double weight = batches / (double) (batches + HISTORY_BATCHES);
        double missed = Math.min(ERROR_MAX, Math.abs(perOffset - bytesPerOffset) / bytesPerOffset);
        return new LogDensity(
                bytesPerOffset + weight * (perOffset - bytesPerOffset),
                offsetsPerBatch + weight * (perBatch - offsetsPerBatch),
                error + weight / 2 * (missed - error),
                true,
                false,
                compacted);
    }

    /** This density as a guess for another partition. */
    public LogDensity asGuess() {
        return new LogDensity(bytesPerOffset, offsetsPerBatch, 0, false, false, false);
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
