package io.kagami.it.bench;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * How fast a filled topic reaches the high watermark of three nodes with three replicas: Kagami, and MirrorMaker 2 with three Kafka nodes.
 * Three plain writers show the limit of the disk, and three plain transfers add that of the sockets.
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
        return List.of(Systems.KAGAMI, Systems.MM2, Systems.WRITE, Systems.SENDFILE);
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
        Path data = lab.source().dataOf(1);
        long records = lab.options().records();
        Copying.Whole whole = new Copying.Whole(
                records, records, lab.options().recordBytes(), Directories.logBytes(data, topic, PARTITIONS));
        return switch (system) {
            case Systems.MM2 -> mirrorMaker(topic, whole, lab);
            case Systems.WRITE -> PlainWrite.measure(lab.dir("write"), whole.logBytes(), Trio.NODES);
            case Systems.SENDFILE ->
                PlainWrite.measureTransfer(
                        lab.dir("write"),
                        whole.logBytes(),
                        Trio.NODES,
                        data.resolve(topic + "-0").resolve("00000000000000000000.log"));
            default -> kagami(system, topic, whole, lab);
        };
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

    private static Map<String, Double> kagami(String system, String topic, Copying.Whole whole, Lab lab)
            throws Exception {
        try (Trio cluster = Trio.start(system, lab);
                HighWatermarks watermarks = HighWatermarks.connect(cluster.ports())) {
            Machine.settle();
            long asked = System.nanoTime();
            KagamiServer.mirror(cluster.bootstrap(), lab.sourceClient(false), topic);
            Map<String, Double> figures = Copying.measure(
                    () -> watermarks.sum(List.of(topic), PARTITIONS),
                    whole,
                    asked,
                    cluster.pids(),
                    lab.source().process(1).pid(),
                    PATIENCE,
                    PATIENCE);
            figures.put(Trio.NODE_RSS, Trio.largestPeakMiB(cluster.pids()));
            figures.put(Trio.SMALLEST_ISR, (double) cluster.smallestIsr(topic));
            return figures;
        }
    }

    private static Map<String, Double> mirrorMaker(String topic, Copying.Whole whole, Lab lab) throws Exception {
        Trio cluster = lab.keep(Systems.KAFKA, Trio.class, () -> Trio.start(Systems.KAFKA, lab));
        var route = new WarmMirrorMaker.Route(lab.sourceClient(false), cluster.ports(), topic, PARTITIONS, CODEC);
        return WarmMirrorMaker.of(lab, route).measure(whole, cluster.pids());
    }
}
