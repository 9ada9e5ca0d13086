package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

/** A topic that Kagami creates on Kafka needs as many replicas in sync as the one that it replaces. */
class DurableTargetTest {
    private static final String MIN_ISR = "min.insync.replicas";

    @Test
    void aPushGivesANewTopicTheMinimumOfTheLostOriginal() {
        PushWorld.simulate(world -> {
            world.configs.put(MIN_ISR, "2");
            world.mirrorTopic();
            world.mirror.run(12_000);
            world.failOver(() -> {});
            world.source.delete(TOPIC);
            world.mirror.crash(false);

            ok(world.operator.push(TOPIC));
            assertThat(world.source.configs.get(TOPIC)).containsEntry(MIN_ISR, "2");
        });
    }

    @Test
    void aPushGivesANewTopicTheMinimumThatItHasOnKagami() {
        PushWorld.simulate(3, world -> {
            world.createLocalTopic(0);

            ok(world.operator.push(TOPIC));
            assertThat(world.source.configs.getOrDefault(TOPIC, Map.of())).containsEntry(MIN_ISR, "2");
        });
    }

    @Test
    void theMinimumIsCappedByTheTargetsBrokers() {
        PushWorld.simulate(world -> {
            world.configs.put(MIN_ISR, "5");
            world.createLocalTopic(0);

            ok(world.operator.push(TOPIC));
            assertThat(world.source.configs.get(TOPIC)).containsEntry(MIN_ISR, "3");
        });
    }
}
