package io.kagami.broker.group.share.api;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.HostPort;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.api.fetch.FetchHandler;
import java.util.function.Predicate;
import org.apache.kafka.common.protocol.Errors;

/** Finds the partitions of one request, with the checks in Kafka's order. */
final class ShareLookup {
    /** @param partition null after an error */
    record Found(Partition partition, Errors error) {}

    /** @param endpoint null if the leader is unknown */
    record Leader(int id, int epoch, HostPort endpoint) {
        static final Leader UNKNOWN = new Leader(-1, -1, null);
    }

    private final Partitions partitions;
    private final String listener;
    private final Predicate<String> readable;

    ShareLookup(Partitions partitions, Session connection) {
        this.partitions = partitions;
        this.listener = connection.listener();
        this.readable = FetchHandler.readableTopics(connection.access());
    }

    Found find(PartitionId key) {
        TopicImage topic = partitions.image().topic(key.topicId()).orElse(null);
        if (topic == null || !readable.test(topic.name())) {
            return new Found(null, topic == null ? Errors.UNKNOWN_TOPIC_ID : Errors.TOPIC_AUTHORIZATION_FAILED);
        }
        Partition partition = partitions.get(key.topicId(), key.partition()).orElse(null);
        Errors error = partition == null
                ? partitions.absence(key.topicId(), key.partition())
                : partitions.isFenced() || partition.tenure() == Partition.NOT_LEADER
                        ? Errors.NOT_LEADER_OR_FOLLOWER
                        : partition.readable() ? Errors.NONE : Errors.KAFKA_STORAGE_ERROR;
        return new Found(error == Errors.NONE ? partition : null, error);
    }

    /** For a client that was told NOT_LEADER_OR_FOLLOWER (KIP-951). */
    Leader leaderOf(PartitionId key) {
        ClusterImage image = partitions.image();
        return image.topic(key.topicId())
                .filter(topic -> key.partition() < topic.partitions())
                .map(topic -> topic.partition(key.partition()))
                .flatMap(partition -> image.brokers()
                        .node(partition.leader())
                        .map(node -> node.registration().endpoints().get(listener))
                        .map(endpoint -> new Leader(
                                partition.leader(),
                                partition.leaderEpoch(),
                                new HostPort(endpoint.host(), endpoint.port()))))
                .orElse(Leader.UNKNOWN);
    }
}
