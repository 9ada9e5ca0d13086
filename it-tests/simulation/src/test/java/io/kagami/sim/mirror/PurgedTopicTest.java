package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.status.Consequence;
import io.kagami.protocol.status.StopForecast;
import io.kagami.sim.source.SourceLog;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A topic whose records the source has deleted on purpose. */
class PurgedTopicTest {
    @ParameterizedTest
    @ValueSource(longs = {2, 10})
    void aGroupAtOrBelowThePurgeSkipsNothingThatItCouldReadOnTheSource(long committed) {
        MirrorWorld.simulate(world -> {
            world.source.holes = 0;
            SourceLog log = world.source.create("t0", 1).partitions.get(0);
            log.appendBatch(10, 1);
            world.source.groups.commit("reader", "t0", 0, committed, -1);
            world.startMirror();
            world.awaitEqual();
            world.run(10_000);
            log.trim(log.end);
            world.await("the purge", () -> world.log("t0", 0).start() == log.end);
            world.run(70_000);
            world.source.stopAll();

            assertThat(ok(world.operator.stop("all", Permit.DRY_RUN))
                            .topics()
                            .get(0)
                            .causes())
                    .flatMap(cause -> StopForecast.of(cause).stream().toList())
                    .singleElement()
                    .satisfies(forecast -> assertThat(forecast.consequences()).doesNotContain(Consequence.SKIPS));
            ok(world.operator.stop("all"));
            assertThat(Stops.receipt(world, "t0").maySkip()).isEmpty();
        });
    }
}
