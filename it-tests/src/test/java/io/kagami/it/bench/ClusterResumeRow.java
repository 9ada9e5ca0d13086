package io.kagami.it.bench;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;

/**
 * How long mirroring stops when one of three nodes is killed, with default timeouts. Every node leads partitions. The clock runs from the kill until a
 * new record of a simulated source is below the high watermark of every partition. Odd runs kill the controller, even runs another node.
 */
record ClusterResumeRow() implements Row {
    static final String NAME = "cluster-resume";
    static final String RESUMED = "resumed after s";

    private static final String TOPIC = "resumed";
    private static final int PARTITIONS = 6;
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final Duration LOOK = Duration.ofMillis(20);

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
        try (FakeSource source = FakeSource.start(lab.options().recordBytes());
                Trio cluster = Trio.start(system, lab)) {
            source.create(TOPIC, PARTITIONS);
            KagamiServer.mirror(cluster.bootstrap(), Map.of("bootstrap.servers", source.bootstrap()), TOPIC);
            try (HighWatermarks all = HighWatermarks.connect(cluster.ports())) {
                appendAndAwait(source, all, 1);
            }
            Wait.until("all replicas are in sync", PATIENCE, LOOK, () -> cluster.smallestIsr(TOPIC) == Trio.NODES);
            Machine.settle();
            int victim = victim(cluster, run);
            List<Integer> ports = new ArrayList<>(cluster.ports());
            ports.remove(victim - 1);
            try (HighWatermarks survivors = HighWatermarks.connect(ports)) {
                long led = PARTITIONS - survivors.sum(List.of(TOPIC), PARTITIONS);
                if (led == 0) {
                    throw new IllegalStateException("node " + victim + " leads no partition");
                }
                long began = System.nanoTime();
                cluster.kill(victim);
                appendAndAwait(source, survivors, 2);
                return Map.of(RESUMED, Wait.secondsSince(began));
            }
        }
    }

    private static int victim(Trio cluster, int run) throws Exception {
        try (Admin admin = cluster.admin()) {
            int controller = admin.describeMetadataQuorum().quorumInfo().get().leaderId();
            return run % 2 == 1 ? controller : controller % Trio.NODES + 1;
        }
    }

    private static void appendAndAwait(FakeSource source, HighWatermarks watermarks, long endOffset) {
        IntStream.range(0, PARTITIONS).forEach(partition -> source.append(TOPIC, partition));
        Wait.until(
                "every partition is mirrored to offset " + endOffset,
                PATIENCE,
                LOOK,
                () -> watermarks.sum(List.of(TOPIC), PARTITIONS) == endOffset * PARTITIONS);
    }
}
