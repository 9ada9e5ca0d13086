package io.kagami.mirror.copy.align;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPushes;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.status.StatusCode;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.Errors;

/** Tells the push of a mirrored partition that records which it has sent are about to be truncated. Kafka cannot take them back. */
final class RelayRewind {
    private RelayRewind() {}

    /** Fails a running push. One that is off only forgets what it has compared, so that its successor finds the difference. */
    static CompletionStage<?> before(LeaderContext mirror, MirrorPartition id, long offset) {
        Push push = mirror.pushes()
                .find(id.topic())
                .map(LocalPushes.PushedTopic::push)
                .orElse(null);
        if (push == null || id.partition() >= push.partitions().size() || push.stage() == Push.Stage.HANDED_OVER) {
            return completedFuture(null);
        }
        PushProgress stored = push.partitions().get(id.partition());
        if (stored.confirmedOffset() <= offset || stored.failure() != null) {
            return completedFuture(null);
        }
        PushProgress lowered = stored.truncatedTo(offset)
                .ownedBy(stored.generation() + 1, stored.owner())
                .failed(
                        push.isActive()
                                ? StatusCode.PUSH_DIFFERS.of(
                                        "offset",
                                        offset,
                                        "reason",
                                        "the local log has lost records that were copied to the target")
                                : null);
        return mirror.pushes()
                .store(id, push.id(), mirror.leadership().electedEpoch(id), lowered)
                .thenAccept(accepted -> {
                    if (!accepted) {
                        throw new Refused(
                                Errors.NOT_LEADER_OR_FOLLOWER.code(), "the partition's leader or copy has changed");
                    }
                });
    }
}
