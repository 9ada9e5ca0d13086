package io.kagami.it.bench;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Java clients on three nodes with three replicas and acks=all. The clusters stay up for all three loads, and take turns. */
record WarmClusterRow(Load load) implements Row {
    static final Row BULK = new WarmClusterRow(Load.BULK);
    static final Row LATENCY = new WarmClusterRow(Load.LATENCY);
    static final Row TRANSACTIONS = new WarmClusterRow(Load.TRANSACTIONS);
    static final List<Row> ALL = List.of(BULK, LATENCY, TRANSACTIONS);
    static final String COMMITS = "transactions/s";
    static final String CPU = "CPU %";

    private static final String BULK_TOPIC = "bulk";
    private static final String SMALL_TOPIC = "small";
    private static final int SMALL_PARTITIONS = 30;
    private static final int RATE = 200;
    /** The measured rate would take minutes to reach the thresholds of the JIT compiler. */
    private static final int WARM_UP_RATE = 1_000;

    private static final int PACED_RECORD_BYTES = 300;
    private static final int TRANSACTION_RECORDS = 3;
    private static final int TRANSACTION_RECORD_BYTES = 100;
    private static final int DRAIN_SECONDS = 60;
    private static final int RETENTION_CHECK_MS = 2_000;
    private static final String SEGMENT_BYTES = Integer.toString(32 << 20);
    private static final Map<String, String> BROKER = Map.of(
            "log.retention.check.interval.ms", Integer.toString(RETENTION_CHECK_MS),
            "transaction.state.log.num.partitions", "3",
            "transaction.state.log.replication.factor", "3",
            "transaction.state.log.min.isr", "2");

    enum Load {
        BULK,
        LATENCY,
        TRANSACTIONS
    }

    @Override
    public String name() {
        return scope() + "-" + load.name().toLowerCase(Locale.ROOT);
    }

    @Override
    public String scope() {
        return "cluster-warm";
    }

    @Override
    public List<String> systems() {
        return load == Load.TRANSACTIONS
                ? List.of(Systems.KAGAMI, Systems.KAFKA)
                : List.of(Systems.KAGAMI, Systems.KAFKA, Systems.BARE);
    }

    @Override
    public boolean supportsBaseline() {
        return true;
    }

    @Override
    public boolean needsWarmUpRun() {
        return true;
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public void prepare(String system, Lab lab) throws Exception {
        lab.quiet();
        Trio cluster = cluster(system, lab);
        if (system.equals(Systems.BARE)) {
            return;
        }
        cluster.create(new NewTopic(BULK_TOPIC, Pair.PARTITIONS, (short) Trio.NODES)
                .configs(Map.of(
                        "segment.bytes",
                        SEGMENT_BYTES,
                        "retention.bytes",
                        SEGMENT_BYTES,
                        "file.delete.delay.ms",
                        "0")));
        cluster.create(new NewTopic(SMALL_TOPIC, SMALL_PARTITIONS, (short) Trio.NODES));
    }

    @Override
    public Map<String, Double> warmUp(String system, int run, Lab lab) throws Exception {
        return turn(system, WARM_UP_RATE, lab);
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        Machine.settle();
        return turn(system, RATE, lab);
    }

    private static Trio cluster(String system, Lab lab) throws Exception {
        return lab.keep(
                system,
                Trio.class,
                () -> system.equals(Systems.BARE) ? bare(lab) : Trio.start(system, lab, Lab.KAFKA_HEAP, BROKER));
    }

    /** It runs in this JVM, so its CPU includes that of the clients. */
    private static Trio bare(Lab lab) throws IOException {
        BareReplicas replicas =
                new BareReplicas(lab.dir(Systems.BARE), Integer.parseInt(SEGMENT_BYTES), RETENTION_CHECK_MS);
        FakeSource broker = FakeSource.start(0, Optional.of(replicas));
        broker.create(BULK_TOPIC, Pair.PARTITIONS);
        broker.create(SMALL_TOPIC, SMALL_PARTITIONS);
        return new Trio(List.of(broker.port()), List.of(ProcessHandle.current().pid()), () -> {
            try (replicas) {
                broker.close();
            }
        });
    }

    private Map<String, Double> turn(String system, int rate, Lab lab) throws Exception {
        Trio cluster = cluster(system, lab);
        Options options = lab.options();
        Map<String, Double> figures =
                switch (load) {
                    case BULK -> bulk(cluster, options);
                    case LATENCY -> latency(cluster, rate, options.turnSeconds());
                    case TRANSACTIONS -> transactions(cluster, options.turnSeconds());
                };
        if (!system.equals(Systems.BARE)) {
            figures.put("peak RSS MiB", cluster.sum(ProcessUse::peakMiB));
            figures.put(Trio.SMALLEST_ISR, (double) cluster.smallestIsr(load == Load.BULK ? BULK_TOPIC : SMALL_TOPIC));
        }
        return figures;
    }

    private static Map<String, Double> bulk(Trio cluster, Options options) {
        List<byte[]> values = Payloads.values(options.recordBytes());
        AtomicReference<Exception> failure = new AtomicReference<>();
        Callback callback = (metadata, error) -> failure.compareAndSet(null, error);
        try (var producer = Payloads.producer(
                cluster.bootstrap(),
                Map.of(
                        "enable.idempotence",
                        true,
                        "batch.size",
                        256 << 10,
                        "linger.ms",
                        20,
                        "send.buffer.bytes",
                        -1,
                        "max.request.size",
                        1 << 20,
                        "buffer.memory",
                        32L << 20))) {
            producer.partitionsFor(BULK_TOPIC);
            Meter meter = new Meter(cluster);
            long records = 0;
            while (meter.seconds() < options.turnSeconds() && failure.get() == null) {
                values.forEach(value -> producer.send(new ProducerRecord<>(BULK_TOPIC, value), callback));
                records += values.size();
            }
            producer.flush();
            if (failure.get() != null) {
                throw new IllegalStateException("a record was refused", failure.get());
            }
            return meter.addTo(
                    ProduceRow.figures(records * options.recordBytes(), records, meter.seconds(), meter.cpuSeconds()));
        }
    }

    private static Map<String, Double> latency(Trio cluster, int rate, int seconds) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", cluster.bootstrap());
        List<TopicPartition> partitions = IntStream.range(0, SMALL_PARTITIONS)
                .mapToObj(partition -> new TopicPartition(SMALL_TOPIC, partition))
                .toList();
        try (var producer = Payloads.producer(cluster.bootstrap(), Map.of("enable.idempotence", true, "linger.ms", 0));
                var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            // One unmeasured record per partition opens all connections and fetch sessions.
            consumer.assign(partitions);
            for (TopicPartition partition : partitions) {
                consumer.seek(
                        partition,
                        producer.send(stamped(partition.partition(), 0)).get().offset());
            }
            receive(consumer, SMALL_PARTITIONS, DRAIN_SECONDS);

            Meter meter = new Meter(cluster);
            CompletableFuture<Void> sent = CompletableFuture.runAsync(() -> sendPaced(producer, rate, seconds));
            double[] delays = receive(consumer, rate * seconds, seconds + DRAIN_SECONDS);
            sent.join();
            Arrays.sort(delays);
            Map<String, Double> figures = new LinkedHashMap<>();
            figures.put("p50 ms", Spread.percentile(delays, 0.5));
            figures.put("p99 ms", Spread.percentile(delays, 0.99));
            return meter.addTo(figures);
        }
    }

    private static void sendPaced(KafkaProducer<byte[], byte[]> producer, int rate, int seconds) {
        long dueNanos = System.nanoTime();
        for (int sent = 0; sent < rate * seconds; sent++) {
            dueNanos += 1_000_000_000 / rate;
            Wait.pass(Duration.ofNanos(dueNanos - System.nanoTime()));
            producer.send(stamped(sent % SMALL_PARTITIONS, dueNanos));
        }
    }

    private static ProducerRecord<byte[], byte[]> stamped(int partition, long dueNanos) {
        return new ProducerRecord<>(
                SMALL_TOPIC, partition, null, Payloads.numbered(new byte[PACED_RECORD_BYTES], dueNanos));
    }

    /** Returns the milliseconds from when each record was due until the consumer returned it. */
    private static double[] receive(KafkaConsumer<byte[], byte[]> consumer, int records, int timeoutSeconds) {
        double[] delays = new double[records];
        long began = System.nanoTime();
        int received = 0;
        while (received < records) {
            if (Wait.secondsSince(began) > timeoutSeconds) {
                throw new IllegalStateException("only " + received + " of " + records + " records arrived");
            }
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofSeconds(1))) {
                delays[received++] =
                        1e3 * Wait.secondsSince(ByteBuffer.wrap(record.value()).getLong());
            }
        }
        return delays;
    }

    private static Map<String, Double> transactions(Trio cluster, int seconds) {
        try (var producer = Payloads.producer(
                cluster.bootstrap(), Map.of("enable.idempotence", true, "transactional.id", "bench", "linger.ms", 0))) {
            producer.initTransactions();
            commitOne(producer);
            Meter meter = new Meter(cluster);
            int commits = 0;
            while (meter.seconds() < seconds) {
                commitOne(producer);
                commits++;
            }
            Map<String, Double> figures = new LinkedHashMap<>();
            figures.put(COMMITS, commits / meter.seconds());
            figures.put("CPU per transaction ms", 1e3 * meter.cpuSeconds() / commits);
            return meter.addTo(figures);
        }
    }

    private static void commitOne(KafkaProducer<byte[], byte[]> producer) {
        producer.beginTransaction();
        for (int partition = 0; partition < TRANSACTION_RECORDS; partition++) {
            producer.send(new ProducerRecord<>(SMALL_TOPIC, partition, null, new byte[TRANSACTION_RECORD_BYTES]));
        }
        producer.commitTransaction();
    }

    /** Measures the time and the cluster's CPU since its creation. */
    private record Meter(Trio cluster, double compilerBefore, double cpuBefore, long began) {
        Meter(Trio cluster) {
            this(
                    cluster,
                    cluster.sum(ProcessUse::compilerSeconds),
                    cluster.sum(ProcessUse::cpuSeconds),
                    System.nanoTime());
        }

        double seconds() {
            return Wait.secondsSince(began);
        }

        double cpuSeconds() {
            return cluster.sum(ProcessUse::cpuSeconds) - cpuBefore;
        }

        Map<String, Double> addTo(Map<String, Double> figures) {
            double seconds = seconds();
            figures.put(CPU, 100 * cpuSeconds() / seconds);
            figures.put(
                    ProcessUse.COMPILER_CPU,
                    100 * (cluster.sum(ProcessUse::compilerSeconds) - compilerBefore) / seconds);
            return figures;
        }
    }
}
