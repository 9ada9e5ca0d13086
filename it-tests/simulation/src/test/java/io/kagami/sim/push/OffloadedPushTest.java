package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.BrokerAccess;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.SavedRanges;
import io.kagami.sim.Seeds;
import io.kagami.sim.bucket.SimBucket;
import io.kagami.sim.runtime.Threshold;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The push and the handover of records that only the bucket has. */
class OffloadedPushTest {
    private SimBucket bucket;

    private void simulate(int nodes, boolean onceMirrored, Consumer<PushWorld> scenario) {
        Map<String, String> settings = new TreeMap<>(SimBucket.settings(1_000, 5_000));
        settings.putAll(Map.of(
                "log.local.retention.ms",
                "1000",
                "log.roll.ms",
                "1000",
                "log.retention.check.interval.ms",
                "1000",
                "remote.log.storage.system.enable",
                "true"));
        Seeds.forEach(
                1,
                seed -> World.run(seed, simulated -> {
                    simulated.scheduler().hooks().lower(Threshold.OBJECT_BYTES_MAX, 2_048);
                    simulated.scheduler().hooks().lower(Threshold.DOWNLOAD_BYTES_MAX, 1);
                    bucket = new SimBucket(simulated);
                    PushWorld world = new PushWorld(simulated, nodes, settings);
                    if (onceMirrored) {
                        world.mirrorTopic();
                        world.drain();
                    } else {
                        world.createLocalTopic(3);
                    }
                    world.mirror.setTopicConfig(TOPIC, "remote.storage.enable", "true");
                    world.writer.write(30);
                    world.mirror.run(2_000);
                    long end = world.mirror.log(TOPIC, 0).end();
                    world.writer.produce(0);
                    world.mirror.await(
                            "the eviction",
                            () -> simulated.nodes().stream()
                                    .allMatch(node -> node.partitions()
                                                    .replica(TOPIC, 0)
                                                    .orElseThrow()
                                                    .view()
                                                    .localStartOffset()
                                            >= end));
                    ok(world.operator.push(TOPIC));
                    assertThat(world.awaitPushed()).isEmpty();
                    scenario.accept(world);
                }));
    }

    private boolean isPinned() {
        return bucket.keys().stream().anyMatch(key -> key.contains("pins/"));
    }

    /** The target serves nothing of what was pushed, and the points that had it expire. */
    private EarlyOutage handOverAndLoseTheTarget(PushWorld world) {
        EarlyOutage outage = new EarlyOutage(world);
        Push push = world.mirror.topic(TOPIC).push();
        outage.handOver(log -> Math.max(
                log.start,
                push.partitions()
                        .get(world.source.logs(TOPIC).indexOf(log))
                        .origin()
                        .startOffset()));
        world.mirror.run(30_000);
        assertThat(isPinned()).isTrue();
        outage.strike(EarlyOutage.Kind.TARGET_DOWN);
        return outage;
    }

    @Test
    @Tag("full")
    void theCopyBackReleasesThePins() {
        simulate(3, true, world -> {
            world.commitOffsets();
            world.handOver();
            new EarlyOutage(world).awaitNothingRetained();
            assertThat(isPinned()).isFalse();
        });
    }

    @ParameterizedTest
    @CsvSource({"1, false", "3, true"})
    @Tag("full")
    void aFailoverRestoresThePinnedRecordsAfterARestart(int nodes, boolean onceMirrored) {
        simulate(nodes, onceMirrored, world -> {
            EarlyOutage outage = handOverAndLoseTheTarget(world);
            world.mirror.crash(true);
            outage.failOver();
            assertThat(isPinned()).isFalse();
        });
    }

    @Test
    void aFailoverWithoutTheBucketKeepsTheRecordsAndTheirPins() {
        simulate(1, true, world -> {
            EarlyOutage outage = handOverAndLoseTheTarget(world);
            long copiedBack = world.mirror.log(TOPIC, 0).end();
            bucket.faults = call -> SimBucket.Result.OUTAGE;
            world.insist(() -> world.operator.stop(TOPIC, Permit.FORCE));
            bucket.faults = call -> SimBucket.Result.SUCCESS;
            outage.awaitNothingRetained();
            List<KeptRange> ranges = world.simulated.kept().ranges();
            assertThat(ranges)
                    .filteredOn(range -> range.origin().partition() == 0)
                    .singleElement()
                    .satisfies(range -> assertThat(range.fromOffset()).isLessThanOrEqualTo(copiedBack))
                    .satisfies(range -> assertThat(range.toOffset()).isEqualTo(world.log(0).end));
            assertThat(isPinned()).isTrue();

            Node node = world.simulated.nodes().get(0);
            SavedRanges saved = BrokerAccess.savedRanges(node.broker());
            node.process().call(() -> {
                for (KeptRange range : ranges) {
                    assertThat(saved.read(range.id(), 0)
                                    .toCompletableFuture()
                                    .join()
                                    .hasRemaining())
                            .isTrue();
                    saved.end(range.id()).toCompletableFuture().join();
                }
                return null;
            });
            assertThat(isPinned()).isFalse();
        });
    }
}
