package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.errorOf;
import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.Stops.assertStopped;
import static io.kagami.sim.mirror.Stops.mirrored;
import static io.kagami.sim.mirror.Stops.receipt;
import static io.kagami.sim.mirror.Stops.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.failover.core.ReceiptText;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.PartitionReceipt;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Drive;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Stops, their receipts, and faults at any moment of them. */
class StopTest {
    private static final int CRASHES_MAX = 3;

    private static PartitionReceipt forceStop(MirrorWorld world) {
        ok(world.operator.stop("t1", Permit.FORCE));
        return receipt(world, "t1").partitions().get(0);
    }

    private static void replaceSource(MirrorWorld world) {
        world.source.impostor(true);
        world.awaitPhase("t0", Phase.FAILED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theLagOfAPausedPartitionIsKnownOnlyIfTheSourceResponds(boolean down) {
        simulate(world -> {
            SourceLog log = mirrored(world);
            ok(world.operator.pause("t1"));
            world.run(3000);
            world.source.produce(log);
            if (down) {
                world.source.stopAll();
            }
            PartitionReceipt row = forceStop(world);
            assertThat(row.recordsBehind()).isEqualTo(down ? -1 : log.end - row.lastMirroredOffset());
            assertThat(row.msBehind()).isGreaterThan(2900);
        });
    }

    @Test
    void aMirrorIsNotDeletedBeforeItsFailoverHasItsReceipts() {
        simulate(world -> {
            mirrored(world);
            world.source.stopAll();
            world.world.node(1).data().slow(20);
            var failover = world.operator.async(() -> world.operator.stop("all"));
            for (int attempts = 0; world.operator.delete().errorCode() != 0; attempts++) {
                assertThat(attempts).isLessThan(100_000);
            }
            world.await("the failover", failover::isDone);
            assertThat(ok(failover.join()).topics()).hasSize(2).allMatch(topic -> topic.loss() != null);
        });
    }

    @Test
    void theLagOfAPausedPartitionIncludesLaterLeaderEpochs() {
        simulate(world -> {
            SourceLog log = mirrored(world);
            ok(world.operator.pause("t1"));
            world.run(3000);
            world.source.elect(log);
            world.source.produce(log, 3);
            world.run(1000);

            PartitionReceipt row = forceStop(world);
            assertThat(row.sourceEndOffset()).isEqualTo(log.end);
            assertThat(row.recordsBehind()).isPositive().isEqualTo(log.end - row.lastMirroredOffset());
        });
    }

    @Test
    void aVerificationThatAStopOvertakesComparesNoMarkerWithTheSource() {
        MirrorWorld.simulate(world -> {
            Stops.mirrored(world);
            world.source.links().forEach(link -> link.delay(500, 0));
            var verification = world.operator.async(() -> world.operator.verify("t1"));
            world.run(100);
            ok(world.operator.stop("t1", Permit.FORCE));

            assertThat(verification.join().ranges()).isEmpty();
            assertThat(verification.join().findings())
                    .anyMatch(finding -> finding.notice().is(StatusCode.STOP_OFFSET_UNKNOWN));
        });
    }

    @Test
    void aStopThatACrashInterruptedMeasuresItsLagAfterwards() {
        simulate(world -> {
            SourceLog log = mirrored(world);
            Stops.slowDown(world);
            world.operator.async(() -> world.operator.stop("t1"));
            world.awaitPhase("t1", Phase.STOPPING);
            world.kill(world.world.node(1), false);
            world.source.produce(log);
            world.restartAll();
            world.await("the release", () -> world.writable("t1", 0));
            world.run(5000);
            PartitionReceipt row = receipt(world, "t1").partitions().get(0);
            assertThat(row.recordsBehind()).isPositive().isEqualTo(log.end - row.lastMirroredOffset());
            assertThat(row.remark()).contains("measured after the stop");
        });
    }

    @Test
    void aStopWithoutTheSourceDoesNotReportALagOfZero() {
        simulate(world -> {
            mirrored(world);
            world.run(1000);
            world.source.stopAll();
            world.run(3000);
            assertThat(forceStop(world).sourceSilent()).isTrue();
            assertThat(ReceiptText.line(receipt(world, "t1")))
                    .startsWith("lag at failover unknown: the lag was 0 at the source's last response, ")
                    .contains("are missing and not counted")
                    .doesNotContain("0 records", "lag 0");
        });
    }

    @Test
    void anUnfinishedRecopyNeedsForceAndWasNeverCaughtUp() {
        simulate(world -> {
            world.source.produce(mirrored(world), 20);
            world.awaitEqual();
            ok(world.operator.alter("throttle.rate", "1"));
            ok(world.operator.recover("t1", Permit.RECOPY));
            world.run(2000);
            assertThat(refusal(world.operator.stop("t1"), "t1")).contains("being recopied", "kagami ledger --mirror m");
            assertThat(forceStop(world).msBehind()).isEqualTo(-1);
        });
    }

    @Test
    void aFinishedRecopyDoesNotBlockAFailoverAfterARestart() {
        simulate(world -> {
            mirrored(world);
            ok(world.operator.recover("t1", Permit.RECOPY));
            world.await("the recopy", () -> Lifecycle.isRecopied(world.state("t1", 0)));
            world.source.stopAll();
            world.crash(false);
            ok(world.operator.stop("t1"));
        });
    }

    @Test
    void aDrainWaitsForARecopy() {
        simulate(world -> {
            world.source.produce(mirrored(world), 30);
            world.awaitEqual();
            world.operator.async(() -> world.operator.recover("t1", Permit.RECOPY));
            world.await("the truncation", () -> world.log("t1", 0).truncations() > 0);
            world.auditor.claims().checkDrained("t1", ok(world.operator.stop("t1", Permit.DRAIN)));
            assertThat(receipt(world, "t1").partitions().get(0).recordsBehind()).isZero();
            assertStopped(world, "t1");
        });
    }

    @Test
    void aStopEndsTheSameAfterAPowerLossAtAnyDiskChange() {
        CrashPoint.sweep((world, crash) -> {
            mirrored(world).appendTransactional(7);
            world.awaitEqual();
            crash.during(() -> ok(world.operator.stop("all")), () -> Stops.all(world, Phase.STOPPED), true);
            ok(world.operator.stop("all", Permit.FORCE));
            assertStopped(world, "t0", "t1");
        });
    }

    @Test
    @Tag("full")
    void everyStopOfATopicIsANewOneWhateverCrashesOrFails() {
        simulate(2, world -> {
            mirrored(world).appendTransactional(7);
            for (int stops = 1; stops <= 3; stops++) {
                Stops.logs(world).forEach(world.source::produce);
                world.run(world.random.nextInt(100));
                if (world.random.nextBoolean()) {
                    world.source.stopAll();
                }
                stopUnderFaults(world);
                ok(world.operator.stop("all", Permit.FORCE));
                assertThat(ok(world.operator.stop("all")).topics()).hasSize(2).allMatch(result -> result.errorMessage()
                        .startsWith("the topic was already stopped at "));
                world.crash(true);
                assertStopped(world, stops, "t0", "t1");
                world.source.startAll();
                ok(world.operator.start("t0,t1", Permit.TRUNCATE_LOCAL));
                world.awaitEqual();
            }
        });
    }

    private static void stopUnderFaults(MirrorWorld world) {
        Drive data = world.world.node(1).data();
        world.operator.async(() -> world.operator.stop("all", Permit.FORCE));
        for (int crashes = world.random.nextInt(CRASHES_MAX + 1); crashes >= 0; crashes--) {
            data.fail(call -> call.changes() && world.source.env.chance(0.05));
            world.run(world.random.nextInt(50));
            data.repair();
            if (crashes > 0) {
                world.crash();
            }
        }
        world.run(10_000);
    }

    @ParameterizedTest
    @EnumSource(
            value = Phase.class,
            mode = EnumSource.Mode.EXCLUDE,
            names = {"STOPPING", "STOPPED"})
    void m28_aFailoverWithTheSourceDeadEndsFromEveryStateThatTheBrokerWasKilledIn(Phase phase) {
        simulate(world -> {
            SourceLog log = mirrored(world);
            Stops.slowDown(world);
            switch (phase) {
                case FAILED -> Stops.failAll(world);
                case LOG_ALIGNMENT -> {
                    Stops.failAll(world);
                    world.operator.async(() -> world.operator.recover("all"));
                }
                case EPOCH_FENCING -> Stops.raiseEpochs(world, 50);
                case ULE_RECOVERY -> {
                    world.allowTruncation("t1");
                    log.truncate(log.history.lastKey());
                    world.source.elect(log);
                }
                case PAUSING, PAUSED -> world.operator.async(() -> world.operator.pause("all"));
                default -> world.source.produce(log);
            }
            if (phase == Phase.EPOCH_FENCING) {
                // A partition skips this phase if its epoch is raised before it fetches the first batch of the new one.
                world.await("a partition to be " + phase, () -> Stream.of("t0", "t1")
                        .flatMap(topic -> world.states(topic).stream())
                        .anyMatch(state -> state.phase() == phase));
            } else {
                world.awaitPhase("t1", phase);
            }
            world.source.stopAll();
            world.world.node(1).data().repair();
            world.crash(false);
            assertThat(ok(world.operator.stop("all", Permit.FORCE)).topics()).hasSize(2);
            assertStopped(world, "t0", "t1");
        });
    }

    @Test
    void anUnalignedTopicNeedsForceAndTheOthersOfTheCommandStop() {
        simulate(world -> {
            mirrored(world);
            ok(world.operator.stop("t1", Permit.NO_OFFSET_GAP));
            Stops.slowDown(world);
            world.operator.async(() -> world.operator.start("t1"));
            world.awaitPhase("t1", Phase.LOG_ALIGNMENT);
            world.source.stopAll();
            world.crash(false);
            MirrorResponse response = world.operator.stop("all");
            assertThat(refusal(response, "t1")).contains("partition 0 (LOG_ALIGNMENT)", "force");
            assertThat(Stops.result(response, "t0").errorCode()).isZero();
            assertThat(receipt(world, "t0").partitions()).allMatch(row -> row.recordsBehind() == -1);
            assertThat(world.topic("t1").desired()).isEqualTo(Desired.MIRRORING);
            ok(world.operator.stop("t1", Permit.FORCE));
            assertThat(Stops.receipts(world, "t1")).extracting(Receipt::forced).containsExactly(false, true);
            assertStopped(world, "t0");
            assertStopped(world, 2, "t1");
        });
    }

    private static void keepProducing(MirrorWorld world, int partition, int batches) {
        for (int i = 0; i < batches; i++) {
            world.source.produce(world.source.log("t0", partition));
            world.run(700);
        }
    }

    @Test
    void aDrainWaitsUntilTheSourceIsIdle() {
        simulate(world -> {
            mirrored(world);
            var drain = world.operator.async(() -> world.operator.stop("all", Permit.DRAIN));
            keepProducing(world, 0, 10);
            assertThat(drain).isNotDone();
            assertThat(world.topic("t1").desired()).isEqualTo(Desired.MIRRORING);
            ok(drain.join());
            assertThat(world.operator.receipts())
                    .allMatch(Receipt::drained)
                    .flatExtracting(Receipt::partitions)
                    .allMatch(row -> row.recordsBehind() == 0);
            assertStopped(world, "t0", "t1");
        });
    }

    @Test
    void aTopicThatDoesNotDrainInTimeKeepsMirroring() {
        simulate(world -> {
            mirrored(world);
            var drain = world.operator.async(() -> world.operator.drain("all", 10_000));
            keepProducing(world, 1, 20);
            assertThat(Stops.result(drain.join(), "t0").errorCode()).isNotZero();
            assertThat(Stops.result(drain.join(), "t0").causes()).anyMatch(cause -> cause.is(StatusCode.NOT_DRAINED));
            assertThat(Stops.result(drain.join(), "t1").errorCode()).isZero();
            assertThat(world.topic("t0").desired()).isEqualTo(Desired.MIRRORING);
            world.awaitEqual("t1");
        });
    }

    @Test
    void aPermanentFailureDoesNotBlockAStop() {
        simulate(world -> {
            mirrored(world);
            replaceSource(world);
            world.awaitPhase("t1", Phase.FAILED);
            ok(world.operator.stop("all"));
            assertThat(world.operator.receipts())
                    .flatExtracting(Receipt::partitions)
                    .allSatisfy(row -> {
                        assertThat(row.recordsBehind()).isEqualTo(-1);
                        assertThat(row.remark()).contains("failed before the stop: ", "another-cluster");
                    });
            assertStopped(world, "t0", "t1");
        });
    }

    @Test
    void aRecoveryWithoutTheSourceDoesNotBlockAStop() {
        simulate(world -> {
            mirrored(world);
            world.source.topics.remove("t1");
            world.await("a permanent failure", () -> world.state("t1", 0).retryAttempt() < 0);
            world.source.stopAll();
            ok(world.operator.recover("t1"));
            world.run(10_000);
            assertThat(world.phase("t1")).isEqualTo(Phase.LOG_ALIGNMENT);
            ok(world.operator.stop("t1"));
            assertThat(receipt(world, "t1").partitions().get(0).remark()).contains("failed before the stop: ");
            assertStopped(world, "t1");
        });
    }

    @Test
    void aDrainAbortsNoTransactionThatIsOpenOnTheSource() {
        simulate(world -> {
            SourceLog log = mirrored(world);
            log.appendTransactional(7);
            MirrorResponse refused = world.operator.drain("t1", 10_000);
            assertThat(errorOf(refused)).isNotZero();
            assertThat(Stops.result(refused, "t1").errorMessage())
                    .contains("a transaction that began at offset " + log.firstUnstable + " is still open");
            assertThat(world.topic("t1").desired()).isEqualTo(Desired.MIRRORING);
            log.endTransaction(7, true);
            ok(world.operator.drain("t1", 10_000));
            assertThat(receipt(world, "t1").partitions().get(0).aborted()).isEmpty();
        });
    }

    @Test
    void aPausedOrFailedTopicIsRefusedWithoutWaitingForTheDrain() {
        simulate(world -> {
            mirrored(world);
            ok(world.operator.pause("t1"));
            long startMs = world.nowMs();
            assertThat(refusal(world.operator.drain("t1", 60_000), "t1")).contains("it is paused");
            assertThat(world.nowMs() - startMs).isLessThan(1000);
            replaceSource(world);
            startMs = world.nowMs();
            assertThat(refusal(world.operator.drain("t0", 60_000), "t0"))
                    .contains("mirroring has failed", "another-cluster");
            assertThat(world.nowMs() - startMs).isLessThan(1000);
        });
    }
}
