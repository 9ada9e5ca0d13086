package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.Remedy;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What the operator is told when every broker of the source is down. */
class DeadSourceTest {
    @Test
    void allNodesAndBrokersShareOneCauseAndOneRemedy() {
        simulate(1, 3, Map.of(), world -> {
            world.source.create("t0", 3).partitions.forEach(world.source::produce);
            world.startMirror();
            world.awaitEqual();
            world.source.stopAll();
            world.run(45_000);

            MirrorHealth health = world.operator.describe().health();
            assertThat(health.source().remedy()).contains(Remedy.CHECK_SOURCE);
            assertThat(health.notes()).isEmpty();
            assertThat(world.operator.cli("mirrors", "describe").err())
                    .containsOnlyOnce(health.source().values().get("advice"));
            assertThat(health.text().split("[.;] ")).hasSize(2);
            assertThat(world.operator.start("t1").errorMessage().split("[.;] "))
                    .hasSize(2)
                    .anyMatch(sentence -> sentence.contains("no source broker"));
        });
    }

    private static FailoverLoss loss(MirrorWorld world) {
        return world.operator.describe().health().losses().get(0).loss();
    }

    @Test
    void theLossIsBoundedByTheOutageAndKeptAfterTheFailover() {
        simulate(1, 1, Map.of(), world -> {
            world.source.create("t0", 2).partitions.forEach(world.source::produce);
            world.startMirror();
            world.awaitEqual();
            world.run(20_000);
            assertThat(loss(world)).matches(loss -> loss.exact() && loss.records() == 0);

            world.source.stopAll();
            world.run(30_000);
            assertThat(loss(world).exact()).isFalse();
            assertThat(loss(world).windowMs()).isBetween(30_000L, 36_000L);

            Operator.ok(world.operator.stop("t0"));
            FailoverLoss lost = loss(world);
            assertThat(lost).matches(loss -> !loss.exact() && loss.stoppedAtMs() > 0);
            assertThat(lost.windowMs()).isBetween(30_000L, 36_000L);
            world.crash();
            world.run(5000);
            assertThat(loss(world)).isEqualTo(lost);
        });
    }
}
