package io.kagami.it.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** A standby's ordinary day: three nodes mirror small batches in many partitions from three Kafka nodes. Both clusters have three replicas. */
record ClusterSteadyRow() implements Row {
    static final String NAME = "cluster-steady";
    static final String RATIO = "CPU against the source alone";

    static final String TOPIC = "steady";
    static final int PARTITIONS = 600;
    static final int RECORDS_PER_SECOND = 500;
    /** The full rate saturates two cores. The source's batches then grow with any other load, which hides what the mirror costs it. */
    private static final int LIGHT_RECORDS_PER_SECOND = 100;

    static final int RECORD_BYTES = 300;
    private static final Duration WARM_UP = Duration.ofSeconds(90);
    private static final Duration WINDOW = Duration.ofSeconds(20);

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI);
    }

    @Override
    public boolean supportsBaseline() {
        return true;
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        lab.quiet();
        Map<String, Double> figures = new LinkedHashMap<>();
        try (Trio source = Trio.start(Systems.KAFKA, lab);
                KafkaProducer<byte[], byte[]> producer =
                        Payloads.producer(source.bootstrap(), Map.of("enable.idempotence", true))) {
            source.create(new NewTopic(TOPIC, PARTITIONS, (short) Trio.NODES));
            Load load = new Load(producer, WINDOW);
            load.run(RECORDS_PER_SECOND, WARM_UP);
            double alone = load.percent(RECORDS_PER_SECOND, List.of(source)).get(0);
            try (Trio standby = Trio.start(system, lab)) {
                KagamiServer.mirror(standby.bootstrap(), Map.of("bootstrap.servers", source.bootstrap()), TOPIC);
                load.run(RECORDS_PER_SECOND, WARM_UP);
                List<Double> both = load.percent(RECORDS_PER_SECOND, List.of(source, standby));
                figures.put("CPU %", both.get(1));
                figures.put("source alone CPU %", alone);
                figures.put("source while mirrored CPU %", both.get(0));
                figures.put(RATIO, both.get(1) / alone);
                figures.put("lag records", load.lag(standby));
                figures.put(Trio.NODE_RSS, Trio.largestPeakMiB(standby.pids()));
                List<Double> light = load.percent(LIGHT_RECORDS_PER_SECOND, List.of(source, standby));
                figures.put("light CPU %", light.get(1));
                figures.put("light source while mirrored CPU %", light.get(0));
            }
            figures.put(
                    "light source alone CPU %",
                    load.percent(LIGHT_RECORDS_PER_SECOND, List.of(source)).get(0));
        }
        return figures;
    }

    /** Sends records to the partitions in turn, at a fixed rate. */
    static final class Load {
        private final KafkaProducer<byte[], byte[]> producer;
        private final Duration window;
        private final List<byte[]> values = Payloads.values(RECORD_BYTES);
        private final AtomicReference<Exception> refusal = new AtomicReference<>();
        private long sent;

        Load(KafkaProducer<byte[], byte[]> producer, Duration window) {
            this.producer = producer;
            this.window = window;
        }

        void run(int recordsPerSecond, Duration time) {
            long began = System.nanoTime();
            for (long i = 0; i < time.toSeconds() * recordsPerSecond; i++) {
                LockSupport.parkNanos(began + i * 1_000_000_000L / recordsPerSecond - System.nanoTime());
                producer.send(
                        new ProducerRecord<>(
                                TOPIC, (int) (sent % PARTITIONS), null, values.get((int) (sent % values.size()))),
                        (metadata, error) -> refusal.compareAndSet(null, error));
                sent++;
            }
            if (refusal.get() != null) {
                throw new IllegalStateException("the source has refused a record", refusal.get());
            }
        }

        /** Each cluster's share of a core under the load. */
        List<Double> percent(int recordsPerSecond, List<Trio> clusters) {
            List<Double> before = cpuSeconds(clusters);
            long began = System.nanoTime();
            run(recordsPerSecond, window);
            double seconds = Wait.secondsSince(began);
            List<Double> after = cpuSeconds(clusters);
            return IntStream.range(0, clusters.size())
                    .mapToObj(i -> 100 * (after.get(i) - before.get(i)) / seconds)
                    .toList();
        }

        double lag(Trio standby) throws IOException {
            try (HighWatermarks mirrored = HighWatermarks.connect(standby.ports())) {
                return (double) (sent - mirrored.sum(List.of(TOPIC), PARTITIONS));
            }
        }

        private static List<Double> cpuSeconds(List<Trio> clusters) {
            return clusters.stream()
                    .map(cluster -> cluster.sum(ProcessUse::cpuSeconds))
                    .toList();
        }
    }
}
