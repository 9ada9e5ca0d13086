package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.Stops.mirrored;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.sim.disk.DiskCall;
import io.kagami.sim.source.SourceLog;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The node crashes or cannot write during an operation, and the result is the same. */
class MirrorCrashTest {
    /** An interrupted command applies to all topics or to none, and succeeds when it is repeated. */
    private static void interrupt(MirrorWorld world, CrashPoint crash, Supplier<MirrorResponse> command, Phase to) {
        crash.during(() -> ok(command.get()), () -> Stops.all(world, to));
        assertThat(Stream.of(world.topic("t0"), world.topic("t1"))
                        .filter(Objects::nonNull)
                        .map(TopicImage::desired)
                        .distinct())
                .hasSizeLessThan(2);
        assertThat(ok(command.get()).topics()).hasSize(2);
        world.await("all to be " + to, () -> Stops.all(world, to));
    }

    @Test
    void m37_aStartIsDoneOrNotBegunAndMayBeRepeated() {
        CrashPoint.sweep((world, crash) -> {
            Stops.createTopics(world);
            world.configs.remove("topics.include");
            world.startMirror();
            interrupt(world, crash, () -> world.operator.start("t0,t1"), Phase.MIRRORING);
            world.awaitEqual();
        });
    }

    @Test
    void m37_aPauseIsDoneOrNotBegunAndMayBeRepeated() {
        CrashPoint.sweep((world, crash) -> {
            mirrored(world);
            interrupt(world, crash, () -> world.operator.pause("all"), Phase.PAUSED);
        });
    }

    @Test
    void m37_aResumeIsDoneOrNotBegunAndMayBeRepeated() {
        CrashPoint.sweep((world, crash) -> {
            mirrored(world);
            ok(world.operator.pause("all"));
            world.await("the pause", () -> Stops.all(world, Phase.PAUSED));
            Stops.logs(world).forEach(world.source::produce);
            interrupt(world, crash, () -> world.operator.resume("all"), Phase.MIRRORING);
            world.awaitEqual();
        });
    }

    @Test
    void m37_aRecoveryIsDoneOrNotBegunAndMayBeRepeated() {
        CrashPoint.sweep((world, crash) -> {
            mirrored(world);
            Stops.failAll(world);
            interrupt(world, crash, () -> world.operator.recover("all"), Phase.MIRRORING);
            world.awaitEqual();
        });
    }

    @Test
    void m28_whatAnUncleanElectionCutsIsCutOnceWheneverTheBrokerEnds() {
        CrashPoint.sweep((world, crash) -> {
            SourceLog log = mirrored(world);
            world.allowTruncation("t1");
            world.source.holes = 0;
            long from = log.end;
            world.source.produce(log, 3);
            world.awaitEqual();
            long end = log.end;
            crash.during(
                    () -> {
                        log.truncate(from);
                        log.lead(1 + log.leader % 3, 1);
                        world.source.produce(log);
                    },
                    () -> !world.ledger().isEmpty() && world.phase("t1") == Phase.MIRRORING);
            world.awaitEqual();
            assertThat(world.ledger())
                    .extracting(LedgerEntry::kind, LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                    .containsExactly(tuple(LedgerEntry.Kind.TRUNCATED, from, end - 1));
        });
    }

    @Test
    void m28_anEpochThatIsRaisedIsRaisedWheneverTheBrokerEnds() {
        CrashPoint.sweep((world, crash) -> {
            SourceLog log = mirrored(world);
            crash.during(
                    () -> Stops.raiseEpochs(world, 50),
                    () -> world.log("t1", 0).end() == log.end && Stops.all(world, Phase.MIRRORING));
            world.awaitEqual();
            assertThat(world.topic("t1").partition(0).leaderEpoch()).isGreaterThan(log.epoch);
            for (int partition = 0; partition < 2; partition++) {
                assertThat(world.topic("t0").partition(partition).leaderEpoch())
                        .isGreaterThan(world.source.log("t0", partition).epoch);
            }
        });
    }

    @Test
    void m30_whatALossOfPowerTakesIsFetchedAgain() {
        simulate(world -> {
            SourceLog log = mirrored(world);
            for (int losses = 0; losses < 5 || world.log("t1", 0).truncations() == 0; losses++) {
                assertThat(losses).as("power losses that lost nothing").isLessThan(50);
                Stops.logs(world).forEach(each -> world.source.produce(each, 3));
                world.run(world.random.nextInt(1000));
                world.crash(true);
            }
            world.awaitEqual();
            assertThat(world.log("t1", 0).batches().keySet()).isEqualTo(log.history.keySet());
            assertThat(world.ledger()).isEmpty();
        });
    }

    @Test
    void m34_aDiskThatHangsForAMinuteFailsNothingAndGetsNothingTwice() {
        simulate(world -> {
            SourceLog log = mirrored(world);
            long end = log.end;
            world.world.node(1).data().hang(DiskCall::changes);
            for (int i = 0; i < 20; i++) {
                Stops.logs(world).forEach(world.source::produce);
                world.run(3000);
            }
            assertThat(world.log("t1", 0).end()).isEqualTo(end);
            List<PartitionState> before = world.states("t1");
            world.world.node(1).data().repair();
            world.awaitEqual();
            assertThat(world.states("t1")).isEqualTo(before);
        });
    }

    @Test
    void m38_whileNoStateCanBeWrittenDataIsCopiedOnAndWhatIsCommandedWaits() {
        simulate(1, 3, Map.of("min.insync.replicas", "3"), world -> {
            SourceLog log = mirrored(world);
            world.setTopicConfig("t1", "min.insync.replicas", "2");
            // Below min ISR, a new coordinator could not load its state, and would accept no command.
            int coordinator = world.coordinator().id();
            int other = Stream.of(1, 2, 3)
                    .filter(id ->
                            id != coordinator && id != world.leader("t1", 0).id())
                    .findFirst()
                    .orElseThrow();
            world.world.node(other).stop().join();
            world.operator.async(() -> world.operator.pause("t1"));
            world.await("the command", () -> world.topic("t1").desired() == Desired.PAUSED);
            for (int i = 0; i < 3; i++) {
                world.source.produce(log);
                world.run(20_000);
                assertThat(world.log("t1", 0).end()).isEqualTo(log.end);
                assertThat(world.phase("t1")).isEqualTo(Phase.MIRRORING);
            }
            world.restartAll();
            world.awaitPhase("t1", Phase.PAUSED);
            world.awaitEqual("t1");
        });
    }

    @Test
    void restartsDoNotUseUpRetries() {
        simulate(world -> {
            SourceLog log = mirrored(world);
            world.source.produce(log);
            byte[] bytes = log.history.lastEntry().getValue().bytes();
            bytes[bytes.length - 1] ^= 1;
            world.await(
                    "eight attempts",
                    () -> world.phase("t1") == Phase.FAILED
                            && world.state("t1", 0).retryAttempt() >= 8);
            for (int i = 0; i < 8; i++) {
                world.crash(false);
                world.run(20);
            }
            assertThat(world.state("t1", 0).retryAttempt()).isBetween(8, 10);
            bytes[bytes.length - 1] ^= 1;
            world.awaitEqual();
        });
    }
}
