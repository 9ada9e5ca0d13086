package io.kagami.mirror.push.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.push.core.Divergence;
import io.kagami.mirror.source.TargetClient;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.status.StatusCode;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Finds where a push may continue: the target's log must be at rest, and a prefix of this cluster's. Used on the mirror's loop only. */
final class TargetCheck {
    /** A relay's check must wait for its mirror, which is normal after a restart. */
    static final class MirrorBehind extends RuntimeException {
        private static final long serialVersionUID = 1L;

        MirrorBehind() {
            super(null, null, false, false);
        }
    }

    private final PushContext context;
    private final MirrorPartition id;
    private final PartitionName at;
    private final Push.Target target;

    /** Since when the topic has seemed replaced or truncated; null while it has not. */
    private Long doubtedAtMs;

    TargetCheck(PushContext context, MirrorPartition id, Push.Target target) {
        this.context = context;
        this.id = id;
        this.at = id.at();
        this.target = target;
    }

    LogComparer.Pair pair(PushProgress progress, long targetEnd) {
        long start = progress.origin().startOffset();
        // A handover that was reverted has let the target compact the verified records.
        long compactedThere = target.configs().isCompacted() || context.mirror().compacted(id.topic())
                ? Math.max(start, progress.verifiedOffset())
                : 0;
        long compactedHere =
                Math.min(progress.confirmedOffset(), progress.compaction().mostOffset());
        return new LogComparer.Pair(
                id,
                target.topicId(),
                new RecordComparison.Rules(
                        target.producerId(),
                        start,
                        true,
                        Math.max(compactedThere, compactedHere),
                        progress,
                        targetEnd,
                        context.mirror().compacted(id.topic())
                                && context.mirror().upstreamOf(id.topic()).isPresent()));
    }

    /** Fails unless every append is replicated. */
    CompletableFuture<TargetLog> read() {
        return context.client()
                .metadata(id.topic())
                .thenCompose(metadata -> {
                    ClusterMetadata.Topic topic = metadata.topics().get(id.topic());
                    if (topic == null
                            || topic.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code()
                            || (topic.errorCode() == 0 && !topic.topicId().equals(target.topicId()))) {
                        throw doubt(new Halt(StatusCode.PUSH_TARGET_REPLACED.of()));
                    }
                    TargetClient.check(ApiKeys.METADATA, topic.errorCode(), null, AclOperation.DESCRIBE, id.topic());
                    return context.logs().read(at);
                })
                .thenApply(log -> {
                    if (log.highWatermark() != log.endOffset()) {
                        throw notYet("the target has not replicated its last appends");
                    }
                    return log;
                });
    }

    /** A broker with stale metadata, or a deposed leader, gives the same response for a while. */
    private RuntimeException doubt(Halt halt) {
        long nowMs = context.flow().loop().elapsedMs();
        doubtedAtMs = Objects.requireNonNullElse(doubtedAtMs, nowMs);
        return nowMs - doubtedAtMs >= PushProgress.FENCE_MS
                ? halt
                : notYet(halt.notice().cause());
    }

    static Refused notYet(String reason) {
        return new Refused(Errors.OFFSET_NOT_AVAILABLE.code(), reason);
    }

    /** Compares what is not confirmed, and the last record before it. */
    CompletableFuture<Void> compare(TargetLog log, PushProgress progress) {
        long confirmed = progress.confirmedOffset();
        if (log.endOffset() < confirmed) {
            throw doubt(new Diverged(new Divergence.Truncated(log.endOffset(), confirmed)));
        }
        LeaderLog local = context.log(id);
        if (context.mirror().isRelayed(id.topic())) {
            requireMirrored(log, local);
        }
        doubtedAtMs = null;
        log.producers().stream()
                .filter(TargetLog.Producer::inTransaction)
                .findAny()
                .ifPresent(producer -> {
                    throw new Diverged(new Divergence.ForeignWrite(log.lastStableOffset(), producer.id()));
                });
        if (log.endOffset() > local.lastStableOffset()
                && log.endOffset() <= local.view().endOffset()) {
            throw notYet("the target's end offset " + log.endOffset() + " is not stable in the local log yet");
        }
        Deletions deletions = Deletions.of(context.mirror(), id);
        LogComparer.Pair pair = pair(progress, log.endOffset());
        long floor = Math.max(
                Math.max(log.startOffset(), local.view().startOffset()),
                progress.origin().fillOffset());
        return context.read(id, now -> deletions.obstacle(log, now, progress))
                .thenCompose(obstacle -> {
                    if (obstacle.isPresent()) {
                        throw obstacle.get();
                    }
                    return context.comparer().lookBack(pair, floor, confirmed);
                })
                .thenCompose(before -> before.difference() != null
                        ? completedFuture(before)
                        : context.comparer().range(pair, confirmed, log.endOffset()))
                .thenAccept(result -> {
                    if (result.difference() != null) {
                        throw new Diverged(result.difference());
                    } else if (log.endOffset() > local.view().endOffset()) {
                        throw new Diverged(longer(log, local));
                    }
                });
    }

    /** A crash can take the last records of a mirrored log. That is a difference only if the source has lost them too. */
    private void requireMirrored(TargetLog log, LeaderLog local) {
        if (local.source().startOffset() < 0) {
            throw new MirrorBehind();
        } else if (log.endOffset() > local.view().endOffset()) {
            long sourceEnd = local.source().endOffset();
            if (sourceEnd >= 0 && sourceEnd < log.endOffset()) {
                throw doubt(new Diverged(longer(log, local)));
            }
            if (context.mirror().policy().copy().boundsLogs()) {
                context.mirror().buffer().need(id, log.endOffset());
            }
            throw new MirrorBehind();
        }
    }

    static Divergence longer(TargetLog log, LeaderLog local) {
        return new Divergence.Differs(local.lastStableOffset(), "its log continues to offset " + log.endOffset());
    }
}
