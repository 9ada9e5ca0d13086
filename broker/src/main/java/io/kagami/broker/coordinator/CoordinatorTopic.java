package io.kagami.broker.coordinator;

import java.util.Map;

/**
 * How the topic of a coordinator is made where nobody says otherwise.
 *
 * @param replicationFactor the target; a cluster with fewer brokers starts with fewer replicas
 */
public record CoordinatorTopic(int partitions, int replicationFactor, Map<String, String> configs) {

    public CoordinatorTopic {
        configs = Map.copyOf(configs);
    }
}
