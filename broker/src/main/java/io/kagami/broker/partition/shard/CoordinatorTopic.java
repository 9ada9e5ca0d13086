package io.kagami.broker.partition.shard;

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

    /** Hashes a group or transactional ID as Kafka does, so that an adopted topic stays valid. */
    public static int partitionOf(String key, int partitions) {
        int hash = key.hashCode();
        return (hash == Integer.MIN_VALUE ? 0 : Math.abs(hash)) % partitions;
    }
}
