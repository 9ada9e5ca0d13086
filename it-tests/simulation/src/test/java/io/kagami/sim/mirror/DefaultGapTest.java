package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.net.Network;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.TransactionalId;
import io.kagami.sim.source.Transactions;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The offset gap of a failover for which nobody has chosen one. */
class DefaultGapTest {
    /** Returns the source's log of t1, once the mirror has measured that all partitions are idle. */
    private static SourceLog idle(MirrorWorld world) {
        world.source.holes = 0;
        SourceLog log = Stops.mirrored(world);
        world.run(12_000);
        return log;
    }

    /** The offsets between the mirrored records and the first new one. The stop's control record takes one. */
    private static long distance(MirrorWorld world, String topic) {
        return world.applications.produce(topic, 0)
                - Stops.receipt(world, topic).partitions().get(0).lastMirroredOffset();
    }

    private static void produceEvery(MirrorWorld world, SourceLog log, int records, long intervalMs, long untilMs) {
        if (world.nowMs() < untilMs) {
            log.appendBatch(records, 1);
            world.world.scheduler().after(intervalMs, () -> produceEvery(world, log, records, intervalMs, untilMs));
        }
    }

    @Test
    void anOutageLeavesALargeGapInABusyPartitionAndASmallOneInAnIdlePartition() {
        MirrorWorld.simulate(world -> {
            SourceLog log = idle(world);
            produceEvery(world, log, 50, 1_000, world.nowMs() + 40_000);
            world.run(15_000);
            world.source.stopAll();
            world.run(30_000);

            assertThat(codes(ok(world.operator.stop("all", Permit.DRY_RUN)))).contains(StatusCode.OFFSET_GAP_FORECAST);
            ok(world.operator.stop("all"));

            assertThat(world.applications.produce("t1", 0)).isGreaterThan(log.end + 5_000);
            assertThat(distance(world, "t0")).isEqualTo(1_000);
        });
    }

    @Test
    void aSourceThatHasJustFallenSilentIsNotConfirmed() {
        MirrorWorld.simulate(world -> {
            idle(world);
            world.source.links().forEach(Network.Link::cut);
            long startedAtMs = world.nowMs();

            ok(world.operator.stop("all"));

            assertThat(world.nowMs() - startedAtMs).isLessThan(10_000);
            assertThat(distance(world, "t1")).isEqualTo(1_000);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aConfirmedEndAndADrainLeaveNone(boolean drain) {
        MirrorWorld.simulate(world -> {
            idle(world);
            assertThat(codes(ok(world.operator.stop("all", Permit.DRY_RUN))))
                    .doesNotContain(StatusCode.OFFSET_GAP_FORECAST);

            ok(drain ? world.operator.drain("all", 30_000) : world.operator.stop("all"));

            assertThat(Stops.receipt(world, "t1").partitions().get(0).offsetGap())
                    .isNull();
            assertThat(distance(world, "t1")).isEqualTo(1);
        });
    }

    @Test
    void onlyTheTopicWhoseProducerStillRunsGetsAGap() {
        MirrorWorld.simulate(world -> {
            SourceLog log = idle(world);
            produceEvery(world, log, 1, 400, world.nowMs() + 20_000);
            world.run(3_000);

            ok(world.operator.stop("all"));

            world.run(20_000);
            assertThat(world.applications.produce("t1", 0)).isGreaterThan(log.end);
            assertThat(distance(world, "t0")).isEqualTo(1);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSlowProducerCountsAsRunningUntilItHasMissedTwoWrites(boolean stopped) {
        MirrorWorld.simulate(world -> {
            SourceLog log = idle(world);
            produceEvery(world, log, 1, 20_000, world.nowMs() + 50_000);
            world.run(stopped ? 100_000 : 55_000);
            ok(world.operator.stop("all"));
            assertThat(distance(world, "t1")).isEqualTo(stopped ? 1 : 1_000);
        });
    }

    @Test
    void recordsThatAPausedTopicLacksAreSkipped() {
        MirrorWorld.simulate(world -> {
            SourceLog log = idle(world);
            ok(world.operator.pause("t1"));
            world.awaitPhase("t1", Phase.PAUSED);
            log.appendBatch(3_000, 1);

            ok(world.operator.stop("t1"));

            assertThat(world.applications.produce("t1", 0)).isGreaterThanOrEqualTo(log.end + 1_000);
        });
    }

    @Test
    void aMirrorWithoutARateStillFailsOver() {
        MirrorWorld.simulate(world -> {
            world.source.holes = 0;
            Stops.mirrored(world);
            world.crash(false);
            world.source.stopAll();

            ok(world.operator.stop("t1", Permit.FORCE));

            assertThat(distance(world, "t1")).isEqualTo(10_000);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noneTurnsItOff(boolean stored) {
        MirrorWorld.simulate(world -> {
            if (stored) {
                world.configs.put("failover.offset.gap", "none");
            }
            idle(world);
            world.source.stopAll();

            ok(stored ? world.operator.stop("t1") : world.operator.stop("t1", Permit.NO_OFFSET_GAP));

            assertThat(distance(world, "t1")).isEqualTo(1);
        });
    }

    @Test
    void aCutSkipsWhatItRemovesAlthoughTheSourceConfirmsItsEnd() {
        MirrorWorld.simulate(world -> {
            new Target(world.source);
            List.of("t0", "t1").forEach(topic -> world.source.create(topic, 1));
            TransactionalId bank = new Transactions(world.source).register("bank", 7_000, 0, 2);
            bank.initialize();
            world.configs.put("failover.mode", "consistent");
            world.startMirror();
            world.run(5_000);
            transfer(world, bank);
            world.run(10_000);
            ok(world.operator.pause("t1"));
            world.run(3_000);
            transfer(world, bank);
            SourceLog log = world.source.log("t0", 0);
            log.appendBatch(20, 1);
            world.run(3_000);

            ok(world.operator.stop("all"));

            assertThat(Stops.receipt(world, "t0").partitions().get(0).truncatedOffsets())
                    .isGreaterThan(20);
            assertThat(world.applications.produce("t0", 0)).isEqualTo(log.end);
        });
    }

    private static void transfer(MirrorWorld world, TransactionalId bank) {
        bank.begin();
        for (String topic : List.of("t0", "t1")) {
            bank.send(
                    new TopicPartition(topic, 0),
                    world.source.log(topic, 0),
                    new SimpleRecord(world.nowMs(), new byte[8]));
        }
        bank.end(true);
        bank.awaitCompletion();
    }
}
