package io.kagami.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.soak.Checker.Seen;
import io.kagami.it.soak.Checker.Write;
import io.kagami.it.soak.Findings.Kind;
import io.kagami.it.support.Fill;
import io.kagami.it.support.security.ClientProperties;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Sends and reads the records that the {@link Checker} judges. A record's key is its number. */
final class Records {
    static final int SMALL = 100;
    static final int LARGE = 4_000;

    private static final AtomicLong NUMBERS = new AtomicLong();

    record Sent(Write write, CompletableFuture<Long> offset) {}

    private Records() {}

    static long nextNumber() {
        return NUMBERS.incrementAndGet();
    }

    static KafkaProducer<String, String> producer(ClientProperties client) {
        return new KafkaProducer<>(client.configs(), new StringSerializer(), new StringSerializer());
    }

    static KafkaConsumer<String, String> consumer(ClientProperties client) {
        return new KafkaConsumer<>(
                client.with("isolation.level", "read_committed")
                        .with("enable.auto.commit", "false")
                        .with("auto.offset.reset", "earliest")
                        .configs(),
                new StringDeserializer(),
                new StringDeserializer());
    }

    static CompletableFuture<Void> sendPlain(
            KafkaProducer<String, String> producer, Checker checker, TopicPartition partition, int size) {
        Sent sent = send(producer, checker, partition, size, Checker.NONE, Checker.NONE);
        return sent.offset().thenAccept(offset -> checker.acknowledged(sent.write(), offset));
    }

    /** Writes so many records to each partition, and returns them as a reader must get them. */
    static List<Seen> write(
            ClientProperties client, Checker checker, List<TopicPartition> partitions, int records, int size) {
        List<Seen> written = new ArrayList<>();
        try (var producer = producer(client)) {
            for (TopicPartition partition : partitions) {
                List<Sent> sends = new ArrayList<>();
                for (int i = 0; i < records; i++) {
                    sends.add(send(producer, checker, partition, size, Checker.NONE, Checker.NONE));
                    // Kafka can refuse the first batch of a new partition, and then accept the second before the retry.
                    Fill.get(sends.get(0).offset());
                }
                for (Sent sent : sends) {
                    long offset = Fill.get(sent.offset());
                    checker.acknowledged(sent.write(), offset);
                    written.add(new Seen(
                            partition,
                            offset,
                            sent.write().number(),
                            sent.write().checksum()));
                }
            }
        }
        return written;
    }

    static Sent send(
            KafkaProducer<String, String> producer,
            Checker checker,
            TopicPartition partition,
            int size,
            long transaction,
            long input) {
        long number = nextNumber();
        long timeMs = System.currentTimeMillis();
        String value = "%09d ".formatted(number).repeat(size / 10);
        Sent sent = new Sent(
                new Write(partition, number, Objects.hash(value, timeMs), transaction, input),
                new CompletableFuture<>());
        checker.sent(sent.write());
        var unused = producer.send(
                new ProducerRecord<>(partition.topic(), partition.partition(), timeMs, Long.toString(number), value),
                (stored, error) -> {
                    if (error == null) {
                        sent.offset().complete(stored.offset());
                    } else {
                        sent.offset().completeExceptionally(error);
                    }
                });
        return sent;
    }

    static List<Seen> seen(ConsumerRecords<String, String> records) {
        List<Seen> seen = new ArrayList<>();
        records.forEach(record -> seen.add(new Seen(
                new TopicPartition(record.topic(), record.partition()),
                record.offset(),
                Long.parseLong(record.key()),
                Objects.hash(record.value(), record.timestamp()))));
        return seen;
    }

    static Map<TopicPartition, Long> offsets(
            ClientProperties client, List<TopicPartition> partitions, OffsetSpec spec) {
        try (Admin admin = Admin.create(client.configs())) {
            Map<TopicPartition, Long> offsets = new HashMap<>();
            Fill.get(admin.listOffsets(partitions.stream().collect(Collectors.toMap(each -> each, each -> spec)))
                            .all())
                    .forEach((partition, found) -> offsets.put(partition, found.offset()));
            return offsets;
        }
    }

    /** Reports it unless both lists have the same records at the same offsets, and in the same order within a partition. */
    static void compare(String reader, List<Seen> received, List<Seen> wanted, Findings findings) {
        if (!byPartition(received).equals(byPartition(wanted))) {
            Optional<Seen> missing =
                    wanted.stream().filter(each -> !received.contains(each)).findFirst();
            Optional<Seen> unexpected =
                    received.stream().filter(each -> !wanted.contains(each)).findFirst();
            findings.add(
                    missing.isPresent() ? Kind.LOST : Kind.WRONG,
                    "%s got %d records for %d; first missing: %s; first unexpected: %s"
                            .formatted(reader, received.size(), wanted.size(), missing, unexpected));
        }
    }

    private static Map<TopicPartition, List<Seen>> byPartition(List<Seen> records) {
        return records.stream().collect(Collectors.groupingBy(Seen::partition));
    }

    /** Reads from the group's offsets, and commits nothing. */
    static List<Seen> resume(ClientProperties client, String group, Map<TopicPartition, Long> ends) {
        return read(client.with("group.id", group), ends);
    }

    /** Reads the logs from their starts, at least to these offsets. */
    static List<Seen> read(ClientProperties client, Map<TopicPartition, Long> ends) {
        List<Seen> content = new ArrayList<>();
        try (var consumer = consumer(client)) {
            consumer.assign(ends.keySet());
            Map<TopicPartition, Long> unread = new HashMap<>(ends);
            long deadlineMs = System.currentTimeMillis() + Progress.STALL.toMillis();
            while (!unread.isEmpty()) {
                assertThat(System.currentTimeMillis())
                        .as("the time at which a reader still waits for %s", unread)
                        .isLessThan(deadlineMs);
                content.addAll(seen(consumer.poll(Duration.ofMillis(100))));
                unread.entrySet().removeIf(end -> consumer.position(end.getKey()) >= end.getValue());
            }
        }
        return content;
    }
}
