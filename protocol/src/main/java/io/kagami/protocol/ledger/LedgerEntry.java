package io.kagami.protocol.ledger;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;

/**
 * Something that could not be copied, or was cut. Its identity is (topic id, partition, kind, first offset, mark, object): a repeat is ignored.
 *
 * @param timeMs wall clock of the first writing
 * @param mark epoch or stop id that tells two entries at the same offset apart; -1 when there is none
 * @param firstOffset of the range, inclusive
 * @param lastOffset of the range, inclusive
 * @param bytes -1 when not known
 * @param action what was done, a sentence
 * @param salvaged where the bytes are, or null
 * @param object the key of the lost object if a {@code DAMAGED} entry is about offloaded batches, or null
 * @param groups for an {@code UNREAD_DELETED} entry, the first unread offset of each group that the deletion has passed; for a
 *     {@code RETENTION_GAP}, the Kafka Streams application that had read the records before it purged them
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
        Salvaged salvaged,
        String object,
        Map<String, Long> groups) {
    public LedgerEntry {
        groups = groups == null ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(groups));
    }

    public LedgerEntry(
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
            Salvaged salvaged,
            String object) {
        this(
                timeMs,
                mirror,
                topic,
                topicId,
                partition,
                kind,
                firstOffset,
                lastOffset,
                mark,
                bytes,
                action,
                salvaged,
                object,
                Map.of());
    }

    public LedgerEntry withGroups(Map<String, Long> passed) {
        return new LedgerEntry(
                timeMs,
                mirror,
                topic,
                topicId,
                partition,
                kind,
                firstOffset,
                lastOffset,
                mark,
                bytes,
                action,
                salvaged,
                object,
                passed);
    }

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
        /** A consistent failover truncated the records beyond its cut. The mark is the stop id. */
        BEYOND_CUT,
        /** A compacted topic was not fetched for longer than its tombstones are kept. */
        COMPACTION_GAP,
        /** A group's committed offset was above a cut. */
        GROUP_REWOUND,
        /** Of an entry before it: nothing was cut, the records are still here. */
        CUT_CALLED_OFF,
        /** A start kept a log that a failover may have changed below its tail. The mark is the stop id. The size is 0 if both clusters lack the records. */
        COPY_SUSPECT,
        /** A verification or a drain found a difference that the replicas share. The mark is a metadata index at which the topic existed. */
        COPY_DIFFERS,
        /** A verification found a difference in one replica. The mark identifies the broker and what it had at the first offset. */
        REPLICA_DIFFERS,
        /** Of an entry before it: that finding no longer applies. */
        REPAIRED,
        /** Stored batches were damaged, and no intact copy was found. The mark counts the earlier losses of the same offsets. */
        DAMAGED,
        /** The source deleted records of a compacted topic, or that a group may not have read. The mark is the end offset, or its complement if the salvage failed. */
        UNREAD_DELETED,
        /** Records that only the source of a stopped topic has. The mark identifies the stop and the last batch. */
        TAIL_SALVAGED,
        /** A second copy of {@code TAIL_SALVAGED} or {@code TARGET_SALVAGED} records, saved before a push recreated their topic. */
        TAIL_BACKUP,
        /** Records that only the target of a push had, saved before its topic was recreated. */
        TARGET_SALVAGED,
        /** Records that an undo has removed, because they were written after its point. The mark is the stop id, or its complement for a copy of earlier ones. */
        UNDONE,
        /** An operator or the expiry has given up kept records of a topic. The partition and the offsets are -1, and the mark identifies the items. */
        ACCEPTED
    }

    /** Whether an operator must review it. Any other entry counts as acknowledged from the start. */
    public boolean needsDecision() {
        return kind != Kind.ACCEPTED
                && kind != Kind.SOURCE_RECREATED
                && kind != Kind.GROUP_REWOUND
                && (kind != Kind.RETENTION_GAP || groups.isEmpty());
    }

    /** Whether a command has found that the copy differs or may differ. Such an entry fails a check until it is repaired or acknowledged. */
    public boolean isFinding() {
        return kind == Kind.COPY_SUSPECT || kind == Kind.COPY_DIFFERS || kind == Kind.REPLICA_DIFFERS;
    }

    /** Whether it concerns offsets that the log still serves, so that a receipt must name it. */
    public boolean isDefect() {
        return isFinding() || kind == Kind.QUARANTINED || kind == Kind.COMPACTION_GAP;
    }

    /** Whether this finding is about records that neither cluster has, so that the operator must acknowledge it. */
    public boolean isIrreparable() {
        return kind == Kind.COPY_SUSPECT && bytes == 0;
    }

    /** What withdraws this finding. */
    public LedgerEntry repaired(long nowMs, String how) {
        return new LedgerEntry(
                nowMs,
                mirror,
                topic,
                topicId,
                partition,
                Kind.REPAIRED,
                firstOffset,
                lastOffset,
                mark,
                -1,
                "the " + kind + " entry for these offsets no longer applies: " + how,
                null,
                null);
    }

    /** The next {@code DAMAGED} entry for the same offsets. */
    public LedgerEntry repeated() {
        return new LedgerEntry(
                timeMs,
                mirror,
                topic,
                topicId,
                partition,
                kind,
                firstOffset,
                lastOffset,
                mark + 1,
                bytes,
                action,
                salvaged,
                object);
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
                null,
                null);
    }
}
