package io.kagami.mirror.move;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.protocol.JsonText;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Route;
import io.kagami.protocol.move.Selection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MoveDirectoryTest {
    private static final Route.Cluster OLD = new Route.Cluster("old-id", "old:9092", Path.of("/etc/old.properties"));
    private static final Route.Cluster NEW = new Route.Cluster("new-id", "new:9092", null);

    @TempDir
    Path dir;

    private static StoredMove state() {
        StoredMove state = new StoredMove();
        state.define(new Route(OLD, NEW), new Selection(List.of("all"), List.of("tmp.*")), true);
        state.topics()
                .put(
                        "orders",
                        new StoredMove.Topic(
                                StoredMove.Stage.COPYING,
                                12.5,
                                true,
                                3,
                                Map.of("RETENTION_GAP", "why"),
                                new StoredMove.Written(new Uuid(1, 1), new Uuid(2, 2), List.of(7L, 0L)),
                                true,
                                new StoredMove.Common(List.of(7L, 0L), 9)));
        state.throttle(5_000);
        state.opposite().resume("orders");
        state.resumed().put("orders", new StoredMove.Resumption(List.of(1L), new StoredMove.Retention(5, -1)));
        state.starts().put("orders", List.of(3L, 0L));
        state.groups()
                .put(
                        "a, \"b\"",
                        StoredMove.Group.NEW
                                .joining(List.of("orders-1"))
                                .leaving(
                                        Map.of(new TopicPartition("orders-1", 2), 5L),
                                        Map.of(new TopicPartition("orders-1", 2), 3L)));
        state.pendingAcls().add(Acl.allowAll(AclResource.TOPIC));
        return state;
    }

    @Test
    void anAcceptedMoveIsKeptForItsOwner() throws IOException {
        try (MoveDirectory directory = MoveDirectory.lock(dir)) {
            directory.write(state());
        }

        assertThat(MoveJson.of(MoveDirectory.read(dir))).isEqualTo(MoveJson.of(state()));
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(dir.resolve("buffer"))))
                .isEqualTo("rwx------");
    }

    @Test
    void aPlanThatWasNotAcceptedLeavesNoNode() throws IOException {
        try (MoveDirectory directory = MoveDirectory.lock(dir)) {
            Files.createFile(directory.node().resolve("metadata"));
        }

        assertThat(dir.resolve("buffer")).doesNotExist();
        assertThat(MoveDirectory.read(dir).route()).isNull();
    }

    @Test
    void aSecondCommandIsRefused() {
        try (MoveDirectory first = MoveDirectory.lock(dir)) {
            assertThatThrownBy(() -> MoveDirectory.lock(dir)).isInstanceOf(Refused.class);
            assertThat(first.node()).exists();
        }
    }

    @Test
    void theFilesOfOthersAreLeftAlone() throws IOException {
        Path foreign =
                Files.createFile(Files.createDirectory(dir.resolve("buffer")).resolve("theirs"));

        assertThatThrownBy(() -> MoveDirectory.lock(dir)).isInstanceOf(Refused.class);
        assertThat(foreign).exists();
    }

    @Test
    void aDamagedStateIsNoNewMove() throws IOException {
        Files.writeString(dir.resolve("move.json"), "{\"version\": 1}");

        assertThatThrownBy(() -> MoveDirectory.read(dir)).isInstanceOf(Refused.class);
    }

    @Test
    void theStateOfALaterReleaseIsRefused() throws IOException {
        String json = JsonText.write(MoveJson.of(state()));
        Files.writeString(dir.resolve("move.json"), json.replace("\"version\":2", "\"version\":3"));

        assertThatThrownBy(() -> MoveDirectory.read(dir)).isInstanceOf(Refused.class);
    }

    @Test
    void onlyTheSameTwoClustersContinueAMove() {
        Route.Cluster renamed = new Route.Cluster("old-id", "alias:9092", null);

        assertThat(Acceptance.checkClusters(new Route(renamed, NEW), state().route()))
                .isEmpty();
        assertThat(Acceptance.checkClusters(new Route(NEW, OLD), state().route())
                        .map(Finding::code))
                .contains("OTHER_CLUSTER");
    }

    @Test
    void clustersWithOneIdAreToldApartByTheirAddressesAndTopics() {
        Route.Cluster twin = new Route.Cluster(OLD.id(), "twin:9092", null);
        Route stored = new Route(OLD, twin);
        assertThat(Acceptance.checkClusters(stored, stored)).isEmpty();
        assertThat(Acceptance.checkClusters(new Route(twin, OLD), stored).map(Finding::code))
                .contains("OTHER_CLUSTER");

        assertThat(Side.isSameCluster(cluster("id", "a", 1), cluster("id", "b", 2)))
                .isFalse();
        assertThat(Side.isSameCluster(cluster("id", "a", 1), cluster("id", "b", 1)))
                .isTrue();
        assertThat(Side.isSameCluster(cluster("id", "a", 0), cluster("id", "a", 0)))
                .isTrue();
        assertThat(Side.isSameCluster(cluster("id", "a", 0), cluster("id", "b", 0)))
                .isFalse();
        assertThat(Side.isSameCluster(cluster("id", "a", 1), cluster("other", "a", 1)))
                .isFalse();
    }

    private static ClusterMetadata cluster(String id, String host, long topicId) {
        return new ClusterMetadata(
                id,
                1,
                Map.of(1, new Node(1, host, 9092)),
                Map.of("t", new ClusterMetadata.Topic("t", new Uuid(0, topicId), false, (short) 0, List.of())),
                true);
    }
}
