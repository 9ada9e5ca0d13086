package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.Transactions;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Faults that must not hold up the cut, or a failover to it, for ever. */
class CutStallsTest {
    private static final int PARTITIONS = 3;

    private static void mirror(MirrorWorld world) {
        new Target(world.source);
        world.source.create("idle", 1);
        world.source.create("paid", PARTITIONS);
        new Transactions(world.source).register("bank", 7_000, 0, 2).initialize();
        world.configs.put("topics.include", "idle,paid");
        world.configs.put("failover.consistent", "true");
        world.startMirror();
        world.run(10_000);
    }

    private static long writable(MirrorWorld world) {
        return IntStream.range(0, PARTITIONS)
                .filter(partition -> world.writable("paid", partition))
                .count();
    }

    @Test
    void aForcedFailoverEndsTheWaitForAnOfflinePartition() {
        simulate(1, 3, Map.of("default.replication.factor", "1"), world -> {
            mirror(world);
            world.world.nodes().forEach(node -> node.data().slow(100));
            world.operator.async(() -> world.operator.stop("all", Permit.CONSISTENT));
            world.await("the stop", () -> world.topic("paid").role().isStopping());
            world.kill(world.leader("paid", 0), false);
            world.world.nodes().forEach(node -> node.data().slow(0));
            world.run(30_000);
            assertThat(writable(world)).isZero();

            world.operator.async(() -> world.operator.stop("all", Permit.FORCE));
            world.await("the other partitions", () -> writable(world) == PARTITIONS - 1);

            world.restartAll();
            world.await("the last partition", () -> writable(world) == PARTITIONS);
            world.run(10_000);
            assertThat(world.operator.receipts())
                    .hasSize(2)
                    .allMatch(receipt -> receipt.cut() == null && receipt.cutMissed());
        });
    }

    @Test
    void aTopicThatSeemedGoneReturnsToTheCut() {
        simulate(world -> {
            mirror(world);
            world.source.hidden.put("idle", Errors.UNKNOWN_TOPIC_OR_PARTITION);
            ok(world.operator.alter("groups.exclude", "none"));
            world.run(1_500);
            world.source.hidden.clear();
            world.run(45_000);

            ok(world.operator.stop("all", Permit.CONSISTENT));
            assertThat(world.operator.receipts()).hasSize(2).allMatch(receipt -> receipt.cut() != null);
        });
    }
}
