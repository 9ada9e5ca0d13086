package io.kagami.mirror.cut.core;

/**
 * How far one partition may be cleaned without invalidating the cut.
 *
 * @param compactionOffset compaction must not replace a record with one that a failover drops
 * @param retentionOffset a failover, or a transactional group after it, reads the log from here on
 * @param startOffset the source's log start offset as of the cut. Kafka Streams deletes its input as soon as it has committed it.
 */
public record CutHold(long compactionOffset, long retentionOffset, long startOffset) {
    public static final CutHold NONE = new CutHold(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE);
    public static final CutHold ALL = new CutHold(0, 0, 0);

    /** Until the first cut, retention is either free or held as a whole. */
    public boolean isOfStoredCut() {
        return retentionOffset < Long.MAX_VALUE && !equals(ALL);
    }
}
