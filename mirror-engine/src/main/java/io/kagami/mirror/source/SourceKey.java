package io.kagami.mirror.source;

import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import java.util.Collection;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/** Identifies a partition on the source. A topic without an id has {@link Uuid#ZERO_UUID}. */
public record SourceKey(String topic, Uuid topicId, int partition) {
    /** The source partitions from which these destination topics are mirrored. */
    public static List<SourceKey> of(Collection<LocalTopic> topics) {
        return topics.stream()
                .flatMap(topic -> IntStream.range(0, topic.partitions()).mapToObj(partition -> of(topic, partition)))
                .toList();
    }

    public static SourceKey of(LocalTopic topic, int partition) {
        return new SourceKey(topic.name(), topic.sourceTopicId(), partition);
    }

    TopicPartition topicPartition() {
        return new TopicPartition(topic, partition);
    }
}
