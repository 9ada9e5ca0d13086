package io.kagami.it.bench;

import io.kagami.it.support.BucketView;
import io.kagami.it.support.S3Server;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;

/**
 * Two standbys mirror the load of {@link ClusterSteadyRow} at the same time, one with a bucket and one without.
 * Their CPU time is compared during two backup rounds. The load saturates two cores.
 */
record BucketSteadyRow(Duration warmUp, Duration window) implements Row {
    static final String NAME = "bucket-steady";
    static final String RATIO = "CPU against no bucket";

    /** The window is a whole number of rounds. */
    BucketSteadyRow() {
        this(Duration.ofSeconds(90), Duration.ofSeconds(60));
    }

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
        lab.quiet();
        Map<String, Double> figures = new LinkedHashMap<>();
        try (S3Server s3 = S3Server.seaweedFs(NAME);
                BucketView bucket = new BucketView(s3.newBucket(NAME));
                Trio source = Trio.start(Systems.KAFKA, lab);
                Trio plain = Trio.start(Systems.KAGAMI, lab);
                Trio backedUp = Trio.withBucket(lab, s3.settings(NAME), Map.of());
                KafkaProducer<byte[], byte[]> producer =
                        Payloads.producer(source.bootstrap(), Map.of("enable.idempotence", true))) {
            source.create(new NewTopic(ClusterSteadyRow.TOPIC, ClusterSteadyRow.PARTITIONS, (short) Trio.NODES));
            List<Trio> standbys = List.of(plain, backedUp);
            for (Trio standby : standbys) {
                KagamiServer.mirror(
                        standby.bootstrap(), Map.of("bootstrap.servers", source.bootstrap()), ClusterSteadyRow.TOPIC);
            }
            ClusterSteadyRow.Load load = new ClusterSteadyRow.Load(producer, window);
            load.run(ClusterSteadyRow.RECORDS_PER_SECOND, warmUp);
            long beganMs = System.currentTimeMillis();
            List<Double> percent = load.percent(ClusterSteadyRow.RECORDS_PER_SECOND, standbys);
            long points = bucket.points().stream()
                    .filter(key -> key.complete() && key.timeMs() > beganMs)
                    .count();
            if (points == 0) {
                throw new IllegalStateException("no complete point was stored during the measurement");
            }
            figures.put("CPU %", percent.get(1));
            figures.put("no bucket CPU %", percent.get(0));
            figures.put(RATIO, percent.get(1) / percent.get(0));
            figures.put("complete points", (double) points);
            figures.put("lag records", load.lag(backedUp));
            figures.put("no bucket lag records", load.lag(plain));
            figures.put(Trio.NODE_RSS, Trio.largestPeakMiB(backedUp.pids()));
            figures.put("no bucket " + Trio.NODE_RSS, Trio.largestPeakMiB(plain.pids()));
        }
        return figures;
    }
}
