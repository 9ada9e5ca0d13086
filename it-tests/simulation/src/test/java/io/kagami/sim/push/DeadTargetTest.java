package io.kagami.sim.push;

import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static io.kagami.sim.push.PushWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.StatusCode;
import org.junit.jupiter.api.Test;

/** The user of a push must not look for the fault on a source. */
class DeadTargetTest {
    private static void assertNamesTheTarget(MirrorResponse response) {
        assertThat(response.toString()).contains("target broker").doesNotContain("source");
    }

    @Test
    void aPushNamesTheTarget() {
        simulate(world -> {
            world.createLocalTopic(0);
            world.source.stopAll();
            assertNamesTheTarget(world.operator.push(TOPIC));
        });
    }

    @Test
    void aHandoverNamesTheTarget() {
        simulate(world -> {
            world.pushDrainedTopic();
            world.source.stopAll();

            MirrorResponse response = world.operator.handOver(TOPIC, 5_000);

            assertThat(refusal(response)).contains(StatusCode.HANDOVER_CANCELLED);
            assertNamesTheTarget(response);
        });
    }
}
