package io.kagami.broker.metadata.core;

import java.util.Map;
import org.apache.kafka.common.config.TopicConfig;

/**
 * The settings of a topic that decide elections. Every node must compute the same values, so they come from the metadata alone: the topic's
 * override, else the cluster-wide dynamic default, else the safest static value that a node has registered.
 *
 * @param configuredMinIsr {@link #UNSET} if none of these has a value. Nodes before format 11 always register one.
 */
public record ReplicationPolicy(int configuredMinIsr, boolean uncleanElection) {
    /** Stands for a minimum ISR or a default replication factor that is not configured. */
    public static final int UNSET = 0;

    /** The fewest replicas that can both keep and accept writes after the loss of any node. */
    static final int DURABLE_REPLICAS = 3;

    private static final int DURABLE_MIN_ISR = 2;

    /** The least minimum ISR of the internal topics before metadata version 5. */
    private static final int INTERNAL_MIN_ISR_OF_VERSION_4 = 2;

    static ReplicationPolicy of(TopicImage topic, Brokers brokers, Map<String, Map<String, String>> brokerConfigs) {
        return of(topic.name(), topic.configs(), brokers, brokerConfigs);
    }

    /** The topic need not exist. */
    public static ReplicationPolicy of(
            String topic,
            Map<String, String> overrides,
            Brokers brokers,
            Map<String, Map<String, String>> brokerConfigs) {
        int minIsr = brokers.nodes().isEmpty() ? 1 : UNSET;
        boolean unclean = !brokers.nodes().isEmpty();
        for (BrokerImage node : brokers.nodes()) {
            minIsr = Math.max(minIsr, node.registration().minIsr());
            unclean &= node.registration().uncleanElection();
        }
        ReplicationPolicy defaults = new ReplicationPolicy(minIsr, unclean)
                .overriddenBy(brokerConfigs.getOrDefault(ClusterImage.ALL_BROKERS, Map.of()));
        if (OwnTopics.contains(topic)) {
            int least = brokers.supports(PastFeature.REPLICA_LOSS) ? UNSET : INTERNAL_MIN_ISR_OF_VERSION_4;
            defaults = new ReplicationPolicy(Math.max(least, defaults.configuredMinIsr), false);
        }
        return defaults.overriddenBy(overrides);
    }

    /** The values were validated before they were stored. */
    private ReplicationPolicy overriddenBy(Map<String, String> configs) {
        String minIsr = configs.get(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG);
        String unclean = configs.get(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG);
        return new ReplicationPolicy(
                minIsr == null ? configuredMinIsr : Integer.parseInt(minIsr.trim()),
                unclean == null ? uncleanElection : Boolean.parseBoolean(unclean.trim()));
    }

    /** Replicas that are being added do not count, or raising the replication factor from 1 would stop writes. */
    public int minIsr(PartitionImage partition) {
        return minIsr(partition.replicationFactor());
    }

    int minIsr(int replicationFactor) {
        return Math.max(1, Math.min(uncappedMinIsr(replicationFactor), replicationFactor));
    }

    /** The value of {@code min.insync.replicas} for so many replicas. */
    public int uncappedMinIsr(int replicationFactor) {
        if (configuredMinIsr != UNSET) {
            return configuredMinIsr;
        }
        return replicationFactor >= DURABLE_REPLICAS ? DURABLE_MIN_ISR : 1;
    }

    /** Whether the loss of one node can leave fewer replicas than the minimum ISR. For a single node, the check of the quorum says so. */
    public boolean lacksSpare(int replicationFactor, Brokers brokers) {
        return brokers.nodes().size() > 1 && replicationFactor <= minIsr(replicationFactor);
    }
}
