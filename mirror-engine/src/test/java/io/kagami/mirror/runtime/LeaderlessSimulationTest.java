package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LeaderlessSimulationTest {
    private static final long OUTAGE_MS = 60_000;

    private final ClusterWorld world = new ClusterWorld(1);

    private double gauge(String name, String... tags) {
        return world.node(1)
                .registry
                .get("kagami.mirror." + name)
                .tags(tags)
                .gauge()
                .value();
    }

    @Test
    void theGaugesDoNotLookHealthyWhileNoNodeLeadsThePartitions() {
        world.broker.brokers.clear();
        world.source.create("t0", 2);
        world.startMirror();
        world.run(10_000);
        assertThat(gauge("lag.unknown.partitions")).isZero();

        // Node 1 keeps running and gets the metadata, but is no candidate.
        SimController.NODES.forEach(world.controller::fence);
        world.run(OUTAGE_MS);
        assertThat(gauge("lag.unknown.partitions")).isEqualTo(2);
        assertThat(gauge("stalled.partitions", "reason", "no_leader")).isEqualTo(2);
        assertThat(gauge("caught.up.age.seconds")).isGreaterThan(50);

        SimController.NODES.forEach(world.controller::register);
        world.run(10_000);
        assertThat(gauge("lag.unknown.partitions")).isZero();
        assertThat(gauge("stalled.partitions", "reason", "no_leader")).isZero();
        assertThat(gauge("caught.up.age.seconds")).isLessThan(5);
    }
}
