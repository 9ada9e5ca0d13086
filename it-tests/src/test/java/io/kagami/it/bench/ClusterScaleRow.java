package io.kagami.it.bench;

import io.kagami.cli.demo.ForkedKafka;
import io.kagami.protocol.client.blocking.Wire;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Three Kagami nodes mirror many topics and groups from Apache Kafka, and fail over after it is killed. The yardstick is the time that three Kafka nodes
 * need to create the same topics and accept their records.
 */
record ClusterScaleRow(int partitions) implements Row {
    static final String FILLED = "all records stored s";
    static final String FILL_CPU = "CPU until then s";
    static final String FAILOVER = "failover s";
    static final String FAILOVER_CPU = "failover CPU s";
    static final String IDLE_CPU = "idle CPU %";

    private static final int RUNS_MAX = 3;
    private static final String HEAP = "2g";
    private static final Duration SETTLING = Duration.ofSeconds(45);
    /** Includes one round of each sync. */
    private static final Duration IDLE = Duration.ofSeconds(60);

    @Override
    public String name() {
        return "cluster-scale-" + partitions;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI, Systems.KAFKA);
    }

    @Override
    public boolean supportsBaseline() {
        return true;
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    /** A run takes several minutes. */
    @Override
    public int runs(String system, int wanted) {
        return Math.min(wanted, RUNS_MAX);
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        lab.quiet();
        ManyTopics topics = ManyTopics.withPartitions(partitions);
        Map<String, Double> figures = new LinkedHashMap<>();
        try (Trio cluster = Trio.start(system, lab, HEAP, Map.of())) {
            if (!system.equals(Systems.KAFKA)) {
                mirror(topics, cluster, lab, figures, run);
                try (Wire wire = KagamiServer.wire(cluster.bootstrap())) {
                    figures.putAll(timed(cluster, FAILOVER, FAILOVER_CPU, () -> topics.failOver(wire)));
                }
            } else {
                figures.putAll(timed(cluster, FILLED, FILL_CPU, () -> topics.fill(cluster.bootstrap(), Trio.NODES)));
                if (run == 1) {
                    settle(cluster, figures, run);
                }
            }
            figures.put(Trio.NODE_RSS, Trio.largestPeakMiB(cluster.pids()));
        }
        return figures;
    }

    private static void mirror(ManyTopics topics, Trio cluster, Lab lab, Map<String, Double> figures, int run)
            throws IOException {
        Map<String, String> config = new HashMap<>(Lab.everyBroker());
        config.put("group.coordinator.append.linger.ms", "0");
        try (ForkedKafka source = ForkedKafka.start(new ForkedKafka.Options(
                Lab.KAFKA_VERSION, 1, Directories.fresh(lab.dir("scale-source")), config, HEAP))) {
            topics.fill(source.bootstrap(), 1);
            topics.commit(source.bootstrap());
            figures.putAll(timed(cluster, FILLED, FILL_CPU, () -> topics.mirror(source.bootstrap(), cluster.ports())));
            topics.awaitGroups(cluster.bootstrap());
            settle(cluster, figures, run);
            source.kill(1);
        } finally {
            Directories.remove(lab.dir("scale-source"));
        }
    }

    private static Map<String, Double> timed(Trio cluster, String time, String cpu, Trio.Step step) throws IOException {
        Machine.settle();
        double before = cluster.sum(ProcessUse::cpuSeconds);
        long began = System.nanoTime();
        step.run();
        Map<String, Double> figures = new LinkedHashMap<>();
        figures.put(time, Wait.secondsSince(began));
        figures.put(cpu, cluster.sum(ProcessUse::cpuSeconds) - before);
        return figures;
    }

    /** Only the first run measures the idle CPU, which varies little. */
    private static void settle(Trio cluster, Map<String, Double> figures, int run) {
        Wait.pass(SETTLING);
        if (run == 1) {
            figures.put(IDLE_CPU, idlePercent(cluster));
        }
    }

    private static double idlePercent(Trio cluster) {
        double before = cluster.sum(ProcessUse::cpuSeconds);
        Wait.pass(IDLE);
        return (cluster.sum(ProcessUse::cpuSeconds) - before) * 100 / IDLE.toSeconds();
    }
}
