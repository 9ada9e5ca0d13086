package io.kagami.mirror.status;

import io.kagami.log.core.Removal.Extent;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Salvaged;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Saves the records that the source has deleted before a group has read them. Called on the mirror's loop. */
public interface DeletionCheck {
    /**
     * @param startOffset the records below it were reviewed before
     * @param endOffset the source has deleted the records below it; it may exceed the destination's end offset
     * @param sourceEnd the source's high watermark, or -1
     */
    record Deletion(MirrorPartition id, long startOffset, long endOffset, long sourceEnd) {}

    /** A deletion of these offsets that is neither retention nor a purge. The cause names any groups that it has passed, and their first unread offset. */
    record Mistake(MirrorPartition id, Extent deleted, String cause, Map<String, Long> groups, boolean undoable) {
        public LedgerEntry entry(long nowMs, Optional<Salvaged> file) {
            return entry(nowMs, deleted.endOffset(), file.isPresent() ? "" : "; not salvaged", file);
        }

        public LedgerEntry heldEntry(long nowMs, String failure) {
            String outcome = "; the destination holds them, because the salvage failed: " + failure;
            return entry(nowMs, ~deleted.endOffset(), outcome, Optional.empty());
        }

        /** For records that stay in the log. A group that does not move gets no further entry. */
        public LedgerEntry passedEntry(long nowMs) {
            return entry(
                    nowMs,
                    Long.MIN_VALUE | Integer.toUnsignedLong(groups.hashCode()),
                    "; the destination holds them",
                    Optional.empty());
        }

        private LedgerEntry entry(long nowMs, long mark, String outcome, Optional<Salvaged> file) {
            return id.ledgerEntry(
                            nowMs,
                            LedgerEntry.Kind.UNREAD_DELETED,
                            deleted.startOffset(),
                            deleted.lastOffset(),
                            mark,
                            file.map(Salvaged::bytes).orElse(-1L),
                            cause + outcome + (undoable ? "; the mirrors undo command brings them back" : ""),
                            file.orElse(null))
                    .withGroups(groups);
        }
    }

    /** Completes when the destination may delete the records too. If it fails, they must stay. */
    CompletionStage<Void> review(Deletion deletion);

    /** For a deletion that the destination does not follow. Records the groups that it has passed, which an undo moves back. */
    CompletionStage<Void> notePassedGroups(Deletion deletion);

    /** For a caller that salvages the log itself, and then adds the mistake's entry to the ledger. */
    CompletionStage<Optional<Mistake>> findMistake(Deletion deletion);

    /** Whether the source has a group, and all groups are known to have passed the deletion on both clusters. It reads no records. */
    CompletionStage<Boolean> isConsumed(Deletion deletion);

    /** Whether the topic has the name of a repartition topic, and its groups, if any are known, include the application of that name. */
    CompletionStage<Boolean> isPurgedByStreams(Deletion deletion);

    /** The Kafka Streams application that has read all of a deletion in its repartition topic, with its offset; otherwise empty. */
    CompletionStage<Map<String, Long>> findPurgingApplication(Deletion deletion);

    /** For handed-over records that are not copied back yet. It saves nothing, and names the groups unless the deletion is ordinary. */
    CompletionStage<Optional<Mistake>> findMistakeInCopyBack(Deletion deletion);

    /** Whether an ordinary purge of such records must be kept. */
    CompletionStage<Boolean> keepsPurgeInCopyBack(Deletion deletion);
}
