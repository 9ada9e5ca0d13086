package io.kagami.cli.demo;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A Kagami server of this distribution as a child process on 127.0.0.1. */
final class KagamiChild implements AutoCloseable {
    /** @param controller not used by a single node */
    record Ports(int broker, int metrics, int controller) {}

    private final int id;
    private final ChildJvm process;
    private final Ports ports;

    private KagamiChild(int id, ChildJvm process, Ports ports) {
        this.id = id;
        this.process = process;
        this.ports = ports;
    }

    /**
     * Does not wait, because a node of a new cluster needs the others.
     *
     * @param cluster the ports of all nodes, in the order of their ids from 1
     * @param settings added to the server's configuration
     */
    static KagamiChild spawn(Path home, Path dir, int id, List<Ports> cluster, Map<String, String> settings) {
        Path config = dir.resolve("kagami.properties");
        try {
            Files.createDirectories(dir);
            Files.write(config, config(dir, id, cluster));
            Properties added = new Properties();
            added.putAll(settings);
            try (OutputStream out = Files.newOutputStream(config, StandardOpenOption.APPEND)) {
                added.store(out, null);
            }
        } catch (IOException e) {
            throw new DemoFailed("Cannot write " + config + ": " + e.getMessage(), e);
        }
        List<String> command =
                List.of(home.resolve("bin").resolve("kagami").toString(), "server", "--config", config.toString());
        return new KagamiChild(id, ChildJvm.start("Kagami", command, dir.resolve("kagami.log")), cluster.get(id - 1));
    }

    private static List<String> config(Path dir, int id, List<Ports> cluster) {
        Ports own = cluster.get(id - 1);
        String listeners = "listeners=PLAINTEXT://127.0.0.1:" + own.broker();
        List<String> lines = new ArrayList<>(List.of(
                "# The demo's destination broker",
                "node.id=" + id,
                cluster.size() == 1 ? listeners : listeners + ",CONTROLLER://127.0.0.1:" + own.controller(),
                "metrics.listener=http://127.0.0.1:" + own.metrics(),
                "log.dirs=" + dir.resolve("data"),
                "auto.create.topics.enable=false",
                "mirror.metadata.refresh.interval.ms=5000"));
        if (cluster.size() > 1) {
            String voters = IntStream.range(0, cluster.size())
                    .mapToObj(i -> (i + 1) + "@127.0.0.1:" + cluster.get(i).controller())
                    .collect(Collectors.joining(","));
            lines.add("controller.listener.names=CONTROLLER");
            lines.add("controller.quorum.voters=" + voters);
        }
        return lines;
    }

    int id() {
        return id;
    }

    /** The number of brokers that it knows; 0 while it does not respond. */
    int brokers() {
        return RawProbe.brokers(ports.broker()).orElse(0);
    }

    String bootstrap() {
        return "127.0.0.1:" + ports.broker();
    }

    String metrics() {
        return "http://127.0.0.1:" + ports.metrics() + "/metrics";
    }

    boolean alive() {
        return process.alive();
    }

    /** Call after the process has ended. */
    boolean portWasTaken() {
        return !IntStream.of(ports.broker(), ports.controller(), ports.metrics())
                .allMatch(FreePorts::isFree);
    }

    String logTail() {
        return "Last lines of " + process.log() + ":\n" + ChildJvm.tail(process.log(), 20);
    }

    /** Sends SIGKILL. */
    void kill() {
        process.kill();
    }

    @Override
    public void close() {
        process.close();
    }
}
