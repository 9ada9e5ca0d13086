package io.kagami.suites.standin;

import io.kagami.suites.host.Nodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;

/** Plaintext brokers for the tests of Kafka 3.9. The first one is the controller too. */
public final class PlainCluster {
    private static final Map<String, String> SMALL = Map.of(
            "group.initial.rebalance.delay.ms", "0",
            "log.cleaner.dedupe.buffer.size", "2097152",
            "offsets.topic.num.partitions", "5",
            "transaction.state.log.num.partitions", "5");

    private final List<Map<?, ?>> brokers;
    private final List<Path> files = new ArrayList<>();
    private final List<String> addresses = new ArrayList<>();
    private Path data;

    /** @param brokers the configs of each */
    public PlainCluster(List<Map<?, ?>> brokers) {
        this.brokers = brokers;
    }

    public String bootstrapServers() {
        return addresses.getFirst();
    }

    public void start() throws IOException, InterruptedException {
        data = Files.createTempDirectory("cluster");
        String clusterId = Uuid.randomUuid().toString();
        String controller = "localhost:" + Nodes.freePort();
        for (int id = 0; id < brokers.size(); id++) {
            addresses.add("localhost:" + Nodes.freePort());
            Map<Object, String> keys = new HashMap<>(SMALL);
            brokers.get(id).forEach((key, value) -> keys.put(key, value.toString()));
            keys.putAll(Map.of(
                    "cluster.id",
                    clusterId,
                    "node.id",
                    Integer.toString(id),
                    "process.roles",
                    id == 0 ? "broker,controller" : "broker",
                    "log.dirs",
                    data + "/" + id,
                    "listeners",
                    "PLAINTEXT://" + addresses.getLast() + (id == 0 ? ",CONTROLLER://" + controller : ""),
                    "controller.listener.names",
                    "CONTROLLER",
                    "controller.quorum.voters",
                    "0@" + controller));
            files.add(Nodes.newFile(id));
            Nodes.start(files.getLast(), keys);
        }
    }

    public void stop() throws IOException, InterruptedException {
        for (Path file : files.reversed()) {
            Nodes.stop(file);
        }
        files.clear();
        addresses.clear();
        Utils.delete(data.toFile());
    }
}
