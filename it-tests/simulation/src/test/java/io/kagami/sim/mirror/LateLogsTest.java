package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.BrokerAccess;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.partition.Partition;
import io.kagami.log.LogStart;
import io.kagami.mirror.core.Phase;
import io.kagami.sim.fault.Health;
import io.kagami.sim.world.Node;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** After a crash, a node serves its other partitions while the log of t0-0 is still being read. */
class LateLogsTest extends PartitionScenarios {
    private static final long WATERMARK_CHECKPOINT_MS = 6_000;

    private List<Node> nodes() {
        return world.world.nodes();
    }

    private void mirrorAndKill() {
        Stops.mirrored(world);
        source = world.source.log("t0", 0);
        world.run(WATERMARK_CHECKPOINT_MS);
        nodes().forEach(Node::kill);
    }

    private void startWithSlowLog(List<Node> slow) {
        slow.forEach(node -> node.data().holdReads(path -> path.contains("/t0-0/")));
        nodes().forEach(Node::start);
        world.await("the nodes", () -> nodes().stream().allMatch(Node::ready));
    }

    private void finishLoading() {
        nodes().forEach(node -> node.data().repair());
    }

    private PartitionImage partition() {
        return world.topic("t0").partition(0);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void theOtherPartitionsAreMirroredMeanwhile(int count) {
        simulate(1, count, () -> {
            mirrorAndKill();
            startWithSlowLog(nodes());
            Stops.logs(world).forEach(log -> world.source.produce(log, 2));
            world.await(
                    "the new records",
                    15_000,
                    () -> world.topic("t0").partition(1).leader() > 0
                            && world.log("t0", 1).end() == world.source.log("t0", 1).end);
            Node node = world.world.node(1);
            LogStart.Progress progress = BrokerAccess.logProgress(node.broker()).orElseThrow();
            assertThat(progress.openLogs()).isEqualTo(progress.logs() - 1);

            finishLoading();
            world.awaitEqual();
            Health.awaitRecovery(world.world);
            assertThat(BrokerAccess.logProgress(node.broker())).isEmpty();
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aFailoverWaitsForTheLog(int count) {
        simulate(1, count, () -> {
            mirrorAndKill();
            world.source.stopAll();
            startWithSlowLog(nodes());
            var failover = world.operator.async(() -> world.operator.stop("all"));
            world.run(5_000);
            finishLoading();
            world.await("the failover", failover::isDone);
            ok(failover.join());
            Stops.assertStopped(world, "t0", "t1");
            assertThat(world.stoppedAt("t0", 0)).isEqualTo(source.end);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aFailoverThatTheCrashInterruptedFinishes(int count) {
        simulate(1, count, () -> {
            Stops.mirrored(world);
            world.run(WATERMARK_CHECKPOINT_MS);
            world.source.stopAll();
            nodes().forEach(node -> node.data().slow(100));
            var unused = world.operator.async(() -> world.operator.stop("all"));
            world.await("the stop", () -> world.state("t0", 0).phase() == Phase.STOPPING);
            nodes().forEach(Node::kill);
            startWithSlowLog(nodes());
            world.run(15_000);
            finishLoading();
            world.await("the release", () -> Stops.all(world, Phase.STOPPED) && world.writable("t0", 0));
            poll("the receipts", () -> world.operator.receipts().size() == 2);
            Stops.assertStopped(world, "t0", "t1");
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aNodeIsNotReadyWithoutTheOffsetsOfItsGroups(int count) {
        simulate(1, count, () -> {
            Stops.mirrored(world);
            world.applications.commit("local", "t0", 0, 1);
            world.run(WATERMARK_CHECKPOINT_MS);
            Node node = world.world.node(1);
            node.kill();
            node.data().holdReads(path -> path.contains("/__consumer_offsets-"));
            node.start();
            world.run(15_000);
            assertThat(node.ready()).isFalse();

            finishLoading();
            world.await("the node", node::ready);
            assertThat(world.committed("local", "t0", 0)).isEqualTo(1);
        });
    }

    /** After a power failure, any of the three logs can be the longest. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void anElectionWaitsForTheLog(int slow) {
        simulate(1, 3, () -> {
            mirrorAndKill();
            startWithSlowLog(List.of(world.world.node(slow)));
            world.run(5_000);
            assertThat(world.topic("t0").partition(1).leader()).isNotEqualTo(PartitionImage.NO_LEADER);
            assertThat(partition().leader()).isEqualTo(PartitionImage.NO_LEADER);

            finishLoading();
            Health.awaitRecovery(world.world);
            world.awaitEqual();
        });
    }

    @Test
    void aFollowerJoinsWhenItsLogIsOpen() {
        simulate(1, 3, () -> {
            mirror(3);
            world.run(WATERMARK_CHECKPOINT_MS);
            Node crashed = world.leader("t0", 0);
            crashed.kill();
            startWithSlowLog(List.of(crashed));
            produce(2);
            world.await("the new records", 15_000, () -> partition().leader() > 0 && copy().end() == source.end);
            assertThat(crashed.partitions().replica("t0", 0).orElseThrow().mode())
                    .isEqualTo(Partition.Mode.OFFLINE);
            assertThat(partition().offline()).containsExactly(crashed.id());

            finishLoading();
            Health.awaitRecovery(world.world);
            world.awaitEqual();
        });
    }
}
