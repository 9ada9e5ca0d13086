package io.kagami.sim.move;

import static io.kagami.protocol.move.MoveRequest.Option.ABANDON;
import static io.kagami.protocol.move.MoveRequest.Option.FINISH;
import static io.kagami.protocol.move.MoveRequest.Option.FORCE;
import static io.kagami.protocol.move.MoveRequest.Option.STATUS;
import static io.kagami.sim.move.MoveWorld.errors;
import static io.kagami.sim.move.MoveWorld.finished;
import static io.kagami.sim.move.MoveWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.MoveStatus;
import io.kagami.protocol.move.MoveStatus.Cluster;
import io.kagami.protocol.move.MoveStatus.Stage;
import io.kagami.protocol.move.MoveView.Event;
import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.move.Selection;
import io.kagami.sim.source.SourceLog;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A process with {@code --follow}, the commands beside it, and {@code --status}. */
class FollowTest {
    private static final String ORDERS = "orders";
    private static final String CLICKS = "clicks";

    private static void follow(MoveWorld world) {
        world.create(ORDERS, 1);
        world.create(CLICKS, 1);
        world.follow();
        world.simulated.await(60_000, () -> world.follower.caughtUp, () -> "The copy does not catch up");
    }

    private static void awaitCopy(MoveWorld world, String topic) {
        world.old.produce(world.old.log(topic, 0));
        world.simulated.await(
                10_000,
                () -> world.next.log(topic, 0).end == world.old.log(topic, 0).end,
                () -> topic + " is not copied");
    }

    private static List<String> problems(MoveWorld world) {
        world.simulated.sleep(10_000);
        return world.follower.reading().problems().stream().map(Finding::code).toList();
    }

    @Test
    void aFinishThatWaitsHoldsBackNeitherAnotherFinishNorTheCopy() {
        simulate(world -> {
            follow(world);
            world.old.groups.active.add(ORDERS);
            MoveWorld.Command waiting =
                    world.start(new Selection(List.of(ORDERS), List.of()), MoveWorld.TIMEOUT_MS, FINISH);

            assertThat(finished(world.run(List.of(CLICKS), FINISH)).topics()).containsExactly(CLICKS);
            awaitCopy(world, ORDERS);
            assertThat(waiting.hasEnded()).isFalse();

            waiting.interrupt();
            assertThat(waiting.await()).isEmpty();
            world.old.groups.active.remove(ORDERS);
            world.simulated.sleep(30_000);
            assertThat(world.receiptTopics()).containsExactly(CLICKS);
            awaitCopy(world, ORDERS);
        });
    }

    @Test
    void aQuestionHoldsBackNoCommandAndIsVoidIfThatChangesItsTopic() {
        simulate(world -> {
            follow(world);
            CompletableFuture<Void> answer = new CompletableFuture<>();
            MoveWorld.Command asking =
                    world.start(new Selection(List.of(ORDERS), List.of()), MoveWorld.TIMEOUT_MS, ABANDON);
            asking.onQuestion = question -> answer.join();
            world.simulated.sleep(5_000);

            finished(world.run(List.of(ORDERS), FINISH));
            answer.complete(null);

            assertThat(errors(asking.await().orElseThrow())).containsExactly("ERROR");
            finished(world.run(List.of(ORDERS), FINISH));
        });
    }

    @Test
    void lateWritesAndCommitsAreReportedUntilAFinishHasSettledThem() {
        simulate(world -> {
            follow(world);
            finished(world.run(List.of(ORDERS), FINISH));
            assertThat(problems(world)).isEmpty();

            world.old.produce(world.old.log(ORDERS, 0));
            assertThat(problems(world)).containsExactly("SOURCE_CHANGED");
            finished(world.run(List.of(ORDERS), FINISH));
            assertThat(problems(world)).isEmpty();

            world.old.groups.commit(ORDERS, ORDERS, 0, 2, -1);
            assertThat(problems(world)).containsExactly("GROUP_ON_BOTH");
            finished(world.moveGroup(ORDERS, List.of()));
            assertThat(MoveWorld.offset(world.next, ORDERS, ORDERS, 0)).isEqualTo(2);

            new Application(world, ORDERS, false).writeToNewCluster(0);
            world.old.produce(world.old.log(ORDERS, 0));
            assertThat(errors(world.run(List.of(ORDERS), FINISH))).containsExactly("SOURCE_CHANGED");
            assertThat(problems(world)).containsExactly("SOURCE_CHANGED");
            finished(world.run(List.of(ORDERS), FINISH, FORCE));
            assertThat(problems(world)).isEmpty();
            assertThat(world.follower.warnings)
                    .extracting(Finding::code)
                    .containsExactly("ACLS_MISSING", "SOURCE_CHANGED", "GROUP_ON_BOTH", "SOURCE_CHANGED");
        });
    }

    @Test
    void recordsThatExpiredBeforeTheirCopyAreAProblemUntilAFinishAcceptsThat() {
        simulate(world -> {
            world.create(ORDERS, 1);
            world.copyAll();
            SourceLog log = world.old.log(ORDERS, 0);
            world.old.produce(log, 2);
            log.trim(log.end);
            world.follow();

            assertThat(problems(world)).containsExactly("RETENTION_GAP");
            assertThat(errors(world.run(STATUS))).containsExactly("RETENTION_GAP");
            assertThat(errors(world.run(FINISH))).containsExactly("RETENTION_GAP");
            finished(world.run(FINISH, FORCE));
            assertThat(problems(world)).isEmpty();
        });
    }

    @Test
    void forceAcceptsNoLossThatOnlyTheFollowingProcessHasSeen() {
        simulate(world -> {
            world.create(ORDERS, 1);
            world.copyAll();
            SourceLog log = world.old.log(ORDERS, 0);
            world.old.produce(log, 2);
            log.trim(log.end);
            world.follow();
            assertThat(problems(world)).containsExactly("RETENTION_GAP");

            assertThat(errors(world.run(FINISH, FORCE))).containsExactly("RETENTION_GAP");
            finished(world.run(FINISH, FORCE));
        });
    }

    @Test
    void itOutlastsAnOutageAndAFailedTopic() {
        simulate(world -> {
            follow(world);
            new Application(world, CLICKS, false).writeToNewCluster(0);
            world.old.stopAll();
            world.simulated.sleep(MoveWorld.TIMEOUT_MS + 60_000);
            assertThat(world.follower.process.call(world.follower.reading()::ageMs))
                    .isGreaterThan(MoveWorld.TIMEOUT_MS);
            world.old.startAll();
            world.simulated.sleep(30_000);

            awaitCopy(world, ORDERS);
            assertThat(errors(world.run(STATUS))).containsExactly("PUSH_DIFFERS");
            finished(world.run(List.of(ORDERS), FINISH));
        });
    }

    @Test
    void theStatusNeedsNoProcessAndLeadsThroughTheMove() {
        simulate(world -> {
            world.create(ORDERS, 1);
            world.copyAll();
            long copied = world.next.log(ORDERS, 0).end;
            world.old.produce(world.old.log(ORDERS, 0));

            MoveStatus alone = world.run(STATUS).status();
            assertThat(alone.topics())
                    .extracting(MoveStatus.Topic::stage, MoveStatus.Topic::lag)
                    .containsExactly(tuple(Stage.COPYING, world.old.log(ORDERS, 0).end - copied));
            assertThat(alone.topics().getFirst().writers()).isNotEmpty();
            assertThat(alone.next()).containsExactly("--follow");
            assertThat(world.next.log(ORDERS, 0).end).isEqualTo(copied);

            world.follow();
            assertThat(world.run(STATUS).status().next()).containsExactly("--finish", "--groups", ORDERS);
            finished(world.moveGroup(ORDERS, List.of()));
            assertThat(world.run(STATUS).status().next()).containsExactly("--finish", "--topics", ORDERS);
            finished(world.run(FINISH));
            MoveStatus done = world.run(STATUS).status();
            assertThat(done.next()).isEmpty();
            assertThat(done.groups()).extracting(MoveStatus.Group::cluster).containsExactly(Cluster.TARGET);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theStatusSoonSaysWhichClusterHangs(boolean followed) {
        simulate(world -> {
            world.create(ORDERS, 1);
            world.copyAll();
            if (followed) {
                world.follow();
            }
            world.run(STATUS);
            assertThat(world.command.awaited).isEmpty();

            List<Runnable> restores = world.next.nodes.values().stream()
                    .map(broker -> world.simulated.isolate(broker.machine()))
                    .toList();
            world.simulated.sleep(5_000);
            MoveWorld.Command status = world.start(STATUS);
            world.simulated.sleep(4_000);
            assertThat(status.awaited).containsOnly(Optional.of(world.next.bootstrapServers()));

            restores.forEach(Runnable::run);
            status.await();
            status.awaited.clear();
            world.simulated.sleep(5_000);
            assertThat(status.awaited).isEmpty();
        });
    }

    @Test
    void theStatusSoonSaysThatItWaitsForItsTurn() {
        simulate(world -> {
            follow(world);
            MoveWorld.Command finish = world.start(FINISH);
            finish.onEvent = event -> world.simulated.sleep(event == Event.HANDING_OVER ? 4_000 : 0);
            world.simulated.await(60_000, () -> finish.events.contains(Event.HANDING_OVER), () -> "No handover");

            assertThat(world.run(STATUS).state()).isEqualTo(Outcome.State.STATUS);
            assertThat(world.command.awaited).containsOnly(Optional.empty());
        });
    }

    @Test
    void theStatusShowsAGroupThatRunsOnTheWrongCluster() {
        simulate(world -> {
            follow(world);
            finished(world.moveGroup(CLICKS, List.of()));
            world.old.groups.active.add(CLICKS);
            world.next.groups.commit(ORDERS, ORDERS, 0, 0, -1);
            world.next.groups.active.add(ORDERS);

            Outcome outcome = world.run(STATUS);

            assertThat(outcome.errors())
                    .extracting(Finding::code, Finding::group)
                    .containsExactly(tuple("GROUP_ON_BOTH", CLICKS), tuple("GROUP_ON_BOTH", ORDERS));
            assertThat(outcome.status().groups())
                    .extracting(MoveStatus.Group::cluster)
                    .containsOnly(Cluster.BOTH);
            assertThat(outcome.status().next()).isEmpty();
        });
    }

    @Test
    void aTopicThatJoinsDoesNotBringBackTheFirstRate() {
        simulate(world -> {
            world.rate = 50_000L;
            follow(world);
            world.rate = 90_000L;
            world.run();
            world.rate = null;

            world.create("later", 1);
            world.simulated.sleep(15_000);

            assertThat(world.follower.events).contains(Event.JOINED);
            assertThat(world.run(STATUS).status().bytesPerSecond()).isEqualTo(90_000);
        });
    }

    @Test
    void theRateIsRememberedAndALaterCommandChangesIt() {
        simulate(world -> {
            world.create(ORDERS, 1);
            world.rate = 2_000L;
            world.copyAll();
            world.rate = null;
            world.follow();
            SourceLog log = world.old.log(ORDERS, 0);
            IntStream.range(0, 400).forEach(each -> log.appendBatch(1, 1_000));

            world.simulated.sleep(20_000);
            assertThat(world.next.log(ORDERS, 0).end).isLessThan(log.end - 200);
            assertThat(world.follower.reading().status().topics().getFirst().lagMs())
                    .isGreaterThan(10_000);
            assertThat(world.follower.reading().behind()).containsExactly(ORDERS);

            world.rate = Long.MAX_VALUE;
            assertThat(world.run().status().bytesPerSecond()).isNull();
            world.simulated.sleep(20_000);
            assertThat(world.next.log(ORDERS, 0).end).isEqualTo(log.end);
            assertThat(world.follower.reading().behind()).isEmpty();
        });
    }
}
