package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class OffsetsAgeTest extends PartitionScenarios {
    @Test
    void aSyncDoesNotCountBeforeItsEndOffsetsAreRead() {
        simulate(() -> {
            world.source.holes = 0;
            world.configs.put("groups.sync.interval.ms", "20000");
            world.source.groups.commit("g", "t0", 0, 1, -1);
            mirror(4);
            world.await("the first sync", () -> world.committed("g", "t0", 0) == 1);
            world.run(3_000);
            world.source.links().forEach(link -> link.delay(300, 0));
            world.source.groups.commit("g", "t0", 0, 3, -1);
            long committedAtMs = world.nowMs();
            world.await("the next sync", () -> world.committed("g", "t0", 0) == 3);
            world.run(100);

            assertThat(health().offsetsAgeMs()).isGreaterThan(world.nowMs() - committedAtMs);
            world.source.stopAll();
            Operator.ok(world.operator.stop("t0"));
            assertThat(world.committed("g", "t0", 0)).isEqualTo(1);
        });
    }
}
