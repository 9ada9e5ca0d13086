package io.kagami.it.bench;

import io.kagami.cli.demo.ForkedKafka;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaFuture;

/** A new cluster of three nodes of Kagami or Apache Kafka. All are brokers and controllers, with default timeouts and a minimum ISR of two. */
record Trio(List<Integer> ports, List<Long> pids, Step stop) implements AutoCloseable {
    static final int NODES = 3;
    static final String NODE_RSS = "peak RSS of a node MiB";
    /** A follower outside the ISR would not hold back the high watermark. */
    static final String SMALLEST_ISR = "smallest ISR";

    interface Step {
        void run() throws IOException;
    }

    /** Returns when all three brokers are active. */
    static Trio start(String system, Lab lab) throws IOException {
        return start(system, lab, Lab.KAFKA_HEAP, Map.of());
    }

    static Trio start(String system, Lab lab, String kafkaHeap, Map<String, String> extra) throws IOException {
        Trio cluster =
                switch (system) {
                    case Systems.KAFKA -> kafka(lab, kafkaHeap, extra);
                    case Systems.BASELINE -> kagami(lab, lab.options().baseline(), system, extra);
                    default -> kagami(lab, Checkout.distribution(), system, extra);
                };
        return awaitActive(cluster);
    }

    /** Kagami with a bucket's settings. It can run beside the cluster of {@link #start}. */
    static Trio withBucket(Lab lab, Map<String, String> settings, Map<String, String> overrides) throws IOException {
        Map<String, String> config = new HashMap<>(settings);
        config.putAll(overrides);
        return awaitActive(kagami(lab, Checkout.distribution(), "bucket", config));
    }

    private static Trio awaitActive(Trio cluster) throws IOException {
        try (Admin admin = cluster.admin()) {
            Wait.until(
                    "three brokers are active",
                    Duration.ofMinutes(1),
                    Duration.ofMillis(100),
                    () -> join(admin.describeCluster().nodes()).size() == NODES);
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
        return cluster;
    }

    private static Trio kafka(Lab lab, String heap, Map<String, String> extra) throws IOException {
        Map<String, String> config = new HashMap<>(Lab.everyBroker());
        config.putAll(extra);
        config.put("min.insync.replicas", "2");
        ForkedKafka kafka = ForkedKafka.start(new ForkedKafka.Options(
                Lab.KAFKA_VERSION, NODES, Directories.fresh(lab.dir("kafka-cluster")), config, heap));
        List<Integer> nodes = IntStream.rangeClosed(1, NODES).boxed().toList();
        List<Long> pids = nodes.stream().map(node -> kafka.process(node).pid()).toList();
        return new Trio(nodes.stream().map(kafka::port).toList(), pids, () -> {
            IntStream.rangeClosed(1, NODES).filter(kafka::running).forEach(kafka::kill);
            kafka.close();
            Directories.remove(lab.dir("kafka-cluster"));
        });
    }

    private static Trio kagami(Lab lab, Path distribution, String system, Map<String, String> extra)
            throws IOException {
        List<String> controllers = IntStream.range(0, NODES)
                .mapToObj(i -> "127.0.0.1:" + Ports.free())
                .toList();
        String voters = IntStream.range(0, NODES)
                .mapToObj(i -> (i + 1) + "@" + controllers.get(i))
                .collect(Collectors.joining(","));
        List<KagamiServer> nodes = new ArrayList<>();
        for (int id = 1; id <= NODES; id++) {
            Map<String, String> config = new HashMap<>(extra);
            config.put("node.id", Integer.toString(id));
            config.put("listeners", "CONTROLLER://" + controllers.get(id - 1));
            config.put("controller.listener.names", "CONTROLLER");
            config.put("controller.quorum.voters", voters);
            config.put("default.replication.factor", Integer.toString(NODES));
            config.put("min.insync.replicas", "2");
            nodes.add(KagamiServer.spawned(
                    distribution,
                    lab.dir(system + "-node-" + id),
                    lab.options(),
                    system + "-node-" + id,
                    lab.options().heap(),
                    config));
        }
        for (KagamiServer node : nodes) {
            node.awaitServing();
            node.awaitClassDataArchive();
        }
        return new Trio(
                nodes.stream().map(KagamiServer::port).toList(),
                nodes.stream().map(KagamiServer::pid).toList(),
                () -> {
                    // A killed JVM writes no flight recording.
                    if (!lab.options().profile()) {
                        nodes.forEach(node -> ProcessHandle.of(node.pid()).ifPresent(ProcessHandle::destroyForcibly));
                    }
                    for (KagamiServer node : nodes) {
                        node.close();
                    }
                });
    }

    /** Sends SIGKILL and waits until the process has ended. */
    void kill(int node) {
        ProcessHandle process = ProcessHandle.of(pids.get(node - 1)).orElseThrow();
        process.destroyForcibly();
        Wait.until(
                "node " + node + " has ended", Duration.ofMinutes(1), Duration.ofMillis(1), () -> !process.isAlive());
    }

    /** Sends SIGSTOP, so the node's connections stay open. Closing the cluster kills it. */
    void pause(int node) {
        Cli.run("kill", List.of("-STOP", pids.get(node - 1).toString())).ok();
    }

    String bootstrap(int node) {
        return "127.0.0.1:" + ports.get(node - 1);
    }

    String bootstrap() {
        return IntStream.rangeClosed(1, ports.size()).mapToObj(this::bootstrap).collect(Collectors.joining(","));
    }

    Admin admin() {
        return Admin.create(Map.of("bootstrap.servers", bootstrap()));
    }

    void create(NewTopic topic) throws InterruptedException {
        Payloads.create(bootstrap(), topic);
    }

    int smallestIsr(String topic) {
        return smallestIsr(bootstrap(), topic);
    }

    static int smallestIsr(String bootstrap, String topic) {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            return join(admin.describeTopics(List.of(topic)).allTopicNames()).get(topic).partitions().stream()
                    .mapToInt(partition -> partition.isr().size())
                    .min()
                    .orElseThrow();
        }
    }

    /** Adds up a figure of the three processes. */
    double sum(LongToDoubleFunction figure) {
        return pids.stream().mapToDouble(figure::applyAsDouble).sum();
    }

    static double largestPeakMiB(List<Long> pids) {
        return pids.stream().mapToDouble(ProcessUse::peakMiB).max().orElseThrow();
    }

    static <T> T join(KafkaFuture<T> future) {
        return future.toCompletionStage().toCompletableFuture().join();
    }

    @Override
    public void close() throws IOException {
        stop.run();
    }
}
