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
     * @param led whether the log of a partition that this broker leads can be read; if not, the partition has no leader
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
        ReassignmentsHandler reassignments = new ReassignmentsHandler(cluster);
        FeaturesHandler features = new FeaturesHandler(cluster.nodeId());

        return Map.ofEntries(
                Map.entry(ApiKeys.METADATA.id, metadata::metadata),
                Map.entry(ApiKeys.DESCRIBE_CLUSTER.id, metadata::describeCluster),
                Map.entry(ApiKeys.DESCRIBE_TOPIC_PARTITIONS.id, metadata::describeTopicPartitions),
                Map.entry(ApiKeys.CREATE_TOPICS.id, upToDate(cluster, topics::create)),
                Map.entry(ApiKeys.DELETE_TOPICS.id, upToDate(cluster, topics::delete)),
                Map.entry(ApiKeys.CREATE_PARTITIONS.id, upToDate(cluster, growth::create)),
                Map.entry(ApiKeys.DESCRIBE_CONFIGS.id, configs::describe),
                Map.entry(ApiKeys.LIST_CONFIG_RESOURCES.id, configs::list),
                Map.entry(ApiKeys.ALTER_CONFIGS.id, upToDate(cluster, alterations::alter)),
                Map.entry(ApiKeys.INCREMENTAL_ALTER_CONFIGS.id, upToDate(cluster, alterations::alterIncrementally)),
                Map.entry(ApiKeys.ELECT_LEADERS.id, upToDate(cluster, new ElectLeadersHandler(cluster))),
                Map.entry(ApiKeys.ALTER_PARTITION_REASSIGNMENTS.id, upToDate(cluster, reassignments::alter)),
                Map.entry(ApiKeys.LIST_PARTITION_REASSIGNMENTS.id, upToDate(cluster, reassignments::list)),
                Map.entry(ApiKeys.UPDATE_FEATURES.id, features::updateFeatures),
                Map.entry(ApiKeys.UNREGISTER_BROKER.id, new UnregisterBrokerHandler(cluster)));
    }

    /**
     * Kafka's controller handles these requests, so they see every earlier change, whichever broker took it. Without a quorum the handler
     * runs on the local image: what is local still works, and a proposal reports the lost quorum.
     */
    private static Handler upToDate(Cluster cluster, Handler handler) {
        return (request, session) -> cluster.image().brokers().singleNode()
                ? handler.handle(request, session)
                : cluster.barrier()
                        .handle((image, failure) -> handler.handle(request, session))
                        .thenCompose(response -> response);
    }
}
