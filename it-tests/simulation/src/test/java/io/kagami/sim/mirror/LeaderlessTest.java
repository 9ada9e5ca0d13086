package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.sim.world.Node;
import org.junit.jupiter.api.Test;

/** The metrics of mirror partitions whose only replica is down. */
class LeaderlessTest extends PartitionScenarios {
    private static void assertHealthy(Node node) {
        assertThat(node.mirrorGauge("lag.unknown.partitions")).isZero();
        assertThat(node.mirrorGauge("stalled.partitions", "reason", "no_leader"))
                .isZero();
        assertThat(node.mirrorGauge("caught.up.age.seconds")).isLessThan(5);
    }

    @Test
    void theGaugesDoNotLookHealthyWhileNoNodeLeadsThePartitions() {
        settings.put("default.replication.factor", "1");
        simulate(1, 3, () -> {
            create(6);
            world.startMirror();
            world.awaitEqual();
            world.run(3000);
            Node leader = world.leader("t0", 0);
            Node observer = world.world.node(leader.id() % 3 + 1);
            assertHealthy(observer);

            world.kill(leader, false);
            world.run(35_000);
            assertThat(observer.mirrorGauge("lag.unknown.partitions")).isEqualTo(2);
            assertThat(observer.mirrorGauge("stalled.partitions", "reason", "no_leader"))
                    .isEqualTo(2);
            assertThat(observer.mirrorGauge("caught.up.age.seconds")).isGreaterThan(20);

            world.restartAll();
            world.awaitEqual();
            world.run(3000);
            assertHealthy(observer);
        });
    }
}
