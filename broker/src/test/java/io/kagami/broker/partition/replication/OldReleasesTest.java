package io.kagami.broker.partition.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.config.BrokerConfigReader;
import io.kagami.broker.config.ClusterConfig;
import io.kagami.broker.metadata.Placement;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.raft.StoreFault;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Node 1 has this release, and node 2 the previous one or the one before that. */
class OldReleasesTest {
    @TempDir
    Path directory;

    private RaftCluster besideRunningNode(int id, int releasesBack) {
        RaftCluster cluster = RaftCluster.start(directory, 1, null, InstantSource.system(), failure -> {
            throw new AssertionError(failure);
        });
        activate(cluster, TestCluster.olderNode(id, releasesBack));
        return cluster;
    }

    private static ClusterImage await(CompletionStage<ClusterImage> change) {
        return change.toCompletableFuture().join();
    }

    private static void activate(RaftCluster cluster, Registration node) {
        long epoch = await(cluster.propose(new ReplicationChange.BrokerRegistered(node, -1)))
                .brokers()
                .epoch(node.id());
        await(cluster.propose(new ReplicationChange.BrokerUnfenced(node.id(), epoch)));
    }

    @ParameterizedTest
    @CsvSource({"2, 1, true", "2, 2, false", "1, 2, true"})
    void aRefusedNodeLeavesNeitherARegistrationNorASnapshot(int runningId, int releasesBack, boolean joins)
            throws IOException {
        Registration self = TestCluster.olderNode(1, 0);
        try (RaftCluster cluster = besideRunningNode(runningId, releasesBack)) {
            if (joins) {
                assertThat(cluster.register(self, -1, 0))
                        .isEqualTo(cluster.image().brokers().epoch(1));
            } else {
                assertThatThrownBy(() -> cluster.register(self, -1, 0)).isInstanceOf(StoreFault.class);
                assertThat(await(cluster.barrier()).brokers().node(1)).isEmpty();
            }
        }
        try (Stream<Path> files = Files.list(directory)) {
            assertThat(files.anyMatch(file -> file.getFileName().toString().startsWith("snapshot-")))
                    .isEqualTo(joins);
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 2", "2, 1"})
    void besideAnOldNodeTheControllerOnlyFences(int releasesBack, int replicas) {
        ClusterConfig config = BrokerConfigReader.parse(
                        List.of("log.dirs=" + directory, "offsets.topic.replication.factor=2"), "server.properties")
                .cluster();
        try (RaftCluster cluster = besideRunningNode(2, releasesBack)) {
            await(cluster.createTopic(Topic.GROUP_METADATA_TOPIC_NAME, 1, Map.of(), Placement.automatic(1)));
            activate(cluster, TestCluster.olderNode(1, 0));
            Controller controller = new Controller(cluster, config);

            controller.tick(cluster.quorum(), 1_000);
            assertThat(await(cluster.barrier())
                            .topics()
                            .get(Topic.GROUP_METADATA_TOPIC_NAME)
                            .partition(0)
                            .replicas())
                    .hasSize(replicas);

            for (long nowMs = 1_000; nowMs <= 2_000 + config.sessionTimeoutMs(); nowMs += 100) {
                controller.onHeartbeat(1, cluster.image().brokers().epoch(1), nowMs);
                controller.tick(cluster.quorum(), nowMs);
            }
            assertThat(await(cluster.barrier()).brokers().active())
                    .extracting(BrokerImage::id)
                    .containsExactly(1);
        }
    }
}
