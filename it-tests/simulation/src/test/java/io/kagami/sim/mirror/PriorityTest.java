package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The topics of {@code priority.topics} catch up first. */
class PriorityTest {
    private static void create(MirrorWorld world) {
        world.configs.putAll(Map.of("priority.topics", "t1", "throttle.rate", "5000"));
        List.of("t0", "t1", "t2").forEach(topic -> world.source.create(topic, 2));
        produce(world);
    }

    private static void produce(MirrorWorld world) {
        world.source.topics.values().forEach(topic -> topic.partitions.forEach(log -> world.source.produce(log, 60)));
    }

    /** The sum of the end offsets on the destination. */
    private static long copied(MirrorWorld world, String... topics) {
        return Stream.of(topics)
                .flatMap(topic -> Stream.of(world.log(topic, 0), world.log(topic, 1)))
                .filter(Objects::nonNull)
                .mapToLong(ReplicaLog::end)
                .sum();
    }

    private static boolean caughtUp(MirrorWorld world) {
        return copied(world, "t1") == world.source.log("t1", 0).end + world.source.log("t1", 1).end;
    }

    private static void assertOthersWait(MirrorWorld world) {
        long before = copied(world, "t0", "t2");
        long startMs = world.nowMs();
        world.await("the priority topic", () -> {
            assertThat(caughtUp(world) || copied(world, "t0", "t2") == before)
                    .as("the other topics wait")
                    .isTrue();
            return caughtUp(world);
        });
        assertThat(world.nowMs() - startMs).isGreaterThan(1_000);
        world.awaitEqual();
    }

    @Test
    @Tag("full")
    void nothingElseIsCopiedUntilTheyHaveCaughtUpAlsoAfterAnOutage() {
        simulate(world -> {
            create(world);
            world.startMirror();
            assertOthersWait(world);
            world.source.stopAll();
            produce(world);
            world.run(20_000);
            world.source.startAll();
            world.run(8_000); // Each fetcher reconnects after its own backoff.
            assertOthersWait(world);
        });
    }

    @Test
    void anUnreachablePriorityTopicDoesNotHoldBackTheOthers() {
        simulate(world -> {
            create(world);
            world.source.topics.forEach(
                    (name, topic) -> topic.partitions.forEach(log -> log.leader = name.equals("t1") ? 3 : 1));
            world.source.nodes.get(3).stop();
            world.startMirror();
            world.awaitEqual("t1");
            assertThat(copied(world, "t1")).isZero();
            world.source.startAll();
            world.awaitEqual();
        });
    }

    @Test
    void thePriorityCanBeRemovedDuringACatchUp() {
        simulate(world -> {
            create(world);
            world.startMirror();
            world.run(2_000);
            assertThat(copied(world, "t0", "t2")).isZero();
            ok(world.operator.alter("priority.topics", null));
            world.await("the other topics", () -> copied(world, "t0", "t2") > 0);
            assertThat(caughtUp(world)).isFalse();
            ok(world.operator.alter("throttle.rate", null));
            world.run(10_000);
            world.assertEqual();
        });
    }
}
