package io.kagami.mirror.push.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.Causes;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Makes the target of a relay, whose retention is off, follow the source's log start offset. Used on the mirror's loop only. */
final class SourceDeletions {
    private final PushContext context;
    private final MirrorPartition id;

    private boolean permitted;

    /** Null unless the target has denied the last attempt. */
    private Notice denial;

    SourceDeletions(PushContext context, MirrorPartition id) {
        this.context = context;
        this.id = id;
    }

    /** Whether a new round would delete records on the target. */
    boolean areDue(PushProgress progress) {
        return context.mirror()
                .pushes()
                .log(id)
                .filter(log -> isBehind(log, progress))
                .isPresent();
    }

    /**
     * A target that had records of its own, as a former source does, may have the only copy of the older ones. So may a topic that a move has finished,
     * and continues for late records.
     */
    private boolean isBehind(LeaderLog log, PushProgress progress) {
        boolean follows = context.mirror().policy().push().continuesLiveTopics()
                ? progress.origin().startOffset() == 0
                : progress.isAllPushed();
        return follows && log.deletedOffset() > progress.origin().fillOffset();
    }

    /** Raises the offset at which the target must start. The first time, an empty deletion shows whether the principal may do that. */
    CompletableFuture<PushProgress> follow(TargetLog target, PushProgress progress) {
        LeaderLog local = context.log(id);
        // Beyond its end, the target would be advanced with empty records, which its readers would get.
        PushProgress raised = progress.filledTo(
                context.hasReaders(id) ? Math.min(local.deletedOffset(), target.endOffset()) : local.deletedOffset());
        if (!isBehind(local, progress)) {
            return completedFuture(progress);
        } else if (permitted || target.startOffset() >= local.deletedOffset()) {
            return completedFuture(raised);
        }
        return context.logsForWriting(id.topic())
                .deleteRecords(target.leader(), id.at(), target.startOffset())
                .handle((done, failure) -> {
                    if (failure == null) {
                        permitted = true;
                        denial = null;
                        return raised;
                    } else if (Causes.of(failure) instanceof Halt halt
                            && halt.notice().is(StatusCode.PUSH_DENIED)
                            && isOptional(target, local)) {
                        denial = halt.notice();
                        return progress;
                    }
                    throw new CompletionException(Causes.of(failure));
                });
    }

    /** Markers can stand for a few deleted offsets, unless those may have had tombstones for the target's records. */
    private boolean isOptional(TargetLog target, LeaderLog local) {
        long skipped = local.deletedOffset() - target.endOffset();
        return skipped <= 0
                || (skipped <= TargetSurvey.MARKED_START_MAX
                        && (target.isEmpty()
                                || !Deletions.of(context.mirror(), id).isCompacted()));
    }

    Optional<Notice> warning() {
        return Optional.ofNullable(denial);
    }
}
