package io.kagami.cli.demo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The demo's destination: one Kagami node, or a cluster in which every node is a broker and a voter and has a replica of every partition. */
final class KagamiNodes implements AutoCloseable {
    private static final int START_ATTEMPTS = 5;
    private static final int READY_ROUNDS_PER_NODE = 300;
    private static final int KEY_BYTES = 32;

    private final int count;
    /** The nodes that the demo has not killed. */
    private final List<KagamiChild> running;

    private KagamiNodes(List<KagamiChild> nodes) {
        this.count = nodes.size();
        this.running = new CopyOnWriteArrayList<>(nodes);
    }

    /**
     * Starts the nodes on free ports and waits until each of them knows all brokers.
     *
     * @param settings added to the configuration of each node
     */
    static KagamiNodes start(Path home, Path dir, int count, Map<String, String> settings) {
        return start(home, dir, count, settings, KagamiChild::portWasTaken);
    }

    static KagamiNodes start(
            Path home, Path dir, int count, Map<String, String> settings, Predicate<KagamiChild> portTaken) {
        Map<String, String> shared = new HashMap<>(settings);
        if (count > 1) {
            shared.put("mirror.secrets.key.file", createKeyFile(dir).toString());
        }
        Random random = new Random();
        for (int attempt = 1; ; attempt++) {
            // A node keeps its list of voters, so another attempt with other ports needs new directories.
            Path attemptDir = count > 1 && attempt > 1 ? dir.resolve("attempt-" + attempt) : dir;
            KagamiNodes nodes = new KagamiNodes(spawn(home, attemptDir, count, shared, random));
            try {
                nodes.awaitReady();
                return nodes;
            } catch (DemoFailed e) {
                nodes.close();
                if (attempt == START_ATTEMPTS || nodes.running.stream().noneMatch(portTaken)) {
                    throw e;
                }
            }
        }
    }

    /** The nodes of a cluster must share the key that encrypts the source's credentials. */
    private static Path createKeyFile(Path dir) {
        Path file = dir.resolve("mirror-secrets.key");
        byte[] key = new byte[KEY_BYTES];
        new SecureRandom().nextBytes(key);
        try {
            Files.createDirectories(dir);
            Files.createFile(file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
            return Files.writeString(file, Base64.getEncoder().encodeToString(key) + "\n");
        } catch (IOException e) {
            throw new DemoFailed("Cannot write " + file + ": " + e.getMessage(), e);
        }
    }

    private static List<KagamiChild> spawn(
            Path home, Path dir, int count, Map<String, String> settings, Random random) {
        List<Integer> free = FreePorts.find(3 * count, random);
        List<KagamiChild.Ports> ports = IntStream.range(0, count)
                .mapToObj(i -> new KagamiChild.Ports(free.get(3 * i), free.get(3 * i + 1), free.get(3 * i + 2)))
                .toList();
        List<KagamiChild> nodes = new ArrayList<>();
        for (int id = 1; id <= count; id++) {
            nodes.add(KagamiChild.spawn(home, count == 1 ? dir : dir.resolve("node" + id), id, ports, settings));
        }
        return nodes;
    }

    private void awaitReady() {
        for (int round = 0; ; round++) {
            List<KagamiChild> starting =
                    running.stream().filter(node -> node.brokers() < count).toList();
            for (KagamiChild node : running) {
                if (!node.alive()) {
                    throw new DemoFailed("Kagami exited during startup. " + node.logTail());
                }
            }
            if (starting.isEmpty()) {
                return;
            }
            if (round == READY_ROUNDS_PER_NODE * count) {
                throw new DemoFailed(
                        "Kagami was not ready in time. " + starting.get(0).logTail());
            }
            SourceWriter.pause();
        }
    }

    /** The addresses of the running nodes. */
    String bootstrap() {
        return running.stream().map(KagamiChild::bootstrap).collect(Collectors.joining(","));
    }

    String metrics() {
        return running.get(0).metrics();
    }

    String logTails() {
        return running.stream().map(KagamiChild::logTail).collect(Collectors.joining("\n"));
    }

    /** False when a node has exited by itself. */
    boolean alive() {
        return running.stream().allMatch(KagamiChild::alive);
    }

    void kill(int id) {
        for (KagamiChild node : List.copyOf(running)) {
            if (node.id() == id) {
                running.remove(node);
                node.kill();
            }
        }
    }

    /** The nodes of a cluster are killed: without a quorum, the last ones would wait for a controlled shutdown. */
    @Override
    public void close() {
        running.forEach(count == 1 ? KagamiChild::close : KagamiChild::kill);
    }
}
