package io.kagami.mirror.copy.fetch;

import io.kagami.log.core.Removal;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.status.DeletionCheck;
import io.kagami.mirror.status.DeletionCheck.Deletion;
import io.kagami.mirror.status.RetentionCheck;
import io.kagami.mirror.status.RetentionCheck.Verdict;
import io.kagami.protocol.Causes;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Moves local log start offsets after the source's, where {@link RetentionCheck} and {@link DeletionCheck} allow it. Used on the mirror's loop only. */
final class LogStartFollower {
    private static final Logger LOG = LoggerFactory.getLogger(LogStartFollower.class);
    /** After this long, appends no longer wait for the log start to move. */
    private static final long APPEND_WAIT_MS = 2_000;

    private static final long REVIEW_RETRY_MS = 10_000;
    private static final long HOLD_RETRY_MS = 1_000;

    private final LeaderContext mirror;
    private final RetentionCheck guard;
    private final DeletionCheck deletions;
    /** The partitions with a move under way, and when it began. */
    private final Map<PartitionFetch, Long> moving = new HashMap<>();
    /** The partitions whose last move a hold has limited, as that of a backup round does. It is repeated, and appends do not wait for it. */
    private final Set<PartitionFetch> limited = new HashSet<>();

    LogStartFollower(LeaderContext mirror, RetentionCheck guard, DeletionCheck deletions) {
        this.mirror = mirror;
        this.guard = guard;
        this.deletions = deletions;
    }

    /** Whether the partition keeps records that the source has deleted, so that nothing may wait for its log start to move. */
    boolean keeps(PartitionFetch part) {
        return guard.keeps(part.id().topic())
                || moving.getOrDefault(part, Long.MAX_VALUE)
                        <= mirror.executor().elapsedMs() - APPEND_WAIT_MS
                || isCopyStart(part, part.sourceStart())
                || limited.contains(part)
                || part.heldOffset() < part.sourceStart();
    }

    /** After a failback, the destination may have the only copy of the records that the source's start position left out. */
    private boolean isCopyStart(PartitionFetch part, long sourceStart) {
        return sourceStart > 0
                && sourceStart
                        <= guard.sourceCopyStart(part.id().topic(), part.id().partition());
    }

    /** The local log start follows the source's, also on idle topics and into the middle of a batch. */
    void follow(PartitionFetch part) {
        Optional<Position> local = mirror.local().position(part.id());
        if (local.isEmpty() || moving.containsKey(part) || limited.contains(part) || part.isWriting()) {
            return;
        }
        Position at = local.get();
        if (part.sourceStart() <= at.startOffset()) {
            return;
        }
        if (part.sourceStart() > part.reached(at.endOffset())) {
            return; // a retention gap, which alignment handles
        }
        long target = Math.min(Math.min(part.sourceStart(), part.heldOffset()), at.endOffset());
        long deletedEnd = Math.min(part.sourceStart(), at.endOffset());
        // The review does not wait for the cut, because a consumer soon resets its offset.
        boolean due = target > at.startOffset() || deletedEnd > Math.max(at.startOffset(), part.reviewedOffset());
        if (due && part.phase() == Phase.MIRRORING && !isCopyStart(part, part.sourceStart())) {
            moving.put(part, mirror.executor().elapsedMs());
            long action = part.owner().action();
            BooleanSupplier current = () -> part.owner().action() == action;
            check(part, current, () -> review(part, deletedEnd, current, () -> advance(part, target, current)));
        }
    }

    private void check(PartitionFetch part, BooleanSupplier current, Runnable delete) {
        mirror.whenDone(guard.check(part.id().topic(), current), verdict -> {
            if (verdict == Verdict.DELETE && !isCopyStart(part, part.sourceStart())) {
                delete.run();
            } else if (verdict == Verdict.UNKNOWN && current.getAsBoolean()) {
                check(part, current, delete);
            } else if (verdict == Verdict.HELD && current.getAsBoolean()) {
                notePassedGroups(part);
            } else {
                moving.remove(part);
            }
        });
    }

    /** A running consumer soon resets its offset, after which nothing shows which of the held records it has skipped. */
    private void notePassedGroups(PartitionFetch part) {
        long endOffset = part.sourceStart();
        long from = Math.max(part.reviewedOffset(), part.notedOffset());
        mirror.onLoop(
                from >= endOffset
                        ? CompletableFuture.<Void>completedFuture(null)
                        : deletions.notePassedGroups(new Deletion(part.id(), from, endOffset, part.sourceEnd())),
                noted -> {
                    part.onNoted(endOffset);
                    moving.remove(part);
                },
                failure -> {
                    LOG.atWarn()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("partition", part)
                            .addKeyValue("reason", Texts.reason(failure))
                            .log("Cannot record the groups that a deletion has passed");
                    moving.remove(part);
                });
    }

    private void review(PartitionFetch part, long endOffset, BooleanSupplier current, Runnable delete) {
        if (endOffset <= part.reviewedOffset()) {
            delete.run();
            return;
        }
        mirror.onLoop(
                deletions.review(new Deletion(part.id(), part.reviewedOffset(), endOffset, part.sourceEnd())),
                reviewed -> {
                    if (current.getAsBoolean()) {
                        part.onReviewed(endOffset);
                        delete.run();
                    } else {
                        moving.remove(part);
                    }
                },
                failure -> {
                    LOG.atWarn()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("partition", part)
                            .addKeyValue("reason", Texts.reason(failure))
                            .log("Keeping records that the source has deleted");
                    mirror.executor().after(REVIEW_RETRY_MS, () -> {
                        moving.remove(part);
                        if (current.getAsBoolean()) {
                            follow(part);
                        }
                    });
                });
    }

    private void advance(PartitionFetch part, long target, BooleanSupplier current) {
        Removal removal = Removal.below(target, Removal.Reason.SOURCE_DELETION);
        mirror.local().remove(part.id(), removal).whenComplete((moved, failure) -> mirror.executor()
                .post(() -> {
                    moving.remove(part);
                    if (failure != null) {
                        LOG.atWarn()
                                .addKeyValue("mirror", mirror.name())
                                .addKeyValue("partition", part)
                                .addKeyValue("offset", target)
                                .setCause(Causes.of(failure))
                                .log("Failed to advance the log start offset to match the source");
                    } else if (current.getAsBoolean() && moved.startOffset() < target) {
                        limited.add(part);
                        mirror.executor().after(HOLD_RETRY_MS, () -> {
                            limited.remove(part);
                            if (current.getAsBoolean()) {
                                follow(part);
                            }
                        });
                    } else if (current.getAsBoolean() && part.sourceStart() > target) {
                        follow(part);
                    }
                }));
    }
}
