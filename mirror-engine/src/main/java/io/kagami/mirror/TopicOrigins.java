package io.kagami.mirror;

import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.protocol.Printable;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;

/**
 * Tells which cluster a topic has come from. Two clusters can have unrelated topics with the same name, and only one of them gets that name on this
 * cluster. Any thread; nothing blocks.
 *
 * @param sourceClusterId of the mirror that asks; null if it has never reached its source
 */
public record TopicOrigins(LocalCluster cluster, String sourceClusterId) {
    /** Whether this is a mirror of a different cluster. False for null, and for a mirror that is deleted or has never reached its source. */
    public boolean isOtherSource(String mirror) {
        return Optional.ofNullable(mirror)
                .map(cluster.sourceClusterIds()::get)
                .filter(id -> !id.equals(sourceClusterId))
                .isPresent();
    }

    /**
     * Whether some mirror copies or has copied the topic from this source, or has it under the source's topic ID, as in a chain of mirrors.
     *
     * @param sourceTopicId zero if it is unknown
     */
    public boolean isCopyOf(LocalTopic topic, Uuid sourceTopicId) {
        return topic.mirror() != null
                && (!isOtherSource(topic.mirror())
                        || topic.topicId().equals(sourceTopicId)
                        || (!sourceTopicId.equals(Uuid.ZERO_UUID)
                                && topic.sourceTopicId().equals(sourceTopicId)));
    }

    /**
     * Whether the topic was created on this cluster after a failover from this source, and from no other. The source's applications have then
     * probably created it. It visits all mirror topics.
     */
    public boolean isCreatedAfterFailover(LocalTopic topic) {
        long createdAt = cluster.localCreationIndex(topic.name()).orElse(0);
        Set<String> failedOver = cluster.sourceClusterIds().entrySet().stream()
                .filter(mirror -> cluster.topicsOf(mirror.getKey()).stream()
                        .anyMatch(each -> each.role().isStopped() && each.desiredIndex() < createdAt))
                .map(Map.Entry::getValue)
                .collect(Collectors.toSet());
        return failedOver.size() == 1 && failedOver.contains(sourceClusterId);
    }

    /** Completes the sentence "The topic was ...". */
    public String describe(LocalTopic topic) {
        if (topic.mirror() != null) {
            String id = cluster.sourceClusterIds().get(topic.mirror());
            return "copied by mirror " + topic.mirror() + (id == null ? "" : " from cluster " + Printable.of(id));
        }
        return cluster.localCreationIndex(topic.name()).isPresent()
                ? "created on this cluster"
                : "copied by a mirror that has been deleted";
    }
}
