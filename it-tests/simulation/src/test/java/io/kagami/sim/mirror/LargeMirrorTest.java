package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.runtime.Hooks;
import io.kagami.sim.runtime.Probe;
import io.kagami.sim.runtime.Threshold;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Commands on more topics than one task of the mirror's loop takes. */
class LargeMirrorTest {
    private static final int SLICE = 2;
    private static final int TOPICS = 24;

    /** A task can end the first slices of a few steps, but never covers the mirror. */
    private static final int PER_TASK_MAX = 4 * SLICE;

    /** Counts the calls of a method, in all and in the task of a mirror's loop that has had the most. */
    private static final class Calls {
        private int all;
        private int inTask;
        private int inOneTask;

        Calls(MirrorWorld world, Probe probe) {
            Hooks hooks = world.world.scheduler().hooks();
            hooks.watch(probe, (receiver, result) -> {
                all++;
                inOneTask = Math.max(inOneTask, ++inTask);
            });
            hooks.watch(Probe.MIRROR_TASK, (loop, none) -> inTask = 0);
        }
    }

    /** Each topic has one partition and one group. No periodic sync runs during the scenario. */
    private static void simulate(String mode, Consumer<MirrorWorld> scenario) {
        MirrorWorld.simulate(1, 1, Map.of("mirror.metadata.refresh.interval.ms", "600000"), world -> {
            world.world.scheduler().hooks().lower(Threshold.SLICE_ITEMS, SLICE);
            world.configs.putAll(Map.of("groups.sync.interval.ms", "600000", "failover.mode", mode));
            for (int i = 0; i < TOPICS; i++) {
                world.source.create("t" + i, 1).partitions.forEach(world.source::produce);
                world.source.groups.commit("g" + i, "t" + i, 0, 0, -1);
            }
            world.startMirror();
            world.awaitEqual();
            world.run(15_000);
            scenario.accept(world);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"covered", "consistent"})
    void noTaskOfACheckOrADescribeCoversAllTopics(String mode) {
        simulate(mode, world -> {
            Calls statuses = new Calls(world, Probe.PARTITION_STATUS);
            Calls offsets = new Calls(world, Probe.SYNCED_OFFSET);
            assertThat(world.operator.check("all").topics()).isEqualTo(TOPICS);
            assertThat(statuses.all).isEqualTo(TOPICS);
            assertThat(offsets.all).isBetween(TOPICS, 5 * TOPICS);

            assertThat(world.operator.describe().topics()).hasSize(TOPICS);
            assertThat(statuses.inOneTask).isLessThanOrEqualTo(SLICE);
            assertThat(offsets.inOneTask).isLessThanOrEqualTo(PER_TASK_MAX);
        });
    }

    @Test
    void aCheckAndADryRunCoverTheTopicsOfEverySlice() {
        simulate("covered", world -> {
            assertThat(ok(world.operator.stop("all", Permit.DRY_RUN)).topics()).hasSize(TOPICS);

            ok(world.operator.pause("t9"));
            assertThat(world.operator.check("all").findings())
                    .filteredOn(finding -> finding.notice().is(StatusCode.PARTITION_STATE))
                    .hasSize(1);
        });
    }
}
