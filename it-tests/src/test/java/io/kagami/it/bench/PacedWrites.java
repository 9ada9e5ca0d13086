package io.kagami.it.bench;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Producers that write at a fixed rate for as long as something else takes. A latency counts from when a record was due until its acknowledgement. */
final class PacedWrites implements AutoCloseable {
    /** @param rate records per second of all producers together */
    record Load(String topic, int partitions, int producers, int rate, int valueBytes, Map<String, Object> config) {}

    private final Load load;
    private final List<KafkaProducer<byte[], byte[]>> producers;
    private final AtomicLongArray acknowledgedEnds;
    private final Queue<Double> latenciesMs = new ConcurrentLinkedQueue<>();
    private final AtomicReference<Exception> refusal = new AtomicReference<>();
    private final CompletableFuture<Void> sender;
    private volatile boolean stopped;

    PacedWrites(String bootstrap, Load load) {
        this.load = load;
        acknowledgedEnds = new AtomicLongArray(load.partitions());
        List<byte[]> values = Payloads.values(load.valueBytes());
        producers = Stream.generate(() -> Payloads.producer(bootstrap, load.config()))
                .limit(load.producers())
                .toList();
        producers.forEach(producer -> producer.partitionsFor(load.topic()));
        sender = CompletableFuture.runAsync(
                () -> send(values), Thread.ofPlatform().name("paced-writes").daemon()::start);
    }

    private void send(List<byte[]> values) {
        long began = System.nanoTime();
        for (int i = 0; !stopped; i++) {
            long due = began + (long) (i * 1e9 / load.rate());
            Wait.pass(Duration.ofNanos(due - System.nanoTime()));
            var record = new ProducerRecord<byte[], byte[]>(
                    load.topic(), i % load.partitions(), null, values.get(i % values.size()));
            producers.get(i % producers.size()).send(record, (metadata, error) -> {
                if (error == null) {
                    latenciesMs.add(Wait.secondsSince(due) * 1e3);
                    acknowledgedEnds.accumulateAndGet(metadata.partition(), metadata.offset() + 1, Math::max);
                } else {
                    refusal.compareAndSet(null, error);
                }
            });
        }
    }

    long acknowledgedRecords() {
        return latenciesMs.size();
    }

    /** The offset after the partition's last acknowledged record, or 0. */
    long acknowledgedEnd(int partition) {
        return acknowledgedEnds.get(partition);
    }

    void requireNoRefusal() {
        if (refusal.get() != null) {
            throw new IllegalStateException("a record for " + load.topic() + " was refused", refusal.get());
        }
    }

    /** Stops sending and waits for the outstanding records. Returns the sorted latencies in milliseconds. */
    double[] finish() {
        stopped = true;
        sender.join();
        producers.forEach(KafkaProducer::flush);
        requireNoRefusal();
        return latenciesMs.stream().mapToDouble(ms -> ms).sorted().toArray();
    }

    /** Gives up the outstanding records. */
    @Override
    public void close() {
        stopped = true;
        try {
            sender.join();
        } finally {
            producers.forEach(producer -> producer.close(Duration.ZERO));
        }
    }
}
