package io.kagami.broker.api.admin;

import io.kagami.broker.api.Handler;
import io.kagami.broker.cluster.Cluster;
import io.kagami.mirror.ConfigAdmission;
import java.util.Map;
import java.util.function.BiPredicate;
import org.apache.kafka.common.protocol.ApiKeys;

/** The handlers that read and change the cluster's metadata, by api key. */
public final class MetadataApis {
    private MetadataApis() {}

    /**
     * @param led whether a partition of this number has a log that can be read here; without one it has no leader
     */
    public static Map<Short, Handler> handlers(
            Cluster cluster,
            MetadataOptions options,
            BiPredicate<String, Integer> led,
            MirroredTopics mirrored,
            ConfigAdmission admission) {
        MetadataHandler metadata = new MetadataHandler(cluster, options, led);
        TopicHandler topics = new TopicHandler(cluster, options, mirrored);
        CreatePartitionsHandler growth = new CreatePartitionsHandler(cluster, mirrored);
        ConfigHandler configs = new ConfigHandler(cluster, options);
        AlterConfigsHandler alterations = new AlterConfigsHandler(cluster, options, admission);
        ReplicasHandler replicas = new ReplicasHandler(cluster);
        FixedClusterHandler fixed = new FixedClusterHandler(cluster.nodeId());

        return Map.ofEntries(
                Map.entry(ApiKeys.METADATA.id, metadata::metadata),
                Map.entry(ApiKeys.DESCRIBE_CLUSTER.id, metadata::describeCluster),
                Map.entry(ApiKeys.DESCRIBE_TOPIC_PARTITIONS.id, metadata::describeTopicPartitions),
                Map.entry(ApiKeys.CREATE_TOPICS.id, topics::create),
                Map.entry(ApiKeys.DELETE_TOPICS.id, topics::delete),
                Map.entry(ApiKeys.CREATE_PARTITIONS.id, growth::create),
                Map.entry(ApiKeys.DESCRIBE_CONFIGS.id, configs::describe),
                Map.entry(ApiKeys.LIST_CONFIG_RESOURCES.id, configs::list),
                Map.entry(ApiKeys.ALTER_CONFIGS.id, alterations::alter),
                Map.entry(ApiKeys.INCREMENTAL_ALTER_CONFIGS.id, alterations::alterIncrementally),
                Map.entry(ApiKeys.ELECT_LEADERS.id, replicas::elect),
                Map.entry(ApiKeys.ALTER_PARTITION_REASSIGNMENTS.id, replicas::reassign),
                Map.entry(ApiKeys.LIST_PARTITION_REASSIGNMENTS.id, replicas::reassignments),
                Map.entry(ApiKeys.UPDATE_FEATURES.id, fixed::updateFeatures),
                Map.entry(ApiKeys.UNREGISTER_BROKER.id, fixed::unregisterBroker));
    }
}
