package io.kagami.protocol.client.admin;

import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.MetadataExchange;
import java.util.List;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.MetadataResponseData;

/** The Metadata requests that {@link ClusterClient#metadata} cannot replace, because they concern one connection or need more fields. None creates a topic. */
public final class MetadataCalls {
    private MetadataCalls() {}

    /** Returns null if the broker has no cluster id. */
    public static Call<String> clusterId() {
        return Call.of(MetadataExchange.named(List.of()), MetadataResponseData.class, MetadataResponseData::clusterId);
    }

    /** Includes the replicas, and the operations that the principal may perform on each topic. Needs Kafka 2.3. */
    public static Call<MetadataResponseData> withOperations(List<String> topics) {
        return Call.of(
                MetadataExchange.named(topics).setIncludeTopicAuthorizedOperations(true),
                MetadataResponseData.class,
                response -> response);
    }

    /** Includes the replicas. */
    public static Call<MetadataResponseData> withReplicas(List<String> topics) {
        return Call.of(MetadataExchange.named(topics), MetadataResponseData.class, response -> response);
    }

    /** The operations that the principal may perform on the cluster, as a bit field. Needs Kafka 2.8. */
    public static Call<Integer> clusterOperations() {
        return Call.of(
                new DescribeClusterRequestData().setIncludeClusterAuthorizedOperations(true),
                DescribeClusterResponseData.class,
                DescribeClusterResponseData::clusterAuthorizedOperations);
    }
}
