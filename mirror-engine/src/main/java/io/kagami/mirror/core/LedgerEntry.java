package io.kagami.mirror.core;

import org.apache.kafka.common.Uuid;

/**
 * Something that could not be copied, or was cut. Its identity is (topic id, partition, kind, first offset, mark): a repeat is ignored.
 *
 * @param timeMs wall clock of the first writing
 * @param mark epoch or stop id that tells two entries at the same offset apart; -1 when there is none
 * @param firstOffset of the range, inclusive
 * @param lastOffset of the range, inclusive
 * @param bytes -1 when not known
 * @param action what was done, a sentence
 * @param salvaged where the bytes are, or null
 */
public record LedgerEntry(
        long timeMs,
        String mirror,
        String topic,
        Uuid topicId,
        int partition,
        Kind kind,
        long firstOffset,
        long lastOffset,
        long mark,
        long bytes,
        String action,
        Salvaged salvaged) {
    /** What happened. */
    public enum Kind {
        /** The source removed records before they were copied. */
        RETENTION_GAP,
        /** The source elected uncleanly; the local log was cut to what is common. */
        TRUNCATED,
        SOURCE_RECREATED,
        /** A batch of the source was not fit to be appended. */
        QUARANTINED,
        /** Records written here after a stop are not at the source, which is the leading side again. */
        FAILBACK_CUT,
        /** A compacted topic was not fetched for longer than its tombstones are kept. */
        COMPACTION_GAP,
        /** A group's committed offset was above a cut. */
        GROUP_REWOUND,
        /** Of an entry before it: nothing was cut, the records are still here. */
        CUT_CALLED_OFF,
        /** Records that only the target of a push had, saved before its topic was recreated. */
        TARGET_SALVAGED
    }

    /** What takes this entry back. */
    public LedgerEntry calledOff(long nowMs) {
        return new LedgerEntry(
                nowMs,
                mirror,
                topic,
                topicId,
                partition,
                Kind.CUT_CALLED_OFF,
                firstOffset,
                lastOffset,
                mark,
                -1,
                "the truncation for the " + kind
                        + " entry at this offset was cancelled; the records are still on the destination",
                null);
    }
}
