package io.kagami.it.bench;

import io.kagami.cli.demo.ForkedKafka;
import io.kagami.it.Ports;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntToLongFunction;
import java.util.function.LongToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;

/** A new cluster of three nodes of Kagami or Apache Kafka. All are brokers and controllers, with default timeouts. */
record Trio(String bootstrap, IntToLongFunction pid, Stop stop) implements AutoCloseable {
    static final int NODES = 3;

    interface Stop {
        void run() throws IOException;
    }

    static Trio start(String system, Lab lab) throws IOException {
        lab.quiet();
        return system.equals(Systems.KAGAMI) ? kagami(lab) : kafka(lab);
    }

    private static Trio kafka(Lab lab) throws IOException {
        ForkedKafka kafka = ForkedKafka.start(new ForkedKafka.Options(
                Lab.KAFKA_VERSION,
                NODES,
                Directories.fresh(lab.dir("kafka-cluster")),
                Lab.everyBroker(),
                Lab.KAFKA_HEAP));
        return new Trio(kafka.bootstrap(), node -> kafka.process(node).pid(), () -> {
            IntStream.rangeClosed(1, NODES).filter(kafka::running).forEach(kafka::kill);
            kafka.close();
            Directories.remove(lab.dir("kafka-cluster"));
        });
    }

    private static Trio kagami(Lab lab) throws IOException {
        List<String> controllers = IntStream.range(0, NODES)
                .mapToObj(i -> "127.0.0.1:" + Ports.free())
                .toList();
        String voters = IntStream.range(0, NODES)
                .mapToObj(i -> (i + 1) + "@" + controllers.get(i))
                .collect(Collectors.joining(","));
        List<KagamiServer> nodes = new ArrayList<>();
        for (int id = 1; id <= NODES; id++) {
            nodes.add(KagamiServer.spawned(
                    lab.dir("kagami-node-" + id),
                    lab.options(),
                    "node-" + id,
                    lab.options().heap(),
                    Map.of(
                            "node.id",
                            Integer.toString(id),
                            "listeners",
                            "CONTROLLER://" + controllers.get(id - 1),
                            "controller.listener.names",
                            "CONTROLLER",
                            "controller.quorum.voters",
                            voters)));
        }
        for (KagamiServer node : nodes) {
            node.awaitServing();
            node.awaitClassDataArchive();
        }
        return new Trio(
                nodes.stream().map(KagamiServer::bootstrap).collect(Collectors.joining(",")),
                node -> nodes.get(node - 1).pid(),
                () -> {
                    nodes.forEach(node -> kill(node.pid()));
                    for (KagamiServer node : nodes) {
                        node.close();
                    }
                });
    }

    private static void kill(long pid) {
        ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
    }

    Admin admin() {
        return Admin.create(Map.of("bootstrap.servers", bootstrap));
    }

    /** With a minimum ISR of two. */
    void create(NewTopic topic) throws InterruptedException {
        Payloads.create(bootstrap, topic.configs(Map.of("min.insync.replicas", "2")));
    }

    /** Adds up a figure of the three processes. */
    double sum(LongToDoubleFunction figure) {
        return IntStream.rangeClosed(1, NODES)
                .mapToLong(pid)
                .mapToDouble(figure)
                .sum();
    }

    @Override
    public void close() throws IOException {
        stop.run();
    }
}
