package io.kagami.sim.move;

import static io.kagami.protocol.move.MoveRequest.Option.ABANDON;
import static io.kagami.protocol.move.MoveRequest.Option.FINISH;
import static io.kagami.protocol.move.MoveRequest.Option.FORCE;
import static io.kagami.protocol.move.MoveRequest.Option.START_OVER;
import static io.kagami.protocol.move.MoveRequest.Option.YES;
import static io.kagami.sim.move.MoveWorld.errors;
import static io.kagami.sim.move.MoveWorld.finished;
import static io.kagami.sim.move.MoveWorld.offset;
import static io.kagami.sim.move.MoveWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.move.Selection;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.TransactionalId;
import io.kagami.sim.source.Transactions;
import io.kagami.sim.source.WriteFault;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** {@code --finish --groups}. Each {@link Reader} checks its offsets and what it gets. */
class GroupsFirstTest {
    private static final String TOPIC = "orders";
    private static final String GROUP = "billing, eu.1";
    private static final List<String> NO_TOPICS = List.of();

    private static Reader copied(MoveWorld world) {
        world.create(TOPIC, 1);
        Reader reader = new Reader(world, GROUP, TOPIC);
        world.copyAll();
        return reader;
    }

    private static Reader moved(MoveWorld world) {
        Reader reader = copied(world);
        finished(world.moveGroup(GROUP, NO_TOPICS));
        return reader;
    }

    private static Outcome moveBriefly(MoveWorld world, String group) {
        return world.start(Selection.NONE, List.of(group), 15_000, FINISH)
                .await()
                .orElseThrow();
    }

    private static void awaitEnd(MoveWorld world) {
        world.simulated.await(
                120_000,
                () -> offset(world.next, GROUP, TOPIC, 0) == world.old.log(TOPIC, 0).end,
                () -> "The reader stalls");
    }

    @Test
    void aGroupMovesWhileItsTopicIsWrittenAndTheFinishLeavesItAlone() {
        simulate(world -> {
            Reader reader = copied(world);
            Application writer = new Application(world, TOPIC, true);
            writer.start(300);
            reader.start(world.old);
            world.follow();
            Outcome early = moveBriefly(world, GROUP);
            assertThat(errors(early)).containsExactly("SOURCE_IN_USE");
            assertThat(early.users().groups()).containsExactly(GROUP);

            reader.stop();
            Outcome outcome = finished(world.moveGroup(GROUP, NO_TOPICS));
            assertThat(outcome.groups()).containsExactly(GROUP);
            assertThat(outcome.unfinished()).containsExactly(TOPIC);
            assertThat(world.next.groups.committed.get(GROUP).values())
                    .extracting(GroupPosition::metadata)
                    .containsExactly("of " + GROUP);
            reader.start(world.next);
            world.simulated.sleep(10_000);
            writer.stop();
            awaitEnd(world);
            assertThat(reader.received).isPositive();

            assertThat(finished(world.run(FINISH)).warnings())
                    .extracting(Finding::code)
                    .doesNotContain("HANDOVER_SKIPS_GROUPS");
            world.old.produce(world.old.log(TOPIC, 0));
            finished(world.run(FINISH));
            awaitEnd(world);
        });
    }

    @Test
    void aConfigThatTheTargetDoesNotKnowKeepsNoOtherFromBeingCopied() {
        simulate(world -> {
            world.old.versionsMax.put(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 1);
            world.next.versionsMax.put(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 1);
            copied(world);
            world.old.groups.configs.put(GROUP, Map.of("described", "1", "hidden", "2", "unknown", "3"));
            world.next.groups.defaults.put("described", "0");
            world.next.groups.unknownKeys.add("unknown");

            assertThat(finished(world.moveGroup(GROUP, NO_TOPICS)).warnings())
                    .extracting(Finding::code)
                    .contains("HANDOVER_GROUP_CONFIGS");
            assertThat(world.next.groups.configs.get(GROUP)).isEqualTo(Map.of("described", "1", "hidden", "2"));
        });
    }

    @Test
    void aGroupWaitsUntilTheTargetHasItsOffset() {
        simulate(world -> {
            copied(world);
            SourceLog log = world.old.log(TOPIC, 0);
            log.appendTransactional(900);
            world.old.groups.commit(TOPIC, TOPIC, 0, log.end, -1);

            assertThat(errors(moveBriefly(world, TOPIC))).contains("NO_PROGRESS");
            assertThat(offset(world.next, TOPIC, TOPIC, 0)).isEqualTo(-1);
            log.endTransaction(900, true);
            finished(moveBriefly(world, TOPIC));
        });
    }

    @Test
    void aReaderGetsNeitherFillersNorEmptyRecords() {
        simulate(world -> {
            world.create(TOPIC, 1);
            SourceLog log = world.old.log(TOPIC, 0);
            world.old.configs.get(TOPIC).put("cleanup.policy", "compact,delete");
            log.appendCompacted(40, 0, 0);
            world.old.produce(log);
            Reader reader = new Reader(world, GROUP, TOPIC);
            world.follow();
            finished(world.moveGroup(GROUP, NO_TOPICS));
            reader.start(world.next);

            log.appendCompacted(40, 0, 0);
            world.old.produce(log);
            awaitEnd(world);

            world.follower.interrupt();
            world.follower.await();
            world.old.produce(log, 20);
            log.trim(log.end);
            world.old.produce(log);
            long end = world.next.log(TOPIC, 0).end;
            world.follow();
            awaitEnd(world);
            assertThat(MoveAudit.visible(world.next.log(TOPIC, 0)).subMap(end, log.start))
                    .isEmpty();
        });
    }

    @Test
    void aGroupThatCommitsWhileItsOffsetsAreSetGetsTheLaterOnes() {
        simulate(world -> {
            copied(world);
            world.faults = request -> {
                if (request instanceof OffsetCommitRequestData) {
                    world.faults = later -> WriteFault.NONE;
                    world.old.groups.commit(TOPIC, TOPIC, 0, 2, -1);
                }
                return WriteFault.NONE;
            };

            finished(world.moveGroup(TOPIC, NO_TOPICS));

            assertThat(offset(world.next, TOPIC, TOPIC, 0)).isEqualTo(2);
        });
    }

    @Test
    void aFinishCompletesTheMoveOfAGroupWhoseCommandWasKilled() {
        simulate(world -> {
            copied(world);
            world.faults = request -> {
                if (request instanceof OffsetCommitRequestData) {
                    world.faults = later -> WriteFault.NONE;
                    world.simulated.scheduler().after(0, world.command.process::kill);
                }
                return WriteFault.NONE;
            };
            assertThat(world.start(Selection.NONE, List.of(TOPIC), MoveWorld.TIMEOUT_MS, FINISH)
                            .await())
                    .isEmpty();
            world.old.groups.commit(TOPIC, TOPIC, 0, 2, -1);

            finished(world.run(FINISH));

            assertThat(offset(world.next, TOPIC, TOPIC, 0)).isEqualTo(2);
        });
    }

    @Test
    void offsetsThatSomebodyElseHasSetAreReplacedOnlyByForce() {
        simulate(world -> {
            copied(world);
            world.next.groups.commit(GROUP, TOPIC, 0, 2, -1);

            assertThat(errors(world.moveGroup(GROUP, NO_TOPICS))).containsExactly("HANDOVER_TRIAL_COMMITS");
            finished(world.moveGroup(GROUP, NO_TOPICS, FORCE));
        });
    }

    @Test
    void aGroupOnBothClustersHoldsItsTopicUntilThatIsAccepted() {
        simulate(world -> {
            Reader reader = moved(world);
            reader.start(world.next);
            awaitEnd(world);
            reader.commitOnOldCluster();

            assertThat(errors(world.run(FINISH, FORCE))).containsExactly("GROUP_ON_BOTH");
            assertThat(errors(world.moveGroup(GROUP, NO_TOPICS))).containsExactly("GROUP_ON_BOTH");
            finished(world.moveGroup(GROUP, NO_TOPICS, FORCE));
            finished(world.run(FINISH));
            assertThat(offset(world.next, GROUP, TOPIC, 0)).isEqualTo(world.old.log(TOPIC, 0).end);
        });
    }

    @Test
    void aTopicThatAMovedGroupReadsIsNeitherAbandonedNorDeleted() {
        simulate(world -> {
            moved(world);

            assertThat(errors(world.run(List.of(TOPIC), ABANDON, YES))).containsExactly("APPLICATION_SPLIT");
            assertThat(errors(world.run(List.of(TOPIC), START_OVER, YES))).containsExactly("APPLICATION_SPLIT");
            finished(world.rollBackGroup(GROUP, NO_TOPICS));
            assertThat(world.run(List.of(TOPIC), START_OVER, YES).state()).isEqualTo(Outcome.State.CAUGHT_UP);
            finished(world.run(FINISH));
            assertThat(offset(world.next, GROUP, TOPIC, 0)).isZero();
        });
    }

    @Test
    void aGroupMovesOnlyIfTheTargetHasAllThatItReads() {
        simulate(world -> {
            world.create(TOPIC, 1);
            world.create("other", 1);
            world.run(List.of(TOPIC), YES);
            world.old.groups.commit(TOPIC, "other", 0, 1, -1);

            assertThat(errors(world.moveGroup("misspelled", NO_TOPICS))).containsExactly("NO_GROUP");
            assertThat(errors(world.moveGroup(TOPIC, NO_TOPICS))).containsExactly("APPLICATION_SPLIT");
            finished(world.start(
                            new Selection(NO_TOPICS, List.of("other")), List.of(TOPIC), MoveWorld.TIMEOUT_MS, FINISH)
                    .await()
                    .orElseThrow());
        });
    }

    @Test
    void aGroupDoesNotMoveOverRecordsThatWereLostUnseen() {
        simulate(world -> {
            copied(world);
            SourceLog log = world.old.log(TOPIC, 0);
            world.old.produce(log, 2);
            log.trim(log.end);

            assertThat(errors(world.moveGroup(GROUP, NO_TOPICS, FORCE))).containsExactly("RETENTION_GAP");
            finished(world.moveGroup(GROUP, NO_TOPICS, FORCE));
        });
    }

    /** The group {@code enricher} reads {@code orders}, and writes {@code enriched} in the transactions that commit its offsets. */
    private static void exactlyOnce(MoveWorld world) {
        world.create(TOPIC, 1);
        world.old.create("enriched", 1);
        TransactionalId producer = world.transactions.register("worker-7", 900, 0, 1);
        producer.begin();
        producer.send(
                new TopicPartition("enriched", 0),
                world.old.log("enriched", 0),
                new SimpleRecord(world.old.env.wallMs(), new byte[1]));
        producer.sendOffsets("enricher", Map.of(new TopicPartition(TOPIC, 0), 2L));
        world.simulated.sleep(5_000);
        producer.end(true);
        producer.awaitCompletion();
        world.copyAll();
    }

    @Test
    void anExactlyOnceApplicationMovesWithItsOutput() {
        simulate(world -> {
            exactlyOnce(world);

            assertThat(errors(world.moveGroup("enricher", NO_TOPICS, FORCE))).containsExactly("APPLICATION_SPLIT");
            assertThat(errors(world.run(List.of("enriched"), FINISH, FORCE))).containsExactly("APPLICATION_SPLIT");
            finished(world.moveGroup(TOPIC, NO_TOPICS));

            Outcome outcome = finished(world.moveGroup("enricher", List.of("enriched")));
            assertThat(outcome.unfinished()).containsExactly(TOPIC);
            assertThat(offset(world.next, "enricher", TOPIC, 0)).isEqualTo(2);
        });
    }

    @Test
    void aSourceThatHidesItsCommitsLetsNoPossibleHalfMove() {
        simulate(world -> {
            exactlyOnce(world);
            world.old.hidden.put(Transactions.OFFSETS, Errors.TOPIC_AUTHORIZATION_FAILED);

            assertThat(errors(world.moveGroup("enricher", NO_TOPICS, FORCE))).containsExactly("SOURCE_DENIES");
            assertThat(errors(world.run(List.of("enriched"), FINISH))).containsExactly("SOURCE_DENIES");
            finished(world.run(FINISH));
        });
    }
}
