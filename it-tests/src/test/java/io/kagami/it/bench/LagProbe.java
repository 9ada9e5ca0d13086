package io.kagami.it.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Measures the lag of a caught-up partition for as long as something else takes: the time from when a record is due at the source until it
 * is readable at the destination. Its 50 small records per second take about 0.1 % of the slowest link.
 */
final class LagProbe implements AutoCloseable {
    static final String P99 = "lag p99 ms";

    private static final long PERIOD_NANOS = Duration.ofMillis(20).toNanos();
    private static final int RECORD_BYTES = 100;
    private static final RawClient.FetchLimits LIMITS = new RawClient.FetchLimits(500, 1 << 20, 1 << 20);
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final Duration LOOK = Duration.ofMillis(10);

    private final String topic;
    private final RawClient destination;
    private final KafkaProducer<byte[], byte[]> producer;
    private final Thread sender = new Thread(this::sendUntilStopped, "probe-sender");
    // Both lists are indexed by offset.
    private final List<Long> dueNanos = new CopyOnWriteArrayList<>();
    private final List<Long> readNanos = new CopyOnWriteArrayList<>();
    private final AtomicReference<Exception> failure = new AtomicReference<>();
    private volatile boolean stopped;

    /** @param topic empty, with one partition */
    LagProbe(String topic, String sourceBootstrap, int destinationPort) throws IOException {
        this.topic = topic;
        destination = new RawClient(destinationPort);
        producer = Payloads.producer(sourceBootstrap, Map.of(ProducerConfig.LINGER_MS_CONFIG, 0));
    }

    /** Waits until a first record, which is not measured, has been mirrored. */
    void awaitCaughtUp() {
        send(System.nanoTime());
        Wait.until(topic + " is mirrored", PATIENCE, LOOK, () -> destination.serves(topic, 1));
        new Thread(this::readUntilClosed, "probe-reader").start();
        awaitAllRead();
    }

    void start() {
        sender.start();
    }

    /** Stops sending and waits for the outstanding records, so that a starved partition shows its full lag. */
    Map<String, Double> finish() throws InterruptedException {
        stopped = true;
        sender.join();
        awaitAllRead();
        double[] sorted = IntStream.range(1, dueNanos.size())
                .mapToDouble(offset -> (readNanos.get(offset) - dueNanos.get(offset)) / 1e6)
                .sorted()
                .toArray();
        Map<String, Double> figures = new LinkedHashMap<>();
        figures.put("lag p50 ms", Spread.percentile(sorted, 0.5));
        figures.put(P99, Spread.percentile(sorted, 0.99));
        return figures;
    }

    private void sendUntilStopped() {
        long due = System.nanoTime();
        do {
            while (System.nanoTime() - due >= 0) {
                send(due);
                due += PERIOD_NANOS;
            }
            LockSupport.parkNanos(due - System.nanoTime());
        } while (!stopped);
    }

    private void send(long due) {
        dueNanos.add(due);
        producer.send(
                new ProducerRecord<>(topic, 0, null, new byte[RECORD_BYTES]),
                (metadata, error) -> failure.compareAndSet(null, error));
    }

    private void readUntilClosed() {
        long[] next = new long[1];
        try {
            while (true) {
                destination.fetch(topic, next, LIMITS, (partition, buffer, at, length) -> {});
                long now = System.nanoTime();
                while (readNanos.size() < next[0]) {
                    readNanos.add(now);
                }
            }
        } catch (IOException e) {
            failure.compareAndSet(null, e);
        }
    }

    private void awaitAllRead() {
        Wait.until(topic + " has caught up", PATIENCE, LOOK, () -> {
            if (failure.get() != null) {
                throw new IllegalStateException("the lag of " + topic + " cannot be measured", failure.get());
            }
            return readNanos.size() >= dueNanos.size();
        });
    }

    @Override
    public void close() throws IOException {
        stopped = true;
        try (destination;
                producer) {
            Wait.until("the probe has stopped", PATIENCE, LOOK, () -> !sender.isAlive());
        }
    }
}
