package io.kagami.mirror.fetch;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.status.RetentionCheck;
import io.kagami.mirror.status.RetentionCheck.Verdict;
import io.kagami.protocol.Causes;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Moves local log start offsets after the source's, where {@link RetentionCheck} allows it. Used on the mirror's loop only. */
final class LogStartFollower {
    private static final Logger LOG = LoggerFactory.getLogger(LogStartFollower.class);
    /** After this many checks without a verdict, appends no longer wait for the log start to move. */
    private static final int FAILED_CHECKS_MAX = 3;

    private final LeaderContext mirror;
    private final RetentionCheck guard;
    /** The partitions with a move under way, and how many of its checks have failed. */
    private final Map<PartitionFetch, Integer> moving = new HashMap<>();

    LogStartFollower(LeaderContext mirror, RetentionCheck guard) {
        this.mirror = mirror;
        this.guard = guard;
    }

    /** Whether the partition keeps records that the source has deleted, so that nothing may wait for its log start to move. */
    boolean keeps(PartitionFetch part) {
        return guard.keeps(part.id().topic())
                || moving.getOrDefault(part, 0) >= FAILED_CHECKS_MAX
                || isCopyStart(part, part.sourceStart())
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
        if (local.isEmpty() || moving.containsKey(part) || part.isWriting()) {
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
        if (target > at.startOffset() && part.phase() == Phase.MIRRORING && !isCopyStart(part, part.sourceStart())) {
            moving.put(part, 0);
            long action = part.owner().action();
            check(part, target, () -> part.owner().action() == action);
        }
    }

    private void check(PartitionFetch part, long target, BooleanSupplier current) {
        guard.check(part.id().topic(), current, verdict -> {
            if (verdict == Verdict.DELETE && !isCopyStart(part, part.sourceStart())) {
                advance(part, target, current);
            } else if (verdict == Verdict.UNKNOWN && current.getAsBoolean()) {
                moving.merge(part, 1, Integer::sum);
                check(part, target, current);
            } else {
                moving.remove(part);
            }
        });
    }

    private void advance(PartitionFetch part, long target, BooleanSupplier current) {
        mirror.local().advanceStart(part.id(), target).whenComplete((moved, failure) -> mirror.executor()
                .post(() -> {
                    moving.remove(part);
                    if (failure != null) {
                        LOG.atWarn()
                                .addKeyValue("mirror", mirror.name())
                                .addKeyValue("partition", part)
                                .addKeyValue("offset", target)
                                .setCause(Causes.of(failure))
                                .log("Failed to advance the log start offset to match the source");
                    } else if (current.getAsBoolean() && part.sourceStart() > target) {
                        follow(part);
                    }
                }));
    }
}
