package io.kagami.mirror.move;

import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.admin.Batches;
import io.kagami.protocol.client.blocking.Wire;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;

/** Fetches from many of the source's partitions at once, at a different offset for each. */
final class SampleReader {
    private static final int PARTITIONS_AT_ONCE = 64;
    private static final int FETCH_BY_NAME_MAX = 12;

    private final Wire wire;
    private final ClusterMetadata metadata;

    SampleReader(Wire wire, ClusterMetadata metadata) {
        this.wire = wire;
        this.metadata = metadata;
    }

    /**
     * Fetches once from each partition, as a {@code read_committed} consumer.
     *
     * @param receiver returns whether the response has served the partition. Its records are valid only during the call.
     * @return the partitions that no response has served
     */
    Set<TopicPartition> read(
            Map<TopicPartition, Long> offsets, int bytes, BiPredicate<TopicPartition, PartitionData> receiver) {
        Map<Integer, List<TopicPartition>> byLeader = new TreeMap<>();
        for (ClusterMetadata.Topic topic : metadata.topics().values()) {
            for (ClusterMetadata.PartitionInfo info : topic.partitions()) {
                TopicPartition partition = new TopicPartition(topic.name(), info.partition());
                if (offsets.containsKey(partition)) {
                    byLeader.computeIfAbsent(info.leader(), leader -> new ArrayList<>())
                            .add(partition);
                }
            }
        }
        Set<TopicPartition> unserved = new HashSet<>();
        byLeader.forEach((leader, partitions) -> {
            for (List<TopicPartition> slice : Batches.split(partitions, PARTITIONS_AT_ONCE)) {
                // A broker exceeds the limit only for the first partition that has records, so those with larger
                // batches are fetched again.
                Set<TopicPartition> open = new LinkedHashSet<>(slice);
                for (int before = Integer.MAX_VALUE; !open.isEmpty() && open.size() < before; ) {
                    before = open.size();
                    fetch(leader, open, offsets, bytes, receiver);
                }
                unserved.addAll(open);
            }
        });
        return unserved;
    }

    private void fetch(
            int leader,
            Set<TopicPartition> open,
            Map<TopicPartition, Long> offsets,
            int bytes,
            BiPredicate<TopicPartition, PartitionData> receiver) {
        Map<String, FetchTopic> topics = new LinkedHashMap<>();
        Map<Uuid, String> names = new HashMap<>();
        for (TopicPartition partition : open) {
            Uuid id = metadata.topics().get(partition.topic()).topicId();
            names.put(id, partition.topic());
            topics.computeIfAbsent(
                            partition.topic(),
                            name -> new FetchTopic().setTopic(name).setTopicId(id))
                    .partitions()
                    .add(new FetchPartition()
                            .setPartition(partition.partition())
                            .setFetchOffset(offsets.get(partition))
                            .setPartitionMaxBytes(bytes));
        }
        FetchRequestData request = new FetchRequestData()
                .setIsolationLevel(IsolationLevel.READ_COMMITTED.id())
                .setMaxBytes(PARTITIONS_AT_ONCE * bytes)
                .setTopics(List.copyOf(topics.values()));
        int versionMax = names.containsKey(Uuid.ZERO_UUID) ? FETCH_BY_NAME_MAX : Short.MAX_VALUE;
        wire.read(wire.connection(leader).send(request, versionMax), reply -> {
            for (var topic : ((FetchResponseData) reply.body()).responses()) {
                String name = topic.topic().isEmpty() ? names.get(topic.topicId()) : topic.topic();
                for (PartitionData data : topic.partitions()) {
                    TopicPartition partition = new TopicPartition(name, data.partitionIndex());
                    if (receiver.test(partition, data)) {
                        open.remove(partition);
                    }
                }
            }
            return open;
        });
    }
}
