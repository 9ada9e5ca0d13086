package io.kagami.broker.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.metadata.core.Registration;
import io.kagami.raft.Node;
import io.kagami.raft.Quorum;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.StoreFault;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three metadata logs on real files, connected in memory. */
@Timeout(120)
class VoterReplacementTest {
    private static final Map<Integer, String> VOTERS = Map.of(1, "node1", 2, "node2", 3, "node3");

    private final Map<String, Consumer<byte[]>> receivers = new ConcurrentHashMap<>();
    private final Map<Integer, RaftCluster> nodes = new ConcurrentHashMap<>();
    private final List<Throwable> fatal = new CopyOnWriteArrayList<>();
    private final ExecutorService starts = Executors.newCachedThreadPool();

    @TempDir
    Path root;

    private final class Link implements QuorumLink {
        private final String address;

        Link(int id) {
            address = VOTERS.get(id);
        }

        @Override
        public RaftConfig config(int nodeId, UUID directoryId) {
            return RaftConfig.founding(new Node(nodeId, directoryId, address), VOTERS);
        }

        @Override
        public void send(String target, byte[] message) {
            receivers.getOrDefault(target, dropped -> {}).accept(message);
        }

        @Override
        public void connect(String clusterId, Consumer<byte[]> receiver) {
            receivers.put(address, receiver);
        }

        @Override
        public void onWaiting(Quorum quorum) {}

        @Override
        public void onIdInUse(Registration holder, Registration self) {}
    }

    @AfterEach
    void stop() {
        starts.shutdownNow();
        nodes.values().forEach(RaftCluster::close);
    }

    private RaftCluster start(int id, String directory) {
        RaftCluster node =
                RaftCluster.start(root.resolve(directory), id, null, InstantSource.system(), fatal::add, new Link(id));
        nodes.put(id, node);
        return node;
    }

    private static void register(RaftCluster node) {
        node.register(
                new Registration(
                        node.nodeId(), node.directoryId(), true, Map.of(), null, 1, false, Registration.VERSION),
                -1,
                0);
    }

    private static void await(BooleanSupplier condition) {
        Awaitility.await().atMost(Duration.ofSeconds(60)).until(condition::getAsBoolean);
    }

    private QuorumHealth health() {
        return QuorumHealth.of(nodes.get(1));
    }

    private void startAll() {
        VOTERS.keySet().stream()
                .map(id -> CompletableFuture.runAsync(() -> register(start(id, "m" + id)), starts))
                .toList()
                .forEach(CompletableFuture::join);
        await(() -> health().failuresTolerated() == 1);
    }

    @Test
    void aNodeWithADamagedLogSetsItAsideAndVotesAgain() throws IOException {
        startAll();
        nodes.get(3).close();
        Path log = root.resolve("m3/log-00000000000000000001.raft");
        byte[] bytes = Files.readAllBytes(log);
        bytes[40] ^= 1;
        Files.write(log, bytes);

        RaftCluster repaired = start(3, "m3");
        register(repaired);

        await(() -> repaired.quorum().voter() && health().failuresTolerated() == 1);
        assertThat(repaired.image().clusterId()).isEqualTo(nodes.get(1).image().clusterId());
        assertThat(root.resolve("m3")).isDirectoryContaining("glob:**/log-*.damaged");
        assertThat(fatal).isEmpty();
    }

    @Test
    @Tag("full")
    void aRolledBackNodeStartsUnderANewDirectoryIdAndVotesOnceItHasRegistered() throws IOException {
        startAll();
        Uuid lost = nodes.get(3).directoryId();
        nodes.get(3).close();
        Files.createDirectory(root.resolve("copy"));
        try (Stream<Path> files = Files.list(root.resolve("m3"))) {
            for (Path file : files.toList()) {
                Files.copy(file, root.resolve("copy").resolve(file.getFileName()));
            }
        }
        // A start commits an entry, which the copy lacks.
        start(3, "m3").close();
        assertThatThrownBy(() -> start(2, "copy")).isInstanceOf(StoreFault.class);

        RaftCluster restored = start(3, "copy");

        assertThat(restored.directoryId()).isNotEqualTo(lost);
        await(() -> health().unavailable() == 1);
        assertThat(restored.quorum().voter()).isFalse();
        assertThat(health().failuresTolerated()).isZero();
        assertThat(health().troubles()).hasSize(1);
        assertThat(health().failoverRisks()).hasSize(1);

        register(restored);

        await(() -> restored.quorum().voter() && health().failuresTolerated() == 1 && health().unavailable() == 0);
        assertThat(health().failoverRisks()).isEmpty();
        assertThat(fatal).isEmpty();
    }
}
