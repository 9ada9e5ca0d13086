package io.kagami.it.bench;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * How fast a filled topic reaches the high watermark of three nodes with three replicas: Kagami, and MirrorMaker 2 with three Kafka nodes.
 */
record ClusterCatchUpRow() implements Row {
    static final String NAME = "cluster-catchup";

    private static final String CODEC = "none";
    private static final int PARTITIONS = 6;
    private static final Duration PATIENCE = Duration.ofMinutes(5);

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI, Systems.MM2);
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
    public List<String> traits() {
        return List.of(CODEC, Integer.toString(PARTITIONS));
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        String topic = lab.filled(CODEC, PARTITIONS);
        if (lab.needsWarmUp(NAME)) {
            warmUpSource(topic, lab);
        }
        return system.equals(Systems.MM2) ? mirrorMaker(topic, lab) : kagami(system, topic, lab);
    }

    /** Otherwise the first system would share its cores with the JIT compiler of the source. */
    private static void warmUpSource(String topic, Lab lab) throws Exception {
        try (KagamiServer server = KagamiServer.start(lab.dir("kagami"), lab.options(), NAME + "-0");
                HighWatermarks watermarks = HighWatermarks.connect(List.of(server.port()))) {
            server.mirror(lab.sourceBootstrap(), topic);
            Wait.until(
                    "the warm-up copy is complete",
                    PATIENCE,
                    Duration.ofMillis(100),
                    () -> watermarks.sum(List.of(topic), PARTITIONS)
                            >= lab.options().records());
        }
    }

    private static Map<String, Double> kagami(String system, String topic, Lab lab) throws Exception {
        try (Trio cluster = Trio.start(system, lab);
                HighWatermarks watermarks = HighWatermarks.connect(cluster.ports())) {
            Machine.settle();
            long asked = System.nanoTime();
            KagamiServer.mirror(cluster.bootstrap(), lab.sourceClient(false), topic);
            return copy(() -> watermarks.sum(List.of(topic), PARTITIONS), topic, asked, cluster, cluster.pids(), lab);
        }
    }

    private static Map<String, Double> mirrorMaker(String topic, Lab lab) throws Exception {
        try (Trio cluster = Trio.start(Systems.KAFKA, lab);
                HighWatermarks watermarks = HighWatermarks.connect(cluster.ports())) {
            Machine.settle();
            long asked = System.nanoTime();
            try (MirrorMaker mm2 = MirrorMaker.startReplicated(
                    lab.dir("mm2"), lab.sourceBootstrap(), cluster.bootstrap(), topic, Trio.NODES)) {
                Copying.Extent extent = () -> {
                    mm2.requireAlive();
                    return watermarks.sum(List.of(topic), PARTITIONS);
                };
                List<Long> pids = Stream.concat(cluster.pids().stream(), Stream.of(mm2.pid()))
                        .toList();
                return copy(extent, topic, asked, cluster, pids, lab);
            }
        }
    }

    private static Map<String, Double> copy(
            Copying.Extent extent, String topic, long asked, Trio cluster, List<Long> pids, Lab lab) throws Exception {
        long records = lab.options().records();
        long logBytes = Directories.logBytes(lab.source().dataOf(1), topic, PARTITIONS);
        Map<String, Double> figures = Copying.measure(
                extent,
                new Copying.Whole(records, records, lab.options().recordBytes(), logBytes),
                asked,
                pids,
                lab.source().process(1).pid(),
                Duration.ofSeconds(lab.options().boxSeconds()),
                PATIENCE);
        figures.put(Trio.NODE_RSS, Trio.largestPeakMiB(cluster.pids()));
        // A follower outside the ISR would not hold back the high watermark.
        figures.put("smallest ISR", (double) cluster.smallestIsr(topic));
        return figures;
    }
}
