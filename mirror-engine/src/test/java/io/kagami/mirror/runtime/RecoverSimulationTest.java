package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.TopicResult;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Once a recover request is in the metadata log, every partition applies it exactly once. */
class RecoverSimulationTest {
    private static final int PARTITIONS = 4;

    private static SimWorld mirrored(long seed) {
        SimWorld world = new SimWorld(seed);
        world.source.create("t0", PARTITIONS);
        for (SimSourceLog log : world.source.topics.get("t0").partitions) {
            world.source.produce(log);
            world.source.produce(log);
        }
        world.startMirror();
        world.run(10_000);
        world.assertEqual();
        return world;
    }

    private static void diverge(SimWorld world) {
        for (SimSourceLog log : world.source.topics.get("t0").partitions) {
            world.client.disconnect(log.leader);
            log.crash(1);
            log.epoch++;
            log.epochStarts.put(log.epoch, log.end);
            world.source.produce(log);
        }
        world.run(20_000);
        assertThat(world.broker.states.values()).allMatch(state -> state.retryAttempt() < 0);
    }

    private static void recoverAndCrash(SimWorld world, Permit permit, int afterMs) {
        world.recover("t0", permit);
        assertThat(world.sim.runUntil(
                        () -> world.broker.topics.get("t0").permits().contains(permit), 1000))
                .isTrue();
        world.run(afterMs);
        world.crash(false);
        world.run(20_000);
    }

    @Test
    void aRecopySurvivesACrash() {
        for (int afterMs = 0; afterMs < 150; afterMs += 3) {
            SimWorld world = mirrored(afterMs);
            recoverAndCrash(world, Permit.RECOPY, afterMs);
            assertThat(world.broker.restarts)
                    .as("recopies, crash after %d ms", afterMs)
                    .isEqualTo(PARTITIONS);
            world.assertEqual();
        }
    }

    @Test
    void aRecoverSurvivesACrash() {
        for (int afterMs = 0; afterMs < 60; afterMs += 3) {
            SimWorld world = mirrored(afterMs);
            diverge(world);
            recoverAndCrash(world, Permit.TRUNCATE_LOCAL, afterMs);
            world.assertEqual();
        }
    }

    @Test
    void aRecopyRightAfterAResumeSurvivesFailedStateWrites() {
        for (int seed = 0; seed < 30; seed++) {
            SimWorld world = mirrored(seed);
            world.broker.journal = 0.3;
            world.command(Desired.PAUSED, "t0");
            world.run(20);
            world.command(Desired.MIRRORING, "t0");
            world.run(20);
            world.recover("t0", Permit.RECOPY);
            world.run(60_000);
            assertThat(world.broker.restarts).as("recopies, seed %d", seed).isEqualTo(PARTITIONS);
            world.assertEqual();
        }
    }

    @Test
    void aRecopyIsNotReportedAsAFailure() {
        SimWorld world = mirrored(1);
        world.broker.logs.values().forEach(log -> log.offlineUntil = world.sim.nowMs() + 1000);
        CompletableFuture<List<TopicResult>> response = world.recover("t0", Permit.RECOPY);
        world.run(20_000);
        assertThat(response.getNow(List.of()))
                .extracting(TopicResult::errorCode)
                .containsExactly((short) 0);
    }

    @Test
    void aRequestDoesNotApplyToALaterFailure() {
        SimWorld world = mirrored(1);
        world.recover("t0", Permit.TRUNCATE_LOCAL);
        world.run(5000);
        diverge(world);
        world.crash(false);
        world.run(20_000);
        assertThat(world.broker.states.values()).allMatch(state -> state.phase() == Phase.FAILED);
        assertThat(world.broker.logs.values()).allMatch(log -> log.cuts == 0);
    }

    @Test
    void aRecopyStoredByAnEarlierReleaseIsNotRepeated() {
        SimWorld world = mirrored(1);
        world.broker.setDesired("m", List.of("t0"), Desired.MIRRORING, Set.of(Permit.RECOPY));
        world.run(100);
        world.crash(false);
        world.run(20_000);
        assertThat(world.broker.restarts).isZero();
    }
}
