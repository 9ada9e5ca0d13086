package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.status.StopForecast;
import org.junit.jupiter.api.Test;

class OffsetsAgeTest extends PartitionScenarios {
    @Test
    void aPausedTopicThatNoGroupReadsDoesNotAgeTheOffsets() {
        MirrorWorld.simulate(each -> {
            each.source.create("t0", 1).partitions.forEach(each.source::produce);
            each.source.create("t1", 1);
            each.source.groups.commit("g", "t0", 0, 0, -1);
            each.configs.put("groups.sync.interval.ms", "2000");
            each.startMirror();
            each.awaitEqual();
            each.run(10_000);
            Operator.ok(each.operator.pause("t1"));
            each.run(60_000);
            assertThat(each.operator.check("all").offsetsAgeMs()).isBetween(0L, 30_000L);
            var preview = Operator.ok(each.operator.stop("all", Permit.DRY_RUN));
            assertThat(preview.topics())
                    .filteredOn(topic ->
                            StopForecast.of(topic.causes().get(0)).orElseThrow().unread())
                    .extracting(topic -> topic.topic())
                    .containsExactly("t1");
        });
    }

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
