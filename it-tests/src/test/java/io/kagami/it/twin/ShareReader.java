package io.kagami.it.twin;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** One of Kafka's share consumers, which accepts every record. One thread at a time. */
final class ShareReader implements AutoCloseable {
    static final int POLL_RECORDS = 20;

    /** The polls that had records of one partition. */
    record Deliveries(List<List<Long>> polls) {
        /** In ascending order, with every repetition. */
        List<Long> offsets() {
            return polls.stream().flatMap(List::stream).sorted().toList();
        }

        int largestPoll() {
            return polls.stream().mapToInt(List::size).max().orElse(0);
        }

        @Override
        public String toString() {
            return offsets().size() + " deliveries from "
                    + offsets().stream().limit(1).toList();
        }
    }

    private final KafkaShareConsumer<byte[], byte[]> consumer;
    private final Map<TopicPartition, Deliveries> deliveries = new HashMap<>();

    ShareReader(Site site, String group, String topic) {
        consumer = new KafkaShareConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        site.bootstrap(),
                        "group.id",
                        group,
                        "max.poll.records",
                        POLL_RECORDS,
                        "fetch.max.wait.ms",
                        100),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer());
        consumer.subscribe(List.of(topic));
    }

    /** Reads until the group has the last record of each partition in which it has an offset before that. */
    static Map<TopicPartition, Deliveries> readToEnd(Survey survey, Recipe recipe, String group) {
        Map<TopicPartition, SharePartitionOffsetInfo> starts = Fill.get(survey.site()
                .admin()
                .listShareGroupOffsets(
                        Map.of(group, new ListShareGroupOffsetsSpec().topicPartitions(recipe.topicPartitions())))
                .partitionsToOffsetInfo(group));
        Map<TopicPartition, Long> lasts = new HashMap<>();
        starts.forEach((partition, start) -> {
            Map.Entry<Long, Log.Entry> last =
                    survey.logs().get(partition).records().lastEntry();
            if (start != null && last != null && start.startOffset() <= last.getKey()) {
                lasts.put(partition, last.getKey());
            }
        });
        try (ShareReader reader = new ShareReader(survey.site(), group, recipe.name())) {
            reader.pollUntil(() -> lasts.entrySet().stream()
                    .allMatch(last -> reader.of(last.getKey()).offsets().contains(last.getValue())));
            Map<TopicPartition, Deliveries> all = new HashMap<>();
            recipe.topicPartitions().forEach(partition -> all.put(partition, reader.of(partition)));
            return all;
        }
    }

    void pollUntil(BooleanSupplier done) {
        Eventually.within(Site.PATIENCE)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .alias("the share consumer of " + consumer.subscription())
                .until(() -> {
                    ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofMillis(200));
                    records.partitions().forEach(partition -> of(partition)
                            .polls()
                            .add(records.records(partition).stream()
                                    .map(record -> record.offset())
                                    .toList()));
                    return done.getAsBoolean();
                });
    }

    Deliveries of(TopicPartition partition) {
        return deliveries.computeIfAbsent(partition, unused -> new Deliveries(new ArrayList<>()));
    }

    /** Acknowledges the last poll, and leaves the group. */
    @Override
    public void close() {
        consumer.commitSync();
        consumer.close();
    }
}
