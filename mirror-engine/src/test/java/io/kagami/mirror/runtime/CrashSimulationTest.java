package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.core.ConfigRules;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.LedgerEntry;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.runtime.SimSourceLog.Batch;
import io.kagami.protocol.MirrorMessages.TopicResult;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** The broker ends between any two events of what it is at, or what it writes to takes nothing for a while; afterwards all is as if it had not been. */
class CrashSimulationTest {
    private static final int EVENTS_MAX = 3_000;

    private static SimWorld mirrored(boolean byPattern) {
        SimWorld world = new SimWorld(37);
        if (!byPattern) {
            world.configs.remove("topics.include");
        }
        world.source.create("t0", 2);
        world.source.create("t1", 1);
        world.startMirror();
        world.run(3_000);
        for (int i = 0; i < 10; i++) {
            world.source.produce(world.source.randomLog());
        }
        world.run(3_000);
        return world;
    }

    private static boolean all(SimWorld world, Phase phase) {
        return world.broker.states.size() == 3
                && world.broker.states.values().stream().allMatch(state -> state.phase() == phase);
    }

    /**
     * Lets it happen again and again, with the end of the broker one event later each time, until it came too late.
     *
     * @param done whether it is over
     * @param after what must hold, when the broker has been back for a while
     */
    static void endAtEachEvent(
            Supplier<SimWorld> begin, Consumer<SimWorld> what, Predicate<SimWorld> done, Consumer<SimWorld> after) {
        boolean late = false;
        for (int events = 0; !late; events++) {
            assertThat(events).isLessThan(EVENTS_MAX);
            SimWorld world = begin.get();
            what.accept(world);
            int[] left = {events};
            boolean[] over = new boolean[1];
            world.sim.run(20_000, () -> {
                world.broker.auditor.afterEvent();
                if (left[0]-- == 0) {
                    over[0] = done.test(world);
                    world.crash(false);
                    // the other brokers are there and ask it as soon as it is back
                    List.copyOf(world.broker.brokers).forEach(each -> world.broker.follower(each, true));
                }
            });
            try {
                after.accept(world);
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("ended after event " + events + ": " + e.getMessage(), e);
            }
            late = over[0];
            assertThat(late && events < 10).as("it takes some events").isFalse();
        }
    }

    /** A command whose broker dies is done for all topics or for none, and asked again it succeeds. */
    private static void command(
            Supplier<SimWorld> begin,
            Function<SimWorld, CompletableFuture<List<TopicResult>>> command,
            Phase to,
            Consumer<SimWorld> after) {
        endAtEachEvent(begin, world -> assertThat(command.apply(world)).isNotDone(), world -> all(world, to), world -> {
            assertThat(world.broker.topics.values().stream()
                            .map(LocalTopic::desired)
                            .distinct())
                    .as("wanted states")
                    .hasSizeLessThan(2);
            CompletableFuture<List<TopicResult>> again = command.apply(world);
            world.run(10_000);
            assertThat(again.join()).hasSize(2).allMatch(result -> result.errorCode() == 0);
            assertThat(world.broker.states.values())
                    .hasSize(3)
                    .extracting(PartitionState::phase)
                    .containsOnly(to);
            after.accept(world);
        });
    }

    @Test
    void m37_aStartIsDoneOrNotBegunAndMayBeRepeated() {
        command(() -> mirrored(false), world -> world.start("t0", "t1"), Phase.MIRRORING, SimWorld::assertEqual);
    }

    @Test
    void m37_aPauseIsDoneOrNotBegunAndMayBeRepeated() {
        command(() -> mirrored(true), world -> world.command(Desired.PAUSED, "all"), Phase.PAUSED, world -> {});
    }

    @Test
    void m37_aResumeIsDoneOrNotBegunAndMayBeRepeated() {
        command(
                () -> {
                    SimWorld world = mirrored(true);
                    world.command(Desired.PAUSED, "all");
                    world.run(3_000);
                    world.source.topics.values().forEach(topic -> topic.partitions.forEach(world.source::produce));
                    return world;
                },
                world -> world.command(Desired.MIRRORING, "all"),
                Phase.MIRRORING,
                SimWorld::assertEqual);
    }

    @Test
    void m37_aRecoveryIsDoneOrNotBegunAndMayBeRepeated() {
        command(
                () -> {
                    SimWorld world = mirrored(true);
                    world.source
                            .topics
                            .values()
                            .forEach(topic -> topic.partitions.forEach(log -> {
                                log.lead(log.leader, 1_000_000);
                                world.source.produce(log);
                            }));
                    world.run(10_000);
                    assertThat(all(world, Phase.FAILED)).isTrue();
                    return world;
                },
                world -> world.recover("all"),
                Phase.MIRRORING,
                SimWorld::assertEqual);
    }

    /** The source has lost records that are here, and there are replicas here that have them too. */
    private static SimWorld uncleanlyLed() {
        SimWorld world = new SimWorld(28);
        world.broker.brokers.addAll(List.of(1, 2));
        world.source.create("t0", 1);
        world.broker.configs.put("t0", Map.of(ConfigRules.UNCLEAN_ELECTION, "true"));
        world.startMirror();
        world.run(3_000);
        for (int i = 0; i < 10; i++) {
            world.source.produce(world.source.randomLog());
        }
        world.run(3_000);
        return world;
    }

    private static void loseTheLastThree(SimWorld world) {
        SimSourceLog log = world.source.randomLog();
        log.loseTail(3);
        log.lead(1 + log.leader % 3, 1);
        world.source.produce(log);
    }

    @Test
    void m28_whatAnUncleanElectionCutsIsCutOnceWheneverTheBrokerEnds() {
        SimWorld calm = uncleanlyLed();
        long end = calm.broker.logs.values().iterator().next().end;
        loseTheLastThree(calm);
        calm.run(10_000);
        calm.assertEqual();
        LedgerEntry entry = calm.ledger.entries.values().iterator().next();
        assertThat(entry.lastOffset()).isEqualTo(end - 1);
        endAtEachEvent(
                CrashSimulationTest::uncleanlyLed,
                CrashSimulationTest::loseTheLastThree,
                world -> !world.ledger.entries.isEmpty()
                        && world.broker.states.values().stream().allMatch(state -> state.phase() == Phase.MIRRORING)
                        && world.copied() == 1,
                world -> {
                    world.assertEqual();
                    assertThat(world.ledger.entries.values())
                            .extracting(LedgerEntry::kind, LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                            .containsExactly(
                                    tuple(LedgerEntry.Kind.TRUNCATED, entry.firstOffset(), entry.lastOffset()));
                });
    }

    @Test
    void m28_anEpochThatIsRaisedIsRaisedWheneverTheBrokerEnds() {
        endAtEachEvent(
                () -> mirrored(true),
                world -> world.source
                        .topics
                        .values()
                        .forEach(topic -> topic.partitions.forEach(log -> {
                            log.lead(log.leader, 50);
                            world.source.produce(log);
                        })),
                world -> world.copied() == 2 && all(world, Phase.MIRRORING),
                world -> {
                    world.assertEqual();
                    world.broker.logs.forEach((id, log) -> assertThat(log.leaderEpoch)
                            .isGreaterThan(log.batches.lastEntry().getValue().epoch()));
                });
    }

    @Test
    void m30_whatALossOfPowerTakesIsFetchedAgain() {
        int lost = 0;
        for (long seed : SimWorld.seeds(20)) {
            SimWorld world = new SimWorld(seed);
            try {
                world.source.create("t0", 3);
                world.startMirror();
                for (int i = 0; i < 10; i++) {
                    for (int j = 0; j < 10; j++) {
                        world.source.produce(world.source.randomLog());
                    }
                    world.run(world.sim.random.nextInt(2_000));
                    long before = total(world);
                    world.crash(true);
                    lost += total(world) < before ? 1 : 0;
                }
                world.run(10_000);
                world.assertEqual();
                world.broker.logs.forEach((id, log) -> assertThat(log.batches.keySet())
                        .isEqualTo(world.source
                                .topics
                                .get("t0")
                                .partitions
                                .get(id.partition())
                                .history
                                .keySet()));
                assertThat(world.ledger.entries).isEmpty();
            } catch (RuntimeException | AssertionError e) {
                throw world.failed(e);
            }
        }
        assertThat(lost).isPositive();
    }

    @Test
    void m34_aDiskThatHangsForAMinuteFailsNothingAndGetsNothingTwice() {
        SimWorld world = mirrored(true);
        world.broker.logs.values().forEach(log -> log.loopFreeAt = world.sim.nowMs() + 60_000);
        for (int i = 0; i < 55; i++) {
            world.source.produce(world.source.randomLog());
            world.run(1_000);
        }
        assertThat(world.copied()).isZero();
        assertThat(all(world, Phase.MIRRORING)).isTrue();
        world.run(10_000);
        world.assertEqual();
        assertThat(all(world, Phase.MIRRORING)).isTrue();
    }

    @Test
    void m38_whileNoStateCanBeWrittenDataIsCopiedOnAndWhatIsCommandedWaits() {
        SimWorld world = mirrored(true);
        world.broker.journal = 1;
        world.command(Desired.PAUSED, "t1");
        for (int i = 0; i < 10; i++) {
            world.source.topics.values().forEach(topic -> topic.partitions.forEach(world.source::produce));
            world.run(60_000);
            world.assertEqual();
        }
        world.broker.journal = 0;
        world.run(5_000);
        world.broker.states.forEach((id, state) ->
                assertThat(state.phase()).isEqualTo(id.topic().equals("t1") ? Phase.PAUSED : Phase.MIRRORING));
    }

    private static long total(SimWorld world) {
        return world.broker.logs.values().stream().mapToLong(log -> log.end).sum();
    }

    @Test
    void theRetryCountIsNotConsumedByReEvaluationHoweverOftenTheBrokerEnds() {
        SimWorld world = mirrored(true);
        SimSourceLog log = world.source.topics.get("t1").partitions.get(0);
        world.source.produce(log);
        Batch damaged = log.history.lastEntry().getValue();
        damaged.bytes()[damaged.bytes().length - 1] ^= 1;
        Supplier<PartitionState> state = () -> world.broker.states.entrySet().stream()
                .filter(e -> e.getKey().topic().equals("t1"))
                .findFirst()
                .orElseThrow()
                .getValue();
        while (state.get().phase() != Phase.FAILED || state.get().retryAttempt() < 8) {
            world.run(100);
        }
        for (int i = 0; i < 100; i++) {
            world.run(5);
            world.crash(false);
        }
        assertThat(state.get().retryAttempt()).isBetween(8, 10);
        damaged.bytes()[damaged.bytes().length - 1] ^= 1;
        world.run(10_000);
        world.assertEqual();
    }
}
