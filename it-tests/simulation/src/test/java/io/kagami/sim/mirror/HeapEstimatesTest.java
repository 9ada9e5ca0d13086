package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.BrokerAccess;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.Transactions;
import io.kagami.sim.world.LiveHeap;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a node counts towards the limits of its heap plan is what its objects take, and it refuses what does not fit. */
class HeapEstimatesTest {
    private static final double ERROR_MAX = 1.25;

    private MirrorWorld world;

    private record Size(long live, long counted) {
        static Size of(Node node) {
            return new Size(LiveHeap.of(node).bytes(owner -> true), BrokerAccess.coordinatorBytes(node.broker()));
        }

        static Size ofPartitions(Node node) {
            return new Size(
                    of(node).live(),
                    node.cluster().image().topicIndex().heapOn(node.id()).bytes());
        }

        Size minus(Size earlier) {
            return new Size(live - earlier.live, counted - earlier.counted);
        }
    }

    private void commit(String group, int topics, int partitions, long offset, String metadata) {
        for (int topic = 0; topic < topics; topic++) {
            for (int partition = 0; partition < partitions; partition++) {
                world.source.groups.commit(
                        group, new PartitionName("t" + topic, partition), GroupPosition.consumer(offset, -1, metadata));
            }
        }
    }

    private void mirror(int topics, int partitions) {
        world.source.holes = 0;
        new Target(world.source);
        new Transactions(world.source).register("job", 7_000, 0, 2).initialize();
        for (int topic = 0; topic < topics; topic++) {
            world.source.create("t" + topic, partitions).partitions.forEach(log -> log.appendBatch(3, 8));
        }
        commit("first", topics, partitions, 1, "");
        world.configs.put("fetch.max.bytes", "1000000");
        world.configs.put("fetch.response.max.bytes", "1000000");
        world.startMirror();
        world.await("the first sync", () -> world.committed("first", "t0", 0) == 1);
        world.run(15_000);
    }

    @ParameterizedTest
    @CsvSource({
        "1, 50, g%d, 0, 150",
        "50, 1, g%d, 0, 200",
        "50, 1, payments-reconciliation-%d, 0, 200",
        "50, 1, %d-payments-reconciliation, 0, 300",
        "5, 10, g%d, 100, 1200"
    })
    @Tag("full")
    void syncedOffsetsWithACutTakeWhatIsCounted(int topics, int partitions, String name, int metadata, int bytesMax) {
        int groups = 100;
        MirrorWorld.simulate(1, 1, Map.of(), started -> {
            world = started;
            world.configs.put("failover.mode", "consistent");
            mirror(topics, partitions);
            Size before = Size.of(world.coordinator());
            for (long offset : new long[] {1, 2}) {
                IntStream.range(0, groups)
                        .forEach(group ->
                                commit(name.formatted(group), topics, partitions, offset, "m".repeat(metadata)));
                world.await("the sync", () -> world.committed(name.formatted(groups - 1), "t0", 0) == offset);
                world.run(15_000);
            }
            Size added = Size.of(world.coordinator()).minus(before);
            System.out.printf("%s for %d offsets of %s%n", added, groups * topics * partitions, name);

            assertThat((double) added.live() / added.counted()).isBetween(1 / ERROR_MAX, ERROR_MAX);
            assertThat(added.live() / groups / topics / partitions).isLessThan(bytesMax);
        });
    }

    /** With one replica, each node leads all that it has. */
    @Test
    @Tag("full")
    void mirroredTopicsTakeWhatIsCountedOnTheirCoordinatorAndLessElsewhere() {
        MirrorWorld.simulate(1, 3, Map.of("default.replication.factor", "1"), started -> {
            world = started;
            world.configs.put("failover.mode", "consistent");
            mirror(3, 1);
            Map<Node, Size> before =
                    world.world.nodes().stream().collect(Collectors.toMap(node -> node, Size::ofPartitions));
            IntStream.range(0, 150)
                    .forEach(topic -> world.source.produce(
                            world.source
                                    .create("t-payments-" + topic, 1)
                                    .partitions
                                    .getFirst(),
                            1));
            world.awaitEqual();
            world.run(15_000);

            before.forEach((node, earlier) -> {
                Size added = Size.ofPartitions(node).minus(earlier);
                System.out.printf("%s on %s%n", added, node);
                assertThat((double) added.live() / added.counted())
                        .isBetween(node.equals(world.coordinator()) ? 1 / ERROR_MAX : 0.5, 1.0);
            });
        });
    }

    @Test
    void aGroupWhoseLongIdDoesNotFitKeepsNoOtherFromBeingSynced() {
        long limit = 1_000_000;
        MirrorWorld.simulate(1, 1, Map.of("coordinator.state.max.bytes", Long.toString(limit)), started -> {
            world = started;
            mirror(20, 1);
            commit("x".repeat(30_000), 20, 1, 1, "");
            commit("ordinary", 20, 1, 1, "");
            world.run(30_000);

            assertThat(world.committed("ordinary", "t19", 0)).isOne();
            assertThat(BrokerAccess.coordinatorBytes(world.coordinator().broker()))
                    .isLessThan(limit);
            assertThat(world.operator.check("all").findings())
                    .anyMatch(finding -> finding.notice().is(StatusCode.GROUPS_REFUSED));
        });
    }

    @Test
    void theCoordinatorOfAMirrorRefusesOffsetsForWhichOnlyOtherNodesHaveRoom() {
        long limit = 100_000;
        Map<String, String> settings = Map.of(
                "coordinator.state.max.bytes", Long.toString(limit),
                "offsets.topic.num.partitions", "1",
                "mirror.state.topic.num.partitions", "1");
        MirrorWorld.simulate(1, 3, settings, started -> {
            world = started;
            world.configs.put("failover.mode", "covered");
            mirror(1, 10);
            Node groups = world.world.node(world.coordinator().id() % 3 + 1);
            TopicPartition offsets = new TopicPartition("__consumer_offsets", 0);
            world.applications.admin.reassign(offsets, List.of(groups.id()));
            world.await(
                    "the new leader",
                    () -> world.topic(offsets.topic()).partition(0).leader() == groups.id());
            for (int group = 0;
                    BrokerAccess.coordinatorBytes(world.coordinator().broker()) < limit * 3 / 4;
                    group++) {
                assertThat(group).isLessThan(20);
                commit("x".repeat(2_000) + group, 1, 10, 1, "");
                world.run(2_500);
            }

            commit("late", 1, 10, 1, "");
            commit("first", 1, 10, 2, "");
            world.await("a stored offset to move", () -> world.committed("first", "t0", 0) == 2);
            world.run(5_000);

            assertThat(BrokerAccess.coordinatorBytes(groups.broker())).isLessThan(limit * 7 / 10);
            assertThat(world.committed("late", "t0", 0)).isEqualTo(-1);
            assertThat(world.operator.check("all").findings())
                    .anyMatch(finding -> finding.notice().is(StatusCode.GROUPS_REFUSED))
                    .anyMatch(finding -> finding.kind().equals("CAPACITY"));
        });
    }
}
