package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.log.PartitionLog;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.disk.DiskCall;
import io.kagami.sim.disk.PageCache;
import io.kagami.sim.runtime.Probe;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.NodeFiles;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Lag checkpoints that are replicated without a flush. */
class ProvisionalLagTest {
    private static final TopicPartition SHARD = new TopicPartition(OwnTopics.MIRROR_STATE, 0);

    private static void simulate(int seeds, int minIsr, Consumer<MirrorWorld> scenario) {
        Map<String, String> settings =
                Map.of("mirror.state.topic.num.partitions", "1", "min.insync.replicas", Integer.toString(minIsr));
        MirrorWorld.simulate(seeds, 3, settings, world -> {
            world.source.holes = 0;
            world.source.create("t1", 1);
            world.startMirror();
            world.awaitEqual();
            produce(world, 16, 20);
            scenario.accept(world);
        });
    }

    private static SourceLog produce(MirrorWorld world, int seconds, int offsetsPerSecond) {
        SourceLog log = world.source.log("t1", 0);
        long start = log.end;
        for (long second = 1; second <= seconds; second++) {
            while (log.end < start + second * offsetsPerSecond) {
                world.source.produce(log);
            }
            world.run(1_000);
        }
        return log;
    }

    private static boolean hasUnflushedRows(Node node) {
        return NodeFiles.of(node, SHARD, ".log").stream()
                .anyMatch(file -> PageCache.unflushed(file).hasRemaining());
    }

    /** Returns the source's end offset, which only provisional checkpoints have. */
    private static long fallBehind(MirrorWorld world) {
        produce(world, 18, 5);
        ok(world.operator.alter("throttle.rate", "1"));
        long end = produce(world, 1, 60).end;
        world.run(12_000);
        assertThat(world.operator.status("t1", 0).sourceOffset()).isEqualTo(end);
        assertThat(world.world.nodes()).allMatch(ProvisionalLagTest::hasUnflushedRows);
        return end;
    }

    @Test
    @Tag("full")
    void steadyMirroringNeedsNoFsyncUntilAMinuteHasPassedOrTheSourceIsLost() {
        simulate(1, 2, world -> {
            List<DiskCall> calls = new ArrayList<>();
            world.world.nodes().forEach(node -> node.machine()
                    .drives()
                    .forEach(drive -> drive.fail(call -> {
                        calls.add(call);
                        return false;
                    })));
            produce(world, 30, 20);
            assertThat(calls.stream().distinct()).contains(DiskCall.WRITE).doesNotContain(DiskCall.FORCE);
            assertThat(world.world.nodes()).allMatch(ProvisionalLagTest::hasUnflushedRows);
            awaitFlush(world, 40_000);

            produce(world, 8, 20);
            assertThat(world.world.nodes()).allMatch(ProvisionalLagTest::hasUnflushedRows);
            world.source.stopAll();
            awaitFlush(world, 15_000);
        });
    }

    private static void awaitFlush(MirrorWorld world, long timeoutMs) {
        world.await("the flush", timeoutMs, () -> world.world.nodes().stream()
                .noneMatch(ProvisionalLagTest::hasUnflushedRows));
    }

    @Test
    @Tag("full")
    void anotherRowIsFlushedOnAllReplicas() {
        simulate(1, 2, world -> {
            fallBehind(world);
            ok(world.operator.pause("t1"));
            awaitFlush(world, 500);
        });
    }

    @Test
    void aMinimumIsrOfOneFlushesEveryCheckpoint() {
        simulate(1, 1, world -> {
            produce(world, 12, 20);
            awaitFlush(world, 500);
        });
    }

    @Test
    @Tag("full")
    void theFiguresSurviveTheCoordinatorsPowerFailure() {
        simulate(1, 2, world -> {
            long end = fallBehind(world);
            Node coordinator = world.leader(SHARD.topic(), 0);
            world.source.stopAll();
            world.world.nodes().forEach(node -> world.kill(node, node.id() == coordinator.id()));
            world.restartAll();
            world.run(10_000);
            ok(world.operator.stop("t1"));

            assertThat(Stops.receipt(world, "t1").partitions().get(0).sourceEndOffset())
                    .isEqualTo(end);
        });
    }

    @Test
    @Tag("full")
    void aPowerFailureOfAllNodesCausesNoAlarmAndNoSmallerGap() {
        simulate(6, 2, world -> {
            long end = fallBehind(world);
            List<String> emptied = new ArrayList<>();
            world.world
                    .scheduler()
                    .hooks()
                    .watch(
                            Probe.LOG_RESTART,
                            (log, none) ->
                                    emptied.add(((PartitionLog) log).name().topic()));
            for (Node node : world.world.nodes()) {
                var replica = node.partitions().replicas().stream()
                        .filter(each -> each.topic().equals(SHARD.topic()))
                        .findAny()
                        .orElseThrow();
                long provisionalOffset = PageCache.unflushed(
                                NodeFiles.of(node, SHARD, ".log").get(0))
                        .getLong(0);
                assertThat(replica.durableWatermarks(replica.view()).high()).isEqualTo(provisionalOffset);
            }
            world.source.stopAll();
            world.crash(true);
            world.run(10_000);
            assertThat(world.operator.stopWithGap("t1", 5L, Permit.DRY_RUN).notices())
                    .anyMatch(warning -> warning.is(StatusCode.OFFSET_GAP_WIDENED));
            ok(world.operator.stopWithGap("t1", 5L, Permit.FORCE));

            assertThat(world.log("t1", 0).end()).isGreaterThanOrEqualTo(end + 5);
            assertThat(emptied).doesNotContain(SHARD.topic());
            assertThat(world.auditor.image().incidents().all().stream()
                            .flatMap(incident -> incident.partitions().stream()))
                    .noneMatch(partition -> partition.topic().equals(SHARD.topic()));
            assertThat(world.world.nodes().stream()
                            .flatMap(node -> NodeFiles.below(node, Node.DATA + "/salvage/" + SHARD).stream()))
                    .noneMatch(file -> file.toString().contains("-recovery"));
        });
    }
}
