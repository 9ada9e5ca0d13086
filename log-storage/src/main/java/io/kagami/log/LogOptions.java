package io.kagami.log;

import io.kagami.log.segment.SegmentSettings;

/**
 * Sizes, times and policies of one log; names and meanings are those of Apache Kafka's topic configs.
 *
 * @param segmentBytes a segment is rolled before it would grow beyond this (a single larger batch still fits)
 * @param segmentMs a segment is rolled when its first batch is older than this
 * @param segmentJitterMs at most this is taken off {@code segmentMs}, at random, so that logs do not roll all at once
 * @param indexIntervalBytes bytes of log between two entries of the sparse indexes
 * @param indexBytesMax size of one index file, at least one entry
 * @param preallocate whether a new segment file gets its full size at once
 * @param producerExpiryMs an idle producer is forgotten after this
 */
public record LogOptions(
        int segmentBytes,
        long segmentMs,
        long segmentJitterMs,
        int indexIntervalBytes,
        int indexBytesMax,
        boolean preallocate,
        long producerExpiryMs,
        Retention retention,
        Compaction compaction,
        Flush flush,
        Tiering tiering) {
    /** A buffer frees its space by whole segments. */
    private static final int BUFFER_SEGMENT_BYTES = 16 << 20;

    /** Never deletes, never compacts, leaves forcing to the operating system. */
    public static final LogOptions DEFAULT = new LogOptions(1 << 30, 7L * 24 * 3600 * 1000, 4096, 10 * 1024 * 1024);

    /**
     * Deleting the oldest segments.
     *
     * @param enabled whether {@code cleanup.policy} has {@code delete}; a raised log start deletes regardless
     * @param ms a segment whose largest timestamp is older goes; -1 for no limit
     * @param bytes the oldest segments go while the rest has at least this many; -1 for no limit
     * @param fileDeleteDelayMs how long the files of a removed segment stay, renamed
     */
    public record Retention(boolean enabled, long ms, long bytes, long fileDeleteDelayMs) {
        public static final Retention NONE = new Retention(false, -1, -1, 0);

        private static final Retention OF_BUFFER = new Retention(false, -1, -1, RemovedSegments.PROMPTLY);
    }

    /**
     * Keeping the last record of each key.
     *
     * @param enabled whether {@code cleanup.policy} has {@code compact}
     * @param deleteRetentionMs how long a tombstone or transaction marker stays after it was first seen by the cleaner
     * @param minLagMs records younger than this are left alone
     * @param maxLagMs a log that has older dirty records is cleaned whatever its ratio
     * @param minDirtyRatio dirty bytes over all bytes below which a log is left alone
     */
    public record Compaction(
            boolean enabled, long deleteRetentionMs, long minLagMs, long maxLagMs, double minDirtyRatio) {
        public static final Compaction NONE = new Compaction(false, 24L * 3600 * 1000, 0, Long.MAX_VALUE, 0.5);
    }

    /**
     * When appended data is forced to disk before the append is answered, or soon after.
     *
     * @param messages at the latest after this many records
     * @param ms at the latest after this time
     */
    public record Flush(long messages, long ms) {
        public static final Flush BY_SYSTEM = new Flush(Long.MAX_VALUE, Long.MAX_VALUE);
    }

    /**
     * Which batches a replica keeps on its disk when the bucket has them too.
     *
     * @param localMs a segment whose largest timestamp is older is evicted; -1 for no limit
     * @param localBytes the oldest segments are evicted while the rest has at least this many; -1 for no limit
     */
    public record Tiering(Mode mode, long localMs, long localBytes) {
        public static final Tiering NONE = new Tiering(Mode.OFF, -1, -1);

        public enum Mode {
            OFF,
            /** What is offloaded stays so, and all else stays local. */
            READ_ONLY,
            ON
        }

        /** Whether further batches may be offloaded. */
        public boolean enabled() {
            return mode == Mode.ON;
        }

        /** Whether evicted batches should return to the disk. */
        public boolean downloads() {
            return mode == Mode.OFF;
        }
    }

    public LogOptions {
        if (segmentBytes < 14) {
            throw new IllegalArgumentException("segment.bytes must be at least 14, not " + segmentBytes);
        }
        if (segmentMs < 1) {
            throw new IllegalArgumentException("segment.ms must be at least 1, not " + segmentMs);
        }
        if (indexIntervalBytes < 0) {
            throw new IllegalArgumentException("index.interval.bytes must not be negative: " + indexIntervalBytes);
        }
        if (indexBytesMax < 12) {
            throw new IllegalArgumentException("segment.index.bytes must be at least 12, not " + indexBytesMax);
        }
    }

    SegmentSettings segmentSettings() {
        return new SegmentSettings(indexIntervalBytes, indexBytesMax);
    }

    /** A log that does not offload. */
    public LogOptions(
            int segmentBytes,
            long segmentMs,
            long segmentJitterMs,
            int indexIntervalBytes,
            int indexBytesMax,
            boolean preallocate,
            long producerExpiryMs,
            Retention retention,
            Compaction compaction,
            Flush flush) {
        this(
                segmentBytes,
                segmentMs,
                segmentJitterMs,
                indexIntervalBytes,
                indexBytesMax,
                preallocate,
                producerExpiryMs,
                retention,
                compaction,
                flush,
                Tiering.NONE);
    }

    /** Sizes and times of segments; all else as {@link #DEFAULT}. */
    public LogOptions(int segmentBytes, long segmentMs, int indexIntervalBytes, int indexBytesMax) {
        this(
                segmentBytes,
                segmentMs,
                0,
                indexIntervalBytes,
                indexBytesMax,
                false,
                24L * 3600 * 1000,
                Retention.NONE,
                Compaction.NONE,
                Flush.BY_SYSTEM);
    }

    /**
     * After this a segment is rolled: {@code segment.ms}, or {@code max.compaction.lag.ms} where that is shorter (a record in the active segment
     * cannot be compacted), less a part of the jitter that depends on the segment.
     */
    public long rollMs(long baseOffset) {
        long ms = compaction.enabled() ? Math.max(1, Math.min(segmentMs, compaction.maxLagMs())) : segmentMs;
        long jitter = Math.min(segmentJitterMs, segmentMs);
        return jitter <= 0 ? ms : Math.max(0, ms - Math.floorMod(baseOffset * 0x9E3779B97F4A7C15L, jitter));
    }

    public LogOptions with(Retention changed) {
        return with(producerExpiryMs, changed, compaction, flush, tiering);
    }

    public LogOptions with(Compaction changed) {
        return with(producerExpiryMs, retention, changed, flush, tiering);
    }

    public LogOptions with(Flush changed) {
        return with(producerExpiryMs, retention, compaction, changed, tiering);
    }

    /** Whether the policy is {@code compact,delete}, with a {@code retention.bytes}. */
    public boolean compactsAndLimitsSize() {
        return compaction.enabled() && retention.enabled() && retention.bytes() >= 0;
    }

    public LogOptions with(Tiering changed) {
        return with(producerExpiryMs, retention, compaction, flush, changed);
    }

    /** For records that are soon read and dropped: only a raised log start offset removes them, and it frees their space at once. */
    public LogOptions asBuffer() {
        return new LogOptions(
                        BUFFER_SEGMENT_BYTES, DEFAULT.segmentMs, DEFAULT.indexIntervalBytes, DEFAULT.indexBytesMax)
                .with(producerExpiryMs, Retention.OF_BUFFER, Compaction.NONE, Flush.BY_SYSTEM, Tiering.NONE);
    }

    public boolean isBuffer() {
        return retention.equals(Retention.OF_BUFFER);
    }

    public LogOptions withProducerExpiryMs(long ms) {
        return with(ms, retention, compaction, flush, tiering);
    }

    private LogOptions with(long expiryMs, Retention kept, Compaction compacted, Flush forced, Tiering tiered) {
        return new LogOptions(
                segmentBytes,
                segmentMs,
                segmentJitterMs,
                indexIntervalBytes,
                indexBytesMax,
                preallocate,
                expiryMs,
                kept,
                compacted,
                forced,
                tiered);
    }
}
