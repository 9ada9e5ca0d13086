package io.kagami.it.bench;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Operator;
import io.kagami.protocol.PrivateApi;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;

/**
 * One idempotent producer writes to three Kafka brokers, directly and through three nodes that mirror the topic. Then the topic is drained under load.
 * The two ways take turns, because the source's JVMs keep getting faster.
 */
record ForwardRow() implements Row {
    static final String NAME = "forward";
    static final String RATIO = "times direct";
    static final String GAP = "longest gap in the drain s";
    private static final String MIRROR = "bench";
    private static final String TOPIC = "forwarded";
    private static final int PARTITIONS = 100;
    private static final int TURNS = 4;
    private static final long WARM_RECORDS = 256 * 1024;
    private static final int DRAIN_RECORDS_PER_SECOND = 20_000;
    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final Map<String, Object> PRODUCER = Map.of(
            ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG,
            true,
            ProducerConfig.BATCH_SIZE_CONFIG,
            Pair.LARGE_BATCH,
            ProducerConfig.LINGER_MS_CONFIG,
            5);

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI);
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        try (Trio source = Trio.start(Systems.KAFKA, lab);
                Trio cluster = Trio.start(system, lab);
                HighWatermarks watermarks = HighWatermarks.connect(cluster.ports());
                Operator operator = new Operator("127.0.0.1:" + cluster.ports().get(0));
                var direct = Payloads.producer(source.bootstrap(), PRODUCER);
                var forwarded = Payloads.producer(cluster.bootstrap(), PRODUCER)) {
            source.create(new NewTopic(TOPIC, PARTITIONS, (short) Trio.NODES));
            Writes writes = new Writes(watermarks, lab.options());
            operator.create(MIRROR, source.bootstrap());
            operator.done(PrivateApi.START_MIRROR_TOPICS, MIRROR, TOPIC);
            writes.warmUp(direct);
            Eventually.succeeds(PATIENCE, () -> operator.done(PrivateApi.FORWARD_MIRROR_TOPICS, MIRROR, TOPIC));
            writes.warmUp(forwarded);

            long share = lab.options().brokerRecords() / TURNS;
            double megabytes = share * TURNS * lab.options().recordBytes() / 1e6;
            double forwardedSeconds = 0;
            double directSeconds = 0;
            for (int turn = 0; turn < TURNS; turn++) {
                forwardedSeconds += writes.time(forwarded, share);
                writes.awaitMirrored();
                directSeconds += writes.time(direct, share);
                writes.awaitMirrored();
            }
            Map<String, Double> figures = new LinkedHashMap<>();
            figures.put("MB/s", megabytes / forwardedSeconds);
            figures.put("direct MB/s", megabytes / directSeconds);
            figures.put(RATIO, directSeconds / forwardedSeconds);

            Machine.settle();
            try (AckGaps load = new AckGaps(
                    forwarded,
                    TOPIC,
                    PARTITIONS,
                    DRAIN_RECORDS_PER_SECOND,
                    lab.options().recordBytes())) {
                Wait.pass(Duration.ofSeconds(lab.options().pacedSeconds()));
                figures.put("longest gap before the drain s", load.takeLongestSeconds());
                long began = System.nanoTime();
                operator.done(PrivateApi.STOP_MIRROR_TOPICS, MIRROR, TOPIC, "drain", "timeout-ms=55000");
                figures.put("drain s", Wait.secondsSince(began));
                figures.put(GAP, load.takeLongestSeconds());
            }
            figures.put(Trio.NODE_RSS, Trio.largestPeakMiB(cluster.pids()));
            figures.put("smallest ISR", (double) cluster.smallestIsr(TOPIC));
            double alone = writes.time(direct, share * TURNS);
            figures.put("direct, without a mirror MB/s", megabytes / alone);
            figures.put("times direct, without a mirror", alone / forwardedSeconds);
            return figures;
        }
    }

    private static final class Writes {
        private final HighWatermarks watermarks;
        private final Options options;
        private long sent;

        Writes(HighWatermarks watermarks, Options options) {
            this.watermarks = watermarks;
            this.options = options;
        }

        void warmUp(KafkaProducer<byte[], byte[]> producer) {
            send(producer, Math.min(WARM_RECORDS, options.brokerRecords()));
            awaitMirrored();
        }

        /** The seconds until the last acknowledgement. */
        double time(KafkaProducer<byte[], byte[]> producer, long records) throws Exception {
            Machine.settle();
            long began = System.nanoTime();
            send(producer, records);
            return Wait.secondsSince(began);
        }

        private void send(KafkaProducer<byte[], byte[]> producer, long records) {
            Payloads.send(producer, TOPIC, PARTITIONS, records, options.recordBytes());
            sent += records;
        }

        private void awaitMirrored() {
            Wait.until(
                    "the mirror has exactly " + sent + " records",
                    PATIENCE,
                    Duration.ofMillis(20),
                    () -> watermarks.sum(List.of(TOPIC), PARTITIONS) == sent);
        }
    }
}
