package io.kagami.it.bench;

import io.kagami.it.support.Fill;
import io.kagami.it.support.Reading;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** Writes to the ends of {@link GeneratedLogs} with Java clients, and reads those ends as a {@code read_committed} application does. */
final class LogTails {
    /** The consumer begins before the first new record, so that it notices a log that was truncated too far. */
    private static final int EARLIER_OFFSETS = 3;

    private final long[] ends;
    private final List<TopicPartition> partitions;
    private final List<byte[]> values;
    private int rounds;

    /** @param ends of the partitions before the first write */
    LogTails(long[] ends, int valueBytes) {
        this.ends = ends.clone();
        partitions = IntStream.range(0, ends.length)
                .mapToObj(partition -> new TopicPartition(GeneratedLogs.TOPIC, partition))
                .toList();
        values = Payloads.values(valueBytes);
    }

    /** Commits one record in every partition, and one in the other topic. Returns all records of the ends once the new ones are visible. */
    List<String> commitTransaction(StoredBroker broker) {
        int before = read(broker).size();
        try (KafkaProducer<byte[], byte[]> producer = Payloads.producer(
                broker.bootstrap(), Map.of("transactional.id", "bench", "enable.idempotence", true))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(GeneratedLogs.OTHER_TOPIC, 0, null, values.getFirst()));
            send(producer);
            producer.commitTransaction();
        }
        broker.await("the transaction is visible", () -> read(broker).size() == before + partitions.size());
        return read(broker);
    }

    /** Writes one record to every partition, outside a transaction. */
    void write(StoredBroker broker) {
        try (KafkaProducer<byte[], byte[]> producer = Payloads.producer(broker.bootstrap(), Map.of())) {
            send(producer);
        }
    }

    private void send(KafkaProducer<byte[], byte[]> producer) {
        byte[] value = values.get(rounds++);
        partitions.stream()
                .map(each -> producer.send(new ProducerRecord<>(each.topic(), each.partition(), null, value)))
                .toList()
                .forEach(Fill::get);
    }

    /** A standby shows a transaction only when its cut has it, so missing records are awaited. Wrong ones fail at once. */
    void require(StoredBroker broker, List<String> expected, String when) {
        broker.await("a consumer gets all " + expected.size() + " records " + when, () -> {
            List<String> records = read(broker);
            List<String> wrong =
                    records.stream().filter(each -> !expected.contains(each)).toList();
            if (!wrong.isEmpty()) {
                throw new IllegalStateException(
                        "a consumer gets " + wrong.size() + " wrong records " + when + ", such as " + wrong.getFirst());
            }
            return records.equals(expected);
        });
    }

    private List<String> read(StoredBroker broker) {
        List<String> records = new ArrayList<>();
        try (KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(
                broker.bootstrap(), Map.of("isolation.level", "read_committed", "fetch.max.wait.ms", 10))) {
            consumer.assign(partitions);
            partitions.forEach(each -> consumer.seek(each, Math.max(0, ends[each.partition()] - EARLIER_OFFSETS)));
            Map<TopicPartition, Long> stable = consumer.endOffsets(partitions);
            broker.await("the consumer has reached the ends", () -> {
                consumer.poll(Duration.ofMillis(20))
                        .forEach(record -> records.add(
                                record.partition() + "@" + record.offset() + ":" + Arrays.hashCode(record.value())));
                return partitions.stream().allMatch(each -> consumer.position(each) >= stable.get(each));
            });
        }
        Collections.sort(records);
        return records;
    }
}
