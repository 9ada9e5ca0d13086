package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Phase;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The contents of an offline log are unknown, so it cannot be stopped as an empty log. */
class OfflineStopSimulationTest {
    @Test
    void anOfflineLogWithoutAStateGoesThroughTheStopSequence() {
        SimWorld world = new SimWorld(5);
        world.source.create("t0", 1);
        world.source.produce(world.source.topics.get("t0").partitions.get(0));
        world.startMirror();
        world.run(8000);
        SimLog log = world.broker.logs.values().iterator().next();
        assertThat(log.open()).isNotEmpty();

        // An existing topic joined the mirror and was stopped before its first state was stored.
        world.executor.crash();
        world.broker.states.clear();
        world.broker.setDesired("m", List.of("t0"), Desired.STOPPED, Set.of());
        world.run(100);
        world.crash(false);
        log.offlineUntil = world.sim.nowMs() + 5000;
        world.run(4000);
        assertThat(world.phase("t0")).isEqualTo(Phase.STOPPING);

        world.run(10_000);
        assertThat(world.phase("t0")).isEqualTo(Phase.STOPPED);
        assertThat(log.writable).isTrue();
        assertThat(log.aborts).hasSize(1);
        assertThat(log.resets).containsExactly(log.end - 1);
    }
}
