package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.ConfigRules;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A consumer validates its position only when the leader epoch changes, so the epoch must rise between a truncation and the next append. */
class TruncationEpochSimulationTest {
    enum Cause {
        UNCLEAN_ELECTION,
        TRUNCATE_LOCAL,
        RECOPY
    }

    enum Interruption {
        NONE,
        CRASH,
        PAUSE,
        OFFLINE_LOG
    }

    @ParameterizedTest
    @EnumSource(Interruption.class)
    void theEpochRisesBeforeTruncatedOffsetsAreRewritten(Interruption interruption) {
        for (Cause cause : Cause.values()) {
            SimWorld world = new SimWorld(12);
            SimLog log = truncated(world, cause);
            int epoch = log.leaderEpoch;
            int appends = world.broker.appends;
            switch (interruption) {
                case NONE -> {}
                case CRASH -> world.crash(false);
                case PAUSE -> {
                    world.command(Desired.PAUSED, "t0");
                    world.sim.after(2000, () -> world.command(Desired.MIRRORING, "t0"));
                }
                case OFFLINE_LOG -> log.offlineUntil = world.sim.nowMs() + 2000;
            }
            assertThat(world.sim.runUntil(() -> world.broker.appends > appends, 30_000))
                    .isTrue();
            assertThat(log.leaderEpoch).as("leader epoch after %s", cause).isEqualTo(epoch + 1);
            world.run(20_000);
            world.assertEqual();
        }
    }

    /** Returns immediately after the truncation. */
    private static SimLog truncated(SimWorld world, Cause cause) {
        world.source.create("t0", 1);
        SimSourceLog source = world.source.topics.get("t0").partitions.get(0);
        world.source.produce(source);
        world.source.produce(source);
        world.startMirror();
        world.run(8000);
        SimLog log = world.broker.logs.values().iterator().next();
        long end = log.end;
        if (cause != Cause.RECOPY) {
            world.client.disconnect(source.leader);
            source.crash(1);
            source.epoch++;
            source.epochStarts.put(source.epoch, source.end);
            world.source.produce(source);
        }
        switch (cause) {
            case UNCLEAN_ELECTION -> world.broker.configs.put("t0", Map.of(ConfigRules.UNCLEAN_ELECTION, "true"));
            case TRUNCATE_LOCAL -> {
                world.run(20_000);
                world.recover("t0", Permit.TRUNCATE_LOCAL);
            }
            case RECOPY -> world.recover("t0", Permit.RECOPY);
        }
        assertThat(world.sim.runUntil(() -> log.end < end, 30_000))
                .as("truncated by %s", cause)
                .isTrue();
        return log;
    }
}
