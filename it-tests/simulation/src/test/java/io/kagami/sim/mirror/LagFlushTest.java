package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.World;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a failover knows of a lost source after a power failure of all nodes. */
class LagFlushTest {
    @Tag("full")
    @Test
    void theLastCheckpointSurvives() {
        World.run(1, simulated -> {
            MirrorWorld world = new MirrorWorld(simulated, 3, Map.of("min.insync.replicas", "2"));
            world.source.holes = 0;
            world.source.create("t1", 1);
            world.startMirror();
            SourceLog log = world.source.log("t1", 0);
            for (int second = 0; second < 20; second++) {
                world.source.produce(log);
                world.run(1_000);
            }
            ok(world.operator.alter("throttle.rate", "1"));
            for (int batch = 0; batch < 10; batch++) {
                world.source.produce(log);
            }
            world.run(12_000);
            world.source.stopAll();
            world.crash(true);
            world.run(10_000);

            ok(world.operator.stopWithGap("t1", 5L, Permit.FORCE));
            assertThat(Stops.receipt(world, "t1").partitions().get(0).sourceEndOffset())
                    .isEqualTo(log.end);
            assertThat(world.log("t1", 0).end()).isGreaterThanOrEqualTo(log.end + 5);
        });
    }
}
