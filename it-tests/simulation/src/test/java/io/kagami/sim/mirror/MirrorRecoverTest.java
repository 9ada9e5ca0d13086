package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.sim.disk.DiskCall;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Drive;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Once a recover request is in the metadata log, every partition applies it exactly once. */
class MirrorRecoverTest {
    /** Each log takes several fetches, so the auditor sees every recopy. */
    private static void mirrorOneTopic(MirrorWorld world) {
        world.source.create("t0", 3).partitions.forEach(log -> world.source.produce(log, 12));
        world.startMirror();
        world.awaitEqual();
    }

    private static void diverge(MirrorWorld world) {
        for (SourceLog log : world.source.logs("t0")) {
            log.crash(1);
            log.lead(log.leader, 1);
            world.source.produce(log);
        }
        world.await(
                "permanent failures", () -> world.states("t0").stream().allMatch(state -> state.retryAttempt() < 0));
    }

    private static List<Integer> truncations(MirrorWorld world) {
        return IntStream.range(0, 3)
                .mapToObj(partition -> world.log("t0", partition).truncations())
                .toList();
    }

    private static void assertTruncatedOnce(MirrorWorld world) {
        world.await("the truncations", () -> !truncations(world).contains(0));
        world.awaitEqual();
        world.run(3000);
        world.assertEqual();
        assertThat(truncations(world)).containsOnly(1);
    }

    @ParameterizedTest
    @EnumSource(
            value = Permit.class,
            names = {"RECOPY", "TRUNCATE_LOCAL"})
    @Tag("full")
    void aRequestSurvivesACrash(Permit permit) {
        CrashPoint.sweep((world, crash) -> {
            mirrorOneTopic(world);
            if (permit == Permit.TRUNCATE_LOCAL) {
                diverge(world);
            }
            crash.during(
                    () -> ok(world.operator.recover("t0", permit)),
                    () -> !truncations(world).contains(0) && Stops.all(world, Phase.MIRRORING));
            if (!world.topic("t0").permits().contains(permit)) {
                ok(world.operator.recover("t0", permit));
            }
            assertTruncatedOnce(world);
        });
    }

    @Test
    void aRecopyRightAfterAResumeSurvivesFailedStateWrites() {
        simulate(2, world -> {
            mirrorOneTopic(world);
            Drive data = world.world.node(1).data();
            data.fail(call -> call == DiskCall.WRITE && world.source.env.chance(0.3));
            world.operator.async(() -> world.operator.pause("t0"));
            world.await("the pause", () -> world.topic("t0").desired() == Desired.PAUSED);
            world.operator.async(() -> world.operator.resume("t0"));
            world.await("the resume", () -> world.topic("t0").desired() == Desired.MIRRORING);
            world.operator.async(() -> world.operator.recover("t0", Permit.RECOPY));
            world.await("the request", () -> world.topic("t0").permits().contains(Permit.RECOPY));
            world.run(world.random.nextInt(5000));
            data.repair();
            assertTruncatedOnce(world);
        });
    }

    @Test
    void anAcceptedEpochJumpSurvivesACrashBeforeTheEpochIsRaised() {
        simulate(world -> {
            mirrorOneTopic(world);
            Stops.failAll(world);
            Stops.slowDown(world);
            world.operator.async(() -> world.operator.recover("t0"));
            world.await("the fencing", () -> world.phase("t0") == Phase.EPOCH_FENCING);
            world.source.stopAll();
            world.crash(false);
            world.run(3000);
            world.source.startAll();
            world.awaitEqual();
        });
    }

    @Test
    void aSlowRecopyIsNotReportedAsAFailure() {
        simulate(world -> {
            mirrorOneTopic(world);
            world.world.node(1).data().slow(500);
            ok(world.operator.recover("t0", Permit.RECOPY));
        });
    }

    @Test
    void aRequestDoesNotApplyToALaterFailure() {
        simulate(world -> {
            mirrorOneTopic(world);
            ok(world.operator.recover("t0", Permit.TRUNCATE_LOCAL));
            world.run(1000);
            diverge(world);
            world.crash(false);
            world.run(10_000);
            assertThat(world.states("t0")).allMatch(state -> state.phase() == Phase.FAILED);
            assertThat(truncations(world)).containsOnly(0);
        });
    }

    @Test
    void aRecopyIsNotRepeatedAfterARestart() {
        simulate(world -> {
            mirrorOneTopic(world);
            ok(world.operator.stop("t0"));
            ok(world.operator.start("t0", Permit.RECOPY));
            world.awaitEqual();
            // Earlier releases also stored a recover request like this.
            assertThat(world.topic("t0").permits()).contains(Permit.RECOPY).doesNotContain(Mark.RECOVER);
            List<Integer> recopies = truncations(world);
            world.crash(false);
            world.run(10_000);
            world.assertEqual();
            assertThat(truncations(world)).isEqualTo(recopies);
        });
    }

    /** With one replica, the node that has the states can store them while the metadata quorum is lost. */
    @Test
    void anAcceptedEpochJumpSurvivesAFailedBump() {
        Map<String, String> settings = Map.of(
                "default.replication.factor", "1",
                "mirror.state.topic.replication.factor", "1",
                "mirror.state.topic.num.partitions", "1");
        simulate(1, 3, settings, world -> {
            mirrorOneTopic(world);
            Stops.failAll(world);
            world.source.intercept =
                    (request, response) -> request instanceof OffsetForLeaderEpochRequestData ? null : response;
            world.operator.async(() -> world.operator.recover("t0"));
            world.awaitPhase("t0", Phase.LOG_ALIGNMENT);
            Node survivor = world.leader("__mirror_state", 0);
            world.world.nodes().stream().filter(node -> node != survivor).forEach(node -> world.kill(node, false));
            world.run(5000);
            world.source.intercept = (request, response) -> response;
            world.source.disconnectAll();
            world.await(
                    "the fencing",
                    () -> world.states("t0").stream().anyMatch(state -> state.phase() == Phase.EPOCH_FENCING));
            world.run(20_000);
            world.restartAll();
            world.awaitEqual();
        });
    }
}
