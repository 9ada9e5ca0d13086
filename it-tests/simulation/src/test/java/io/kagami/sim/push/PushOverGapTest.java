package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.status.StatusCode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The failback after a failover with an offset gap. */
class PushOverGapTest {
    private static void failOver(PushWorld world, long offsets, int lostBatches) {
        world.mirrorTopic();
        world.source.stopAll();
        world.source.produce(world.log(0), lostBatches);
        ok(world.operator.stopWithGap(TOPIC, offsets));
        world.source.startAll();
        world.writer.write(6);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void theGapIsFilledWithMarkers(int lostBatches) {
        PushWorld.simulate(world -> {
            failOver(world, 1_200, lostBatches);
            if (lostBatches > 0) {
                assertThat(refusal(world.operator.push(TOPIC))).contains(StatusCode.PUSH_TAIL);
            }

            assertThat(codes(ok(world.operator.push(TOPIC, Permit.RECREATE)))).contains(StatusCode.PUSH_HOLES);

            assertThat(world.awaitPushed()).isEmpty();
            world.commitOffsets();
            world.handOver();
        });
    }

    @Test
    void aHugeGapIsForecast() {
        PushWorld.simulate(world -> {
            failOver(world, 20_000_000, 0);

            assertThat(codes(ok(world.operator.push(TOPIC, Permit.DRY_RUN)))).contains(StatusCode.PUSH_HOLES);
        });
    }
}
