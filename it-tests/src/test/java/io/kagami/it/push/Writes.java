package io.kagami.it.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;

/** Writes logs with the holes that a push has to fill. */
final class Writes {
    /** The configs of a compacted topic whose cleaner does not run during a test. */
    static final Map<String, String> RESTING =
            Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", "86400000", "segment.ms", "86400000");

    private Writes() {}

    /** Interleaves committed and aborted transactions in each partition, and ends with an aborted one. */
    static void transactions(String bootstrap, String topic, int partitions) {
        try (KafkaProducer<byte[], byte[]> committing = Fill.producer(
                        bootstrap, Map.of("transactional.id", topic + "-commits", "compression.type", "zstd"));
                KafkaProducer<byte[], byte[]> aborting =
                        Fill.producer(bootstrap, Map.of("transactional.id", topic + "-aborts"))) {
            committing.initTransactions();
            aborting.initTransactions();
            for (int round = 0; round < 3; round++) {
                committing.beginTransaction();
                aborting.beginTransaction();
                for (int i = 0; i < 2 * partitions; i++) {
                    Fill.get(committing.send(
                            new ProducerRecord<>(topic, i % partitions, null, Fill.bytes("committed " + round))));
                    Fill.get(aborting.send(
                            new ProducerRecord<>(topic, i % partitions, null, Fill.bytes("aborted " + round))));
                }
                committing.commitTransaction();
                aborting.abortTransaction();
            }
        }
        // A transaction ends before its markers are written, and a read_committed consumer waits for them.
        VisibleRecord.read(bootstrap, List.of(topic));
    }

    /** Writes one batch with the keys 0 to 59 that are multiples of {@code step}. Every seventh key gets a tombstone if the step is above 1. */
    static void keys(String bootstrap, String topic, String prefix, int step) {
        try (KafkaProducer<byte[], byte[]> producer =
                Fill.producer(bootstrap, Map.of("linger.ms", 60_000, "compression.type", "lz4"))) {
            List<Future<RecordMetadata>> sent = new ArrayList<>();
            for (int key = 0; key < 60; key += step) {
                byte[] value = step > 1 && key % 7 == 0 ? null : Fill.bytes("step " + step);
                sent.add(producer.send(new ProducerRecord<>(topic, 0, Fill.bytes(prefix + key), value)));
            }
            producer.flush();
            sent.forEach(Fill::get);
        }
    }

    /** Overwrites keys, and runs the cleaner of a {@link #RESTING} topic until it has removed a whole batch and parts of others. */
    static void compact(String bootstrap, String topic, String prefix) {
        for (int step : List.of(1, 1, 3, 4)) {
            keys(bootstrap, topic, prefix, step);
        }
        TopicConfigs.set(
                bootstrap,
                topic,
                Map.of("min.compaction.lag.ms", "0", "segment.ms", "100", "min.cleanable.dirty.ratio", "0.001"));
        AtomicInteger rolls = new AtomicInteger();
        Eventually.within(Pushes.PATIENCE).untilAsserted(() -> {
            keys(bootstrap, topic, "roll-" + rolls.incrementAndGet() + "-", 1);
            assertThat(VisibleRecord.read(bootstrap, List.of(topic)))
                    .extracting(VisibleRecord::key)
                    .doesNotHaveDuplicates();
        });
        TopicConfigs.set(bootstrap, topic, RESTING);
    }

    /** Writes a record from long ago and one that is two hours ahead. */
    static void oddTimestamps(String bootstrap, String topic) {
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(bootstrap, Map.of())) {
            for (long timestamp : List.of(
                    1_000L, System.currentTimeMillis() + Duration.ofHours(2).toMillis())) {
                Fill.get(producer.send(new ProducerRecord<>(topic, 0, timestamp, null, Fill.bytes("at " + timestamp))));
            }
        }
    }
}
