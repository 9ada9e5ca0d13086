package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.Receipt;
import io.kagami.mirror.core.Receipt.AbortedTransaction;
import io.kagami.mirror.core.Receipt.PartitionReceipt;
import io.kagami.mirror.core.ReceiptText;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.MirrorMessages.TopicResult;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;

/** Stops under crashes and failing writes at any moment; {@code -Dseed=N} replays. */
class StopSimulationTest {
    private static final int CRASHES_MAX = 6;

    private static SimWorld mirrored(long seed, int produced) {
        SimWorld world = new SimWorld(seed);
        world.source.create("t0", 2);
        world.source.create("t1", 1);
        world.startMirror();
        world.run(3000);
        for (int i = 0; i < produced; i++) {
            world.source.produce(world.source.randomLog());
            world.run(world.sim.random.nextInt(100));
        }
        return world;
    }

    private static void kill(SimWorld world) {
        for (int node = 1; node <= 3; node++) {
            world.source.down.add(node);
            world.client.disconnect(node);
        }
    }

    private static Receipt.PartitionReceipt stopped(SimWorld world) {
        world.stop(Set.of(Permit.FORCE), "t1");
        world.run(5000);
        return world.ledger.receipts.values().iterator().next().partitions().get(0);
    }

    @Test
    void theReceiptOfAPausedPartitionAsksTheSourceAndKnowsNothingWithoutIt() {
        for (boolean dead : List.of(false, true)) {
            SimWorld world = mirrored(31, 10);
            world.run(5000);
            world.command(Desired.PAUSED, "t1");
            world.run(3000);
            SimSourceLog log = world.source.topics.get("t1").partitions.get(0);
            world.source.produce(log);
            if (dead) {
                kill(world);
            }
            Receipt.PartitionReceipt receipt = stopped(world);
            assertThat(receipt.recordsBehind()).isEqualTo(dead ? -1 : log.end - receipt.lastMirroredOffset());
            assertThat(receipt.msBehind()).isGreaterThan(2900);
        }
    }

    @Test
    void aStopThatACrashInterruptedKnowsWhatIsMissingWhenTheSourceAnswers() {
        SimWorld world = mirrored(33, 10);
        world.run(5000);
        world.stop(Set.of(), "t1");
        world.sim.run(1, () -> {});
        world.crash();
        world.run(5000);
        Receipt receipt = world.ledger.receipts.values().iterator().next();
        Receipt.PartitionReceipt told = receipt.partitions().get(0);
        // what was not on disk yet may have gone with the crash
        long missing = world.source.topics.get("t1").partitions.get(0).end - told.lastMirroredOffset();
        assertThat(told.recordsBehind()).isEqualTo(missing);
        assertThat(ReceiptText.line(receipt))
                .startsWith("lag " + missing + " as of")
                .contains("measured after the stop");
    }

    @Test
    void aStopWithTheSourceDeadDoesNotSayThatNothingIsMissing() {
        SimWorld world = mirrored(34, 10);
        world.run(5000);
        kill(world);
        world.run(3000);
        assertThat(stopped(world).sourceSilent()).isTrue();
        assertThat(ReceiptText.line(world.ledger.receipts.values().iterator().next()))
                .startsWith("lag at failover unknown: the lag was 0 at the source's last response, ")
                .contains("are missing and not counted")
                .doesNotContain("0 records", "lag 0");
    }

    @Test
    void aReceiptDoesNotTakeTheCopyBeforeForTheOneThatWasBegunAnew() {
        SimWorld world = mirrored(32, 10);
        world.source.produce(world.source.topics.get("t1").partitions.get(0));
        world.run(5000);
        world.configs.put("throttle.rate", "1");
        world.beginAnew();
        world.run(3000);
        world.recover("t1", Permit.RECOPY);
        world.run(2000);
        CompletableFuture<List<TopicResult>> refused = world.stop(Set.of(), "t1");
        world.run(1000);
        assertThat(refused.join())
                .as("what was here before is in files, and part of it would be promoted")
                .allMatch(result -> result.errorCode() != 0
                        && result.errorMessage().contains("being recopied")
                        && result.errorMessage().contains("kagami ledger --mirror m"));
        assertThat(stopped(world).msBehind()).isEqualTo(-1);
    }

    @Test
    void aRecopyThatHasCaughtUpDoesNotBlockAFailoverAfterARestart() {
        SimWorld world = mirrored(32, 10);
        world.run(5000);
        world.recover("t1", Permit.RECOPY);
        world.run(10_000);
        world.source.down.addAll(world.source.nodes.keySet());
        world.crash(false);
        world.run(3000);
        CompletableFuture<List<TopicResult>> stop = world.stop(Set.of(), "t1");
        world.run(10_000);
        assertThat(stop.join()).singleElement().matches(result -> result.errorCode() == 0);
    }

    @Test
    void aDrainWaitsForATopicThatIsCopiedAnew() {
        SimWorld world = mirrored(35, 10);
        world.run(5000);
        world.recover("t1", Permit.RECOPY);

        for (int ms = 0; world.status("t1").fetch().caughtUpAtMs() >= 0 && ms < 10_000; ms++) {
            world.run(1);
        }
        assertThat(world.status("t1").fetch().caughtUpAtMs())
                .as("the log was emptied")
                .isNegative();
        CompletableFuture<List<TopicResult>> answer = world.stop(Set.of(Permit.DRAIN), "t1");
        world.run(40_000);
        assertThat(answer.join())
                .allMatch(result ->
                        result.errorCode() == 0 && result.errorMessage().startsWith("lag 0 as of"));
        assertStopped(world, "t1");
    }

    /** What was mirrored, seen from the outside when the stop is asked for; it may grow until the fetchers are gone. */
    private static Map<MirrorPartition, Long> ends(SimWorld world) {
        Map<MirrorPartition, Long> ends = new HashMap<>();
        world.broker.logs.forEach((id, log) -> ends.put(id, log.end));
        return ends;
    }

    private static void assertStopped(SimWorld world, String... topics) {
        assertStopped(world, 1, topics);
    }

    private static void assertStopped(SimWorld world, int times, String... topics) {
        for (String topic : topics) {
            List<Receipt> receipts = world.ledger.receipts.values().stream()
                    .filter(receipt -> receipt.topic().equals(topic))
                    .toList();
            assertThat(receipts)
                    .as("receipts of %s, seed %s", topic, world.sim.seed)
                    .hasSize(times);
            world.broker.logs.forEach((id, log) -> {
                if (id.topic().equals(topic)) {
                    assertStopped(world, id, receipts.get(times - 1));
                }
            });
        }
    }

    private static void assertStopped(SimWorld world, MirrorPartition id, Receipt receipt) {
        String what = id + ", seed " + world.sim.seed;
        SimLog log = world.broker.logs.get(id);
        assertThat(world.broker.states.get(id).phase()).as(what).isEqualTo(Phase.STOPPED);
        assertThat(log.writable).as(what).isTrue();
        assertThat(log.open()).as("open transactions of " + what).isEmpty();
        assertThat(log.resets).as("resets of " + what).containsExactly(log.end - 1);
        assertThat(log.forcedEnd).as("forced of " + what).isEqualTo(log.end);
        LastPosition position = world.broker.positions.get(List.of(SimSource.CLUSTER_ID, id.topicId(), id.partition()));
        assertThat(position.endOffset()).as(what).isEqualTo(log.end - 1 - log.aborts.size());
        log.batches.headMap(position.endOffset()).values().forEach(batch -> {
            assertThat(batch.bytes()).as("mirrored in " + what).isNotEmpty();
            assertThat(log.leaderEpoch).as("leader epoch of " + what).isGreaterThan(batch.epoch());
        });
        PartitionReceipt told = receipt.partitions().get(id.partition());
        assertThat(told.lastMirroredOffset()).as(what).isEqualTo(position.endOffset());
        assertThat(told.lastMirroredEpoch()).as(what).isEqualTo(position.epoch());
        assertThat(told.endOffset()).as(what).isEqualTo(log.end);
        assertThat(told.aborted())
                .as(what)
                .extracting(AbortedTransaction::producerId)
                .containsExactlyElementsOf(log.aborts.values());
        if (told.sourceEndOffset() >= 0) {
            assertThat(told.recordsBehind()).as(what).isEqualTo(told.sourceEndOffset() - position.endOffset());
            assertThat(told.sourceEndAgeMs()).as(what).isNotNegative();
        } else {
            assertThat(told.recordsBehind()).as(what).isEqualTo(-1);
            assertThat(told.remark()).as(what).contains("source");
        }
    }

    @Test
    void aStopEndsTheSameWhateverCrashesOrFailsOnTheWay() {
        int crashes = 0;
        for (long seed : SimWorld.seeds(200)) {
            try {
                SimWorld world = mirrored(seed, new java.util.Random(seed).nextInt(15));
                world.broker.trouble = 0.05;
                world.ledger.trouble = 0.05;
                Map<MirrorPartition, Long> before = ends(world);
                if (world.sim.chance(0.5)) {
                    kill(world);
                }
                world.command(Desired.STOPPED, "all");
                for (int i = world.sim.random.nextInt(CRASHES_MAX + 1); i > 0; i--) {
                    // a stop takes some 60 ms of the clock, in steps of 5 and 10
                    world.run(world.sim.random.nextInt(25));
                    world.crash();
                    crashes++;
                }
                world.run(20_000);
                if (world.broker.topics.get("t0").desired() != Desired.STOPPED) {
                    world.command(Desired.STOPPED, "all"); // the process died before it was recorded
                    world.run(20_000);
                }
                CompletableFuture<List<TopicResult>> again = world.command(Desired.STOPPED, "all");
                world.run(20_000);
                assertThat(again.join())
                        .extracting(TopicResult::errorMessage)
                        .allMatch(text -> text.startsWith("the topic was already stopped at "));
                assertThat(world.source.topics.keySet()).containsExactly("t0", "t1");
                assertStopped(world, "t0", "t1");
                before.forEach((id, end) -> {
                    LastPosition position =
                            world.broker.positions.get(List.of(SimSource.CLUSTER_ID, id.topicId(), id.partition()));
                    assertThat(position.stopId())
                            .isEqualTo(world.broker.topics.get(id.topic()).desiredIndex());
                });
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
        assertThat(crashes).isPositive();
    }

    @Test
    void aCrashBetweenAnyTwoEventsOfAStopChangesNothing() {
        // the same stop again and again, with the crash one event later each time, until it came too late
        long seed = 4_711;
        for (int events = 0; ; events++) {
            SimWorld world = mirrored(seed, 12);
            CompletableFuture<List<TopicResult>> answer = world.command(Desired.STOPPED, "all");
            int[] left = {events};
            world.sim.run(3_000, () -> {
                if (left[0]-- == 0) {
                    world.crash();
                }
            });
            boolean late = answer.isDone();
            world.run(20_000);
            if (world.broker.topics.get("t0").desired() != Desired.STOPPED) {
                world.command(Desired.STOPPED, "all");
                world.run(20_000);
            }
            assertStopped(world, "t0", "t1");
            if (late && left[0] >= 0) {
                assertThat(events).isGreaterThan(20);
                return;
            }
            assertThat(events).isLessThan(5_000);
        }
    }

    /** All but those that a stop itself leads to. */
    @ParameterizedTest
    @EnumSource(
            value = Phase.class,
            mode = Mode.EXCLUDE,
            names = {"STOPPING", "STOPPED"})
    void m28_aFailoverWithTheSourceDeadEndsFromEveryStateThatTheBrokerWasKilledIn(Phase phase) {
        SimWorld world = mirrored(28, 10);
        kill(world);
        world.executor.crash();
        String error = phase == Phase.FAILED ? "it had failed" : null;
        world.broker.states.replaceAll(
                (id, state) -> new PartitionState(phase, state.stateEpoch() + 1, Phase.MIRRORING, 0, error));
        world.startMirror();
        world.run(500);
        CompletableFuture<List<TopicResult>> answer = world.stop(Set.of(Permit.FORCE), "all");
        world.run(20_000);
        assertThat(answer.join()).hasSize(2).allMatch(result -> result.errorCode() == 0);
        assertStopped(world, "t0", "t1");
    }

    @Test
    void aSecondStopOfATopicThatWasStartedAgainIsANewStopWhateverCrashes() {
        for (long seed : SimWorld.seeds(20)) {
            SimWorld world = mirrored(seed, 10);
            try {
                for (int stop = 1; stop <= 3; stop++) {
                    world.command(Desired.STOPPED, "all");
                    for (int i = world.sim.random.nextInt(4); i > 0; i--) {
                        world.run(world.sim.random.nextInt(25));
                        world.crash();
                    }
                    world.run(10_000);
                    if (world.broker.topics.get("t0").desired() != Desired.STOPPED) {
                        world.command(Desired.STOPPED, "all");
                        world.run(10_000);
                    }
                    assertStopped(world, stop, "t0", "t1");
                    world.start("t0", "t1");
                    world.run(5_000);
                    world.source.topics.values().forEach(topic -> topic.partitions.forEach(world.source::produce));
                    world.run(5_000);
                    world.assertEqual();
                }
                assertThat(world.ledger.receipts.values().stream()
                                .filter(receipt -> receipt.topic().equals("t0"))
                                .map(Receipt::stopId))
                        .doesNotHaveDuplicates()
                        .isSorted();
            } catch (RuntimeException | AssertionError e) {
                throw world.failed(e);
            }
        }
    }

    @Test
    void aTopicOfWhichItIsNotKnownHowItStandsIsStoppedByForceOnlyAndTheOthersOfTheCommandAreStopped() {
        SimWorld world = mirrored(5, 5);
        kill(world);
        world.source.create("t2", 1);
        MirrorPartition unsure = world.broker.logs.keySet().stream()
                .filter(id -> id.topic().equals("t1"))
                .findFirst()
                .orElseThrow();
        world.broker.states.computeIfPresent(
                unsure, (id, state) -> new PartitionState(Phase.LOG_ALIGNMENT, state.stateEpoch() + 1, null, 0, null));
        world.executor.crash();
        world.startMirror();
        world.run(500);
        CompletableFuture<List<TopicResult>> answer = world.stop(Set.of(), "all");
        world.run(10_000);
        assertThat(answer.join()).extracting(TopicResult::topic).containsExactlyInAnyOrder("t0", "t1");
        answer.join().forEach(result -> {
            if (result.topic().equals("t1")) {
                assertThat(result.errorCode()).isNotZero();
                assertThat(result.errorMessage())
                        .contains("partition 0 (LOG_ALIGNMENT)")
                        .contains("force");
            } else {
                assertThat(result.errorCode()).isZero();
                assertThat(result.errorMessage()).contains("lag unknown");
            }
        });
        assertThat(world.broker.topics.get("t1").desired()).isEqualTo(Desired.MIRRORING);
        CompletableFuture<List<TopicResult>> forced = world.stop(Set.of(Permit.FORCE), "t1");
        world.run(10_000);
        assertThat(forced.join()).allMatch(result -> result.errorMessage().contains("forced"));
        assertStopped(world, "t0", "t1");
    }

    @Test
    void aDrainWaitsUntilTheSourceStandsStillAndThenNothingIsBehind() {
        SimWorld world = mirrored(6, 5);
        CompletableFuture<List<TopicResult>> answer = world.stop(Set.of(Permit.DRAIN), "all");
        for (int i = 0; i < 10; i++) {
            world.source.produce(world.source.topics.get("t0").partitions.get(0));
            world.run(700);
        }
        assertThat(answer).isNotDone();
        assertThat(world.broker.topics.get("t1").desired()).isEqualTo(Desired.MIRRORING);
        world.run(10_000);
        assertThat(answer.join())
                .extracting(TopicResult::errorMessage)
                .allMatch(text -> text.startsWith("lag 0 as of") && text.contains("drained"));
        assertStopped(world, "t0", "t1");
    }

    @Test
    void aDrainThatCannotEndIsRefusedWithReasonsAndTheTopicIsMirroredOn() {
        SimWorld world = mirrored(7, 5);
        CompletableFuture<List<TopicResult>> answer = world.stop(Set.of(Permit.DRAIN), "all");
        for (int i = 0; i < 50; i++) {
            world.source.produce(world.source.topics.get("t0").partitions.get(1));
            world.run(700);
        }
        assertThat(answer.join()).hasSize(2).allSatisfy(result -> {
            if (result.topic().equals("t0")) {
                assertThat(result.errorCode()).isNotZero();
                assertThat(result.errorMessage()).contains("partition 1: ");
            } else {
                assertThat(result.errorCode()).isZero();
            }
        });
        assertThat(world.broker.topics.get("t0").desired()).isEqualTo(Desired.MIRRORING);
        world.run(5_000);
        world.assertEqual("t1");
    }

    @Test
    void aFailureForGoodDoesNotHoldUpAStop() {
        SimWorld world = mirrored(8, 5);
        world.source.clusterId = "another-cluster";
        for (int node = 1; node <= 3; node++) {
            world.client.disconnect(node);
        }
        world.run(5_000);
        assertThat(world.broker.states.values()).allMatch(state -> state.phase() == Phase.FAILED);
        CompletableFuture<List<TopicResult>> answer = world.stop(Set.of(), "all");
        world.run(10_000);
        assertThat(answer.join())
                .allMatch(result -> result.errorCode() == 0)
                .extracting(TopicResult::errorMessage)
                .as("what the source got meanwhile is not known")
                .allMatch(text -> text.startsWith("lag unknown")
                        && text.contains("failed before the stop: ")
                        && text.contains("another-cluster"));
        assertStopped(world, "t0", "t1");
    }

    @Test
    void aRecoverThatTheSourceDoesNotAnswerMakesNoStopHarder() {
        SimWorld world = mirrored(8, 5);
        world.source.topics.remove("t1");
        world.run(10_000);
        assertThat(world.phase("t1")).isEqualTo(Phase.FAILED);
        kill(world);
        CompletableFuture<List<TopicResult>> recovered = world.recover("t1");
        world.run(30_000);
        assertThat(recovered.join()).allMatch(result -> result.errorCode() == 0);
        assertThat(world.phase("t1")).isEqualTo(Phase.LOG_ALIGNMENT);
        CompletableFuture<List<TopicResult>> answer = world.stop(Set.of(), "t1");
        world.run(10_000);
        assertThat(answer.join()).allSatisfy(result -> {
            assertThat(result.errorCode()).as(result.errorMessage()).isZero();
            assertThat(result.errorMessage()).contains("failed before the stop: ");
        });
        assertStopped(world, "t1");
    }

    @Test
    void aDrainAbortsNoTransactionThatIsOpenAtTheSource() {
        SimWorld world = mirrored(9, 5);
        world.broker.openTransaction = 3;
        CompletableFuture<List<TopicResult>> answer = world.stop(Set.of(Permit.DRAIN), "t0");
        world.run(40_000);
        assertThat(answer.join()).singleElement().satisfies(result -> {
            assertThat(result.errorCode()).isNotZero();
            assertThat(result.errorMessage()).contains("a transaction that began at offset 3 is still open");
        });
        assertThat(world.broker.topics.get("t0").desired()).isEqualTo(Desired.MIRRORING);
        world.broker.openTransaction = -1;
        answer = world.stop(Set.of(Permit.DRAIN), "t0");
        world.run(10_000);
        assertThat(answer.join()).allMatch(result -> result.errorCode() == 0);
    }

    @Test
    void whatCannotBeDrainedIsRefusedAtOnce() {
        SimWorld world = mirrored(10, 5);
        world.command(Desired.PAUSED, "t1");
        world.run(2_000);
        CompletableFuture<List<TopicResult>> answer = world.stop(Set.of(Permit.DRAIN), "t1");
        world.run(100);
        assertThat(answer.join()).allMatch(result -> result.errorMessage().contains("it is paused"));
        world.source.clusterId = "another-cluster";
        for (int node = 1; node <= 3; node++) {
            world.client.disconnect(node);
        }
        world.run(5_000);
        answer = world.stop(Set.of(Permit.DRAIN), "t0");
        world.run(100);
        assertThat(answer.join())
                .allMatch(result -> result.errorMessage().contains("mirroring has failed")
                        && result.errorMessage().contains("another-cluster"));
    }
}
