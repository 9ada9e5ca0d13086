package io.kagami.it.bench;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Sends at a fixed rate until it is closed, and measures the longest time between two acknowledgements of one partition. */
final class AckGaps implements AutoCloseable {
    private final AtomicLong longestNanos = new AtomicLong();
    private final AtomicReference<Exception> refusal = new AtomicReference<>();
    /** For each partition, when its last acknowledged record was sent. */
    private final AtomicLongArray sentAt;
    /** Used only by the producer's thread. */
    private final Map<Integer, Long> acknowledgedAt = new HashMap<>();

    private final CompletableFuture<Void> sender;
    private volatile boolean closed;

    AckGaps(
            KafkaProducer<byte[], byte[]> producer,
            String topic,
            int partitions,
            int recordsPerSecond,
            int recordBytes) {
        List<byte[]> values = Payloads.values(recordBytes);
        sentAt = new AtomicLongArray(partitions);
        sender = CompletableFuture.runAsync(() -> {
            long began = System.nanoTime();
            for (int i = 0; !closed; i++) {
                LockSupport.parkNanos(began + (long) (i * 1e9 / recordsPerSecond) - System.nanoTime());
                send(producer, new ProducerRecord<>(topic, i % partitions, null, values.get(i % values.size())));
            }
            producer.flush();
        });
    }

    private void send(KafkaProducer<byte[], byte[]> producer, ProducerRecord<byte[], byte[]> record) {
        long sent = System.nanoTime();
        producer.send(record, (metadata, error) -> {
            if (error != null) {
                refusal.compareAndSet(null, error);
                return;
            }
            long now = System.nanoTime();
            long previous = Objects.requireNonNullElse(acknowledgedAt.put(record.partition(), now), sent);
            longestNanos.accumulateAndGet(now - previous, Math::max);
            sentAt.set(record.partition(), sent);
        });
    }

    /** The longest gap since the previous call. It first waits for a new record in every partition, so that no gap is still open. */
    double takeLongestSeconds() {
        long now = System.nanoTime();
        Wait.until(
                "every partition has acknowledged a new record",
                Duration.ofMinutes(2),
                Duration.ofMillis(10),
                () -> refusal.get() != null
                        || IntStream.range(0, sentAt.length()).allMatch(partition -> sentAt.get(partition) > now));
        return longestNanos.getAndSet(0) / 1e9;
    }

    /** Throws if any record was refused. */
    @Override
    public void close() {
        closed = true;
        sender.join();
        if (refusal.get() != null) {
            throw new IllegalStateException("a record was refused", refusal.get());
        }
    }
}
