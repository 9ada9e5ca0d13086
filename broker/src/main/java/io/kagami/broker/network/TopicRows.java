package io.kagami.broker.network;

import java.util.Collection;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponseTopic;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponseTopicCollection;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopicCollection;

/**
 * Builds responses whose topics are hashed by name in linear time. Kafka's hash collections take cubic time on equal keys, and all unknown topic
 * IDs have the name null. A large result can be iterated and encoded, but neither searched nor extended.
 */
public final class TopicRows {
    private static final int SEARCHABLE_MAX = 256;
    private static final int SCATTER = 0x9E3779B9;

    private TopicRows() {}

    public static MetadataResponseTopicCollection ofMetadata(List<MetadataResponseTopic> rows) {
        MetadataResponseTopicCollection topics = new MetadataResponseTopicCollection(rows.size() + 1);
        fill(topics, rows, MetadataResponseTopic::name, MetadataResponseTopic::setName);
        return topics;
    }

    public static DeleteTopicsResponseData ofDeletions(List<DeletableTopicResult> rows) {
        DeleteTopicsResponseData response = new DeleteTopicsResponseData();
        fill(response.responses(), rows, DeletableTopicResult::name, DeletableTopicResult::setName);
        return response;
    }

    public static DescribeTopicPartitionsResponseTopicCollection ofDescriptions(
            List<DescribeTopicPartitionsResponseTopic> rows) {
        var topics = new DescribeTopicPartitionsResponseTopicCollection(rows.size() + 1);
        fill(topics, rows, DescribeTopicPartitionsResponseTopic::name, DescribeTopicPartitionsResponseTopic::setName);
        return topics;
    }

    /** Adds the rows under temporary names that do not collide. */
    private static <T> void fill(
            Collection<T> target, List<T> rows, Function<T, String> name, BiConsumer<T, String> rename) {
        if (rows.size() <= SEARCHABLE_MAX) {
            target.addAll(rows);
            return;
        }
        List<String> names = rows.stream().map(name).toList();
        for (int i = 0; i < rows.size(); i++) {
            rename.accept(rows.get(i), Integer.toHexString(i * SCATTER));
            target.add(rows.get(i));
        }
        for (int i = 0; i < rows.size(); i++) {
            rename.accept(rows.get(i), names.get(i));
        }
    }
}
