package io.kagami.broker.coordinator;

import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.TopicImage;
import java.util.Map;

/**
 * How the topic of a coordinator is made where nobody says otherwise.
 *
 * @param replicationFactor the target; a cluster with fewer brokers starts with fewer replicas
 */
public record CoordinatorTopic(int partitions, int replicationFactor, Map<String, String> configs) {
    static final int DEFAULT_REPLICATION_FACTOR = 3;

    public CoordinatorTopic {
        configs = Map.copyOf(configs);
    }

    /** An existing topic keeps its partition count when the configuration changes. */
    int partitionsIn(ClusterImage image, String name) {
        TopicImage existing = image.topics().get(name);
        return existing == null ? partitions : existing.partitions();
    }
}
