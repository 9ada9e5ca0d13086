package io.kagami.mirror.core.cut;

/**
 * How far one partition may be cleaned without invalidating the cut, and read without seeing what the cut drops.
 *
 * @param compactionOffset compaction must not replace a record with one that a failover drops
 * @param retentionOffset a failover, or a transactional group after it, reads the log from here on
 * @param startOffset the source's log start offset as of the cut. Kafka Streams deletes its input as soon as it has committed it.
 * @param limitsReads whether {@code read_committed} clients get no transaction from {@code compactionOffset} on
 */
public record CutHold(long compactionOffset, long retentionOffset, long startOffset, boolean limitsReads) {
    /** Readers do not wait for a cut that is further behind the source. */
    public static final long READ_DELAY_MS_MAX = 60_000;

    public static final CutHold NONE = new CutHold(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE);
    public static final CutHold ALL = new CutHold(0, 0, 0);

    /** For a topic that is newer than the cut, which drops all its transactions. */
    public static final CutHold NEW = new CutHold(0, Long.MAX_VALUE, Long.MAX_VALUE, true);

    /** It limits only the cleaning. */
    public CutHold(long compactionOffset, long retentionOffset, long startOffset) {
        this(compactionOffset, retentionOffset, startOffset, false);
    }

    /** Until the first cut, retention is either free or held as a whole. */
    public boolean isOfStoredCut() {
        return retentionOffset < Long.MAX_VALUE && !equals(ALL);
    }
}
