package io.kagami.log.core;

import java.util.List;

/**
 * A request to shorten a log. A preview, a salvage, a ledger entry and the removal itself all take its offsets from {@link #extentIn}.
 *
 * @param announcedEnd the removal is refused if it would take a record at or above this offset
 */
public record Removal(Reason reason, Shape shape, long offset, long announcedEnd) {
    public enum Shape {
        /** The records below the offset. */
        HEAD,
        /** The records from the offset on, which should be the border of a batch, because batches go whole. */
        TAIL,
        /** All records. The empty log starts at the offset. */
        ALL
    }

    /** Who loses the records. */
    public enum Scope {
        /** Consumers can no longer read them from any replica. */
        PARTITION,
        /** This replica only adapts to the partition's log, which loses nothing by that. */
        REPLICA
    }

    public enum Reason {
        RETENTION(
                Scope.PARTITION,
                Hold.UNCOMMITTED,
                Hold.ALIGNMENT,
                Hold.CONFIGS,
                Hold.FROZEN,
                Hold.CUT_RECORDS,
                Hold.RELAY,
                Hold.BACKUP_RECORDS,
                Hold.LAST_COPY_CLEANUP),
        COMPACTION(
                Scope.PARTITION,
                Hold.UNCOMMITTED,
                Hold.ALIGNMENT,
                Hold.CONFIGS,
                Hold.FROZEN,
                Hold.BEYOND_CUT,
                Hold.BEYOND_BACKUP,
                Hold.PUSH,
                Hold.LAST_COPY_CLEANUP),
        /** The part of a compaction that removes old tombstones and transaction markers. */
        TOMBSTONE_EXPIRY(Scope.PARTITION, Hold.FOLLOWERS, Hold.BACKUP_TOMBSTONES),
        /** A repair takes the source's compacted batches. It does not wait for the consistent cut, but discards it. */
        SOURCE_COMPACTION(Scope.PARTITION, Hold.UNCOMMITTED, Hold.PUSH),
        /** A repair has found no intact copy. */
        DAMAGE(Scope.PARTITION),
        DELETE_RECORDS(Scope.PARTITION, Hold.UNCOMMITTED, Hold.LAST_COPY),
        /** A mirror follows its source's log start offset. */
        SOURCE_DELETION(Scope.PARTITION, Hold.CUT_START, Hold.SOURCE_MISTAKE, Hold.RELAY, Hold.BACKUP_RECORDS),
        /** An operator has accepted the deletion of held records. */
        ACCEPTED(Scope.PARTITION, Hold.CUT_START, Hold.RELAY, Hold.BACKUP_RECORDS),
        /** A buffer drops what the target of its relay has confirmed, and the comparison has passed. */
        RELAYED(Scope.PARTITION, Hold.UNCOMMITTED),
        /** The source's log starts where this log cannot continue. */
        SOURCE_START(Scope.PARTITION),
        /** The source has lost or replaced mirrored records. */
        SOURCE_TRUNCATION(Scope.PARTITION),
        /** A start, a restore or a recopy makes the log follow its source again. */
        RESUMED_MIRRORING(Scope.PARTITION),
        CONSISTENT_FAILOVER(Scope.PARTITION),
        /** The retained records of a handover replace their incomplete copy. */
        HANDOVER_RESTORE(Scope.PARTITION),
        /** An undo returns the log to a point of the backup, or refills it from its deleted records on. */
        UNDO(Scope.PARTITION),
        /** The leader applies a truncation that a handover or an earlier leader has put into the metadata. */
        STORED_TRUNCATION(Scope.PARTITION),
        TOPIC_DELETION(Scope.PARTITION),
        /** A follower truncates what its leader lacks, or what the leader cannot continue. */
        LEADER_TRUNCATION(Scope.REPLICA),
        /** A follower follows its leader's log start offset. */
        LEADER_DELETION(Scope.REPLICA),
        /** A follower drops placeholders in order to fetch their offsets again. */
        DAMAGED_TAIL(Scope.REPLICA),
        /** The bucket has the records, and they stay readable. */
        EVICTION(Scope.REPLICA, Hold.UNCOMMITTED, Hold.FROZEN),
        REASSIGNMENT(Scope.REPLICA),
        /** The metadata does not know the log. Its directory is renamed and kept. */
        STRAY(Scope.REPLICA);

        private final Scope scope;

        @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
        private final List<Hold> holds;

        Reason(Scope scope, Hold... holds) {
            this.scope = scope;
            this.holds = List.of(holds);
        }

        public Scope scope() {
            return scope;
        }

        /** The holds that a removal for this reason does not pass. */
        public List<Hold> holds() {
            return holds;
        }
    }

    /** The offsets {@code [startOffset, endOffset)}. */
    public record Extent(long startOffset, long endOffset) {
        public long lastOffset() {
            return endOffset - 1;
        }

        public boolean isEmpty() {
            return endOffset <= startOffset;
        }

        public Extent extendedTo(long offset) {
            return new Extent(Math.min(startOffset, offset), Math.max(endOffset, offset));
        }
    }

    public static Removal below(long offset, Reason reason) {
        return new Removal(reason, Shape.HEAD, offset, Long.MAX_VALUE);
    }

    public static Removal from(long offset, Reason reason) {
        return new Removal(reason, Shape.TAIL, offset, Long.MAX_VALUE);
    }

    public static Removal restartAt(long offset, Reason reason) {
        return new Removal(reason, Shape.ALL, offset, Long.MAX_VALUE);
    }

    /** For a caller that has salvaged or reported only the records below the offset. */
    public Removal announcedUpTo(long endOffset) {
        return new Removal(reason, shape, offset, endOffset);
    }

    /** What it takes from a log with these offsets. */
    public Extent extentIn(long logStartOffset, long logEndOffset) {
        long within = Math.max(logStartOffset, Math.min(offset, logEndOffset));
        return switch (shape) {
            case HEAD -> new Extent(logStartOffset, within);
            case TAIL -> new Extent(within, logEndOffset);
            case ALL -> new Extent(logStartOffset, logEndOffset);
        };
    }
}
