package io.kagami.it.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Reading;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.internal.Record;

/** What a push promises to preserve of a record. It is read with Kafka's own code, so a comparison shares nothing with the pusher. */
record VisibleRecord(
        TopicPartition partition, long offset, long timestamp, ByteBuffer key, ByteBuffer value, List<Header> headers) {
    static final Map<String, Object> READ_COMMITTED =
            Map.of("isolation.level", "read_committed", "fetch.max.wait.ms", 50);
    static final Comparator<VisibleRecord> ORDER = Comparator.comparing(
                    (VisibleRecord record) -> record.partition().toString())
            .thenComparingLong(VisibleRecord::offset);

    static VisibleRecord of(ConsumerRecord<byte[], byte[]> record) {
        return new VisibleRecord(
                new TopicPartition(record.topic(), record.partition()),
                record.offset(),
                record.timestamp(),
                wrap(record.key()),
                wrap(record.value()),
                List.of(record.headers().toArray()));
    }

    static VisibleRecord of(TopicPartition partition, Record record) {
        return new VisibleRecord(
                partition,
                record.offset(),
                record.timestamp(),
                record.key(),
                record.value(),
                List.of(record.headers()));
    }

    private static ByteBuffer wrap(byte[] bytes) {
        return bytes == null ? null : ByteBuffer.wrap(bytes);
    }

    /** All that a read_committed consumer sees in the topics, by partition and offset. */
    static List<VisibleRecord> read(String bootstrap, List<String> topics) {
        try (KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(bootstrap, READ_COMMITTED)) {
            consumer.assign(topics.stream()
                    .flatMap(topic -> consumer.partitionsFor(topic).stream())
                    .map(info -> new TopicPartition(info.topic(), info.partition()))
                    .toList());
            return pollToEnd(consumer, Eventually.ends(bootstrap, topics)).stream()
                    .sorted(ORDER)
                    .toList();
        }
    }

    /** @param ends high watermarks, so that it also waits for transactions whose markers are on their way */
    static List<VisibleRecord> pollToEnd(KafkaConsumer<byte[], byte[]> consumer, Map<String, Long> ends) {
        List<VisibleRecord> records = new ArrayList<>();
        Eventually.within(Pushes.PATIENCE)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .alias("reading up to " + ends)
                .until(() -> {
                    consumer.poll(Duration.ofMillis(100)).forEach(record -> records.add(of(record)));
                    return consumer.assignment().size() == ends.size()
                            && consumer.assignment().stream()
                                    .allMatch(partition ->
                                            consumer.position(partition) >= ends.get(partition.toString()));
                });
        return records;
    }

    /** Reports only the first difference. */
    static void assertSame(List<VisibleRecord> actual, List<VisibleRecord> expected) {
        for (int i = 0; i < Math.min(actual.size(), expected.size()); i++) {
            assertThat(actual.get(i)).isEqualTo(expected.get(i));
        }
        assertThat(actual.size())
                .as("number of records")
                .isEqualTo(expected.size())
                .isPositive();
    }

    String position() {
        return partition + "@" + offset;
    }
}
