package io.kagami.broker.admin;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.network.api.Handler;
import io.kagami.mirror.config.admission.ConfigAdmission;
import java.util.Map;
import java.util.function.BiPredicate;
import org.apache.kafka.common.protocol.ApiKeys;

/** The handlers that read and change the cluster's metadata, by api key. */
public final class MetadataApis {
    private MetadataApis() {}

    /**
     * @param led whether the log of a partition that this broker leads can be read; if not, the partition has no leader
     */
    public static Map<Short, Handler> handlers(
            Cluster cluster, MetadataOptions options, BiPredicate<String, Integer> led, ConfigAdmission admission) {

        MetadataHandler metadata = new MetadataHandler(cluster, options, led);
        TopicHandler topics = new TopicHandler(cluster, options);
        CreatePartitionsHandler growth = new CreatePartitionsHandler(cluster);
        ConfigHandler configs = new ConfigHandler(cluster, options);
        AlterConfigsHandler alterations = new AlterConfigsHandler(cluster, options, admission);
        ReassignmentsHandler reassignments = new ReassignmentsHandler(cluster);
        FeaturesHandler features = new FeaturesHandler(cluster.nodeId());

        return Map.ofEntries(
                Map.entry(ApiKeys.METADATA.id, metadata::metadata),
                Map.entry(ApiKeys.DESCRIBE_CLUSTER.id, metadata::describeCluster),
                Map.entry(ApiKeys.DESCRIBE_TOPIC_PARTITIONS.id, metadata::describeTopicPartitions),
                Map.entry(ApiKeys.CREATE_TOPICS.id, new BarrierHandler(cluster, topics::create)),
                Map.entry(ApiKeys.DELETE_TOPICS.id, new BarrierHandler(cluster, topics::delete)),
                Map.entry(ApiKeys.CREATE_PARTITIONS.id, new BarrierHandler(cluster, growth::create)),
                Map.entry(ApiKeys.DESCRIBE_CONFIGS.id, configs::describe),
                Map.entry(ApiKeys.LIST_CONFIG_RESOURCES.id, configs::list),
                Map.entry(ApiKeys.ALTER_CONFIGS.id, new BarrierHandler(cluster, alterations::alter)),
                Map.entry(
                        ApiKeys.INCREMENTAL_ALTER_CONFIGS.id,
                        new BarrierHandler(cluster, alterations::alterIncrementally)),
                Map.entry(ApiKeys.ELECT_LEADERS.id, new BarrierHandler(cluster, new ElectLeadersHandler(cluster))),
                Map.entry(ApiKeys.ALTER_PARTITION_REASSIGNMENTS.id, new BarrierHandler(cluster, reassignments::alter)),
                Map.entry(ApiKeys.LIST_PARTITION_REASSIGNMENTS.id, new BarrierHandler(cluster, reassignments::list)),
                Map.entry(ApiKeys.UPDATE_FEATURES.id, features::updateFeatures),
                Map.entry(ApiKeys.UNREGISTER_BROKER.id, new UnregisterBrokerHandler(cluster)));
    }
}
