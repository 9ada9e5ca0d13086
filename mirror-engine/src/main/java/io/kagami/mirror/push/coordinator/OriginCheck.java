package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.protocol.status.Consequence;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;

/**
 * Keeps a push from taking an unrelated topic of the target for an earlier copy of this cluster's. Its records would look like a tail, and the advice
 * for a tail deletes the topic. Used on the mirror's loop only.
 *
 * @param named whether the command names the topic, instead of selecting it by a pattern
 */
record OriginCheck(PushPeers peers, LocalTopic local, boolean named) {
    /** Names the origin of another source's topic. */
    Optional<Notice> notice() {
        return peers.origins().isOtherSource(local.mirror()) ? Optional.of(origin()) : Optional.empty();
    }

    private Notice origin() {
        return StatusCode.PUSH_ORIGIN.of("origin", peers.origins().describe(local));
    }

    /**
     * Judges a target topic that is in use, and whose records do not show that it is a copy.
     *
     * @param blocked whether the plan has refusals of its own
     * @return empty if the topic belongs to the target's cluster; otherwise the refusal {@code PUSH_OTHER_TOPIC}, or a warning
     */
    CompletableFuture<Optional<Notice>> ofConflict(Uuid targetTopicId, boolean blocked) {
        return belongsToTarget(targetTopicId).thenApply(belongs -> {
            if (belongs) {
                return Optional.empty();
            }
            boolean mirrored =
                    peers.mirror().cluster().localCreationIndex(local.name()).isEmpty();
            return Optional.of(
                    !named || (blocked && mirrored)
                            ? StatusCode.PUSH_OTHER_TOPIC.of(
                                    "origin", peers.origins().describe(local))
                            : Consequence.LOSES.mark(origin()));
        });
    }

    private CompletableFuture<Boolean> belongsToTarget(Uuid targetTopicId) {
        if (targetTopicId.equals(local.topicId())
                || peers.origins().isCopyOf(local, targetTopicId)
                || peers.mirror().pushed(local.name()).isPresent()) {
            return completedFuture(true);
        }
        return peers.mirror().cluster().localCreationIndex(local.name()).isPresent()
                ? completedFuture(peers.origins().isCreatedAfterFailover(local))
                : peers.flow()
                        .on(peers.mirror().lastStop(peers.client().cluster().pinned(), local))
                        .thenApply(Optional::isPresent);
    }
}
