package io.kagami.sim.move;

import static io.kagami.protocol.move.MoveRequest.Option.ABANDON;
import static io.kagami.protocol.move.MoveRequest.Option.FINISH;
import static io.kagami.protocol.move.MoveRequest.Option.FORCE;
import static io.kagami.protocol.move.MoveRequest.Option.START_OVER;
import static io.kagami.protocol.move.MoveRequest.Option.YES;
import static io.kagami.sim.move.MoveWorld.errors;
import static io.kagami.sim.move.MoveWorld.finished;
import static io.kagami.sim.move.MoveWorld.simulate;
import static io.kagami.sim.move.MoveWorld.warnings;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.Placeholders;
import io.kagami.protocol.move.MoveView.Event;
import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.move.Outcome.State;
import io.kagami.protocol.move.Selection;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Transactions;
import io.kagami.sim.source.WriteFault;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Test;

/** Whole commands of a move. {@link MoveAudit} compares the clusters after each, so a scenario asserts only the decision. */
class MoveTest {
    private static final String TOPIC = "orders";

    private static void copied(MoveWorld world) {
        world.create(TOPIC, 2);
        world.copyAll();
    }

    private static void moved(MoveWorld world) {
        world.create(TOPIC, 2);
        finished(world.run(List.of("all"), YES, FINISH));
    }

    /** Runs the action once, when the move first sets a group's offsets on the target. */
    private static void atCommit(MoveWorld world, Runnable action) {
        world.faults = request -> {
            if (request instanceof OffsetCommitRequestData) {
                world.faults = later -> WriteFault.NONE;
                world.simulated.scheduler().after(0, action);
            }
            return WriteFault.NONE;
        };
    }

    @Test
    void aFinishWaitsForTheApplications() {
        simulate(world -> {
            world.create(TOPIC, 2);
            Application application = new Application(world, TOPIC, true);
            application.start(500);
            world.copyAll();

            Outcome early = world.start(Selection.NONE, 10_000, FINISH).await().orElseThrow();
            assertThat(errors(early)).containsExactly("SOURCE_IN_USE");
            assertThat(early.users().groups()).containsExactly(TOPIC);

            application.stop();
            finished(world.run(FINISH));
        });
    }

    @Test
    void onlyForceFinishesBesideASilentMember() {
        simulate(world -> {
            copied(world);
            world.old.groups.active.add(TOPIC);

            assertThat(errors(
                            world.start(Selection.NONE, 10_000, FINISH).await().orElseThrow()))
                    .containsExactly("SOURCE_IN_USE");
            finished(world.run(FINISH, FORCE));
        });
    }

    @Test
    void theRecordsOfAPartitionThatWasAddedAfterTheFinishAreCopied() {
        simulate(world -> {
            moved(world);
            world.old.addPartition(TOPIC, world.old.topics.get(TOPIC));
            world.old.produce(world.old.log(TOPIC, 2));

            assertThat(errors(world.run())).containsExactly("SOURCE_CHANGED");
            assertThat(warnings(finished(world.run(FINISH)))).isEmpty();
            assertThat(world.command.events).contains(Event.REOPENED);
        });
    }

    @Test
    void aRepeatedFinishGivesNoReceiptForATopicThatTheTargetHasLost() {
        simulate(world -> {
            world.create("other", 1);
            moved(world);
            world.next.delete(TOPIC);

            assertThat(errors(world.run(List.of(TOPIC), FINISH))).containsExactly("PUSH_TARGET_REPLACED");
            assertThat(finished(world.run(FINISH)).topics()).containsExactly("other");
            world.next.create(TOPIC, 2);
            assertThat(errors(world.run(List.of(TOPIC), FINISH))).containsExactly("PUSH_TARGET_REPLACED");
            finished(world.run(List.of(TOPIC), START_OVER, YES, FINISH));
        });
    }

    @Test
    void allRecordsOfASourceTopicThatWasRecreatedAfterTheFinishAreLate() {
        simulate(world -> {
            moved(world);
            world.old.delete(TOPIC);
            finished(world.run(FINISH));
            world.old.create(TOPIC, 2);
            world.old.log(TOPIC, 0).appendBatch(1, 10);

            assertThat(errors(world.run(FINISH))).containsExactly("SOURCE_CHANGED");
            assertThat(world.command.events).doesNotContain(Event.REOPENED);
        });
    }

    @Test
    void aRepeatedFinishFindsAGroupThatHasCommittedOnTheSourceSince() {
        simulate(world -> {
            moved(world);
            world.old.groups.commit(TOPIC, TOPIC, 0, 2, -1);

            assertThat(errors(world.run(FINISH))).containsExactly("GROUP_ON_BOTH");
            finished(world.moveGroup(TOPIC, List.of()));
            finished(world.run(FINISH));
            assertThat(MoveWorld.offset(world.next, TOPIC, TOPIC, 0)).isEqualTo(2);
        });
    }

    @Test
    void lateRecordsAreNotCopiedIntoATopicThatIsInUse() {
        simulate(world -> {
            moved(world);
            new Application(world, TOPIC, false).writeToNewCluster(0);
            world.old.produce(world.old.log(TOPIC, 1));

            assertThat(errors(world.run(FINISH, FORCE))).containsExactly("SOURCE_CHANGED");
            assertThat(world.command.events).doesNotContain(Event.REOPENED);
            world.old.produce(world.old.log(TOPIC, 1));
            assertThat(errors(world.run(FINISH, FORCE))).containsExactly("SOURCE_CHANGED");
            assertThat(warnings(finished(world.run(FINISH, FORCE)))).containsExactly("SOURCE_CHANGED");
        });
    }

    @Test
    void lateRecordsAreNotCopiedIntoATopicThatAGroupHasRead() {
        simulate(world -> {
            moved(world);
            world.next.groups.commit(TOPIC, TOPIC, 0, 2, -1);
            world.old.produce(world.old.log(TOPIC, 1));

            assertThat(errors(world.run(FINISH))).containsExactly("SOURCE_CHANGED");
            assertThat(world.command.events).doesNotContain(Event.REOPENED);
        });
    }

    @Test
    void anApplicationThatStartsWhileLateRecordsAreCopiedKeepsItsTopic() {
        simulate(world -> {
            moved(world);
            world.old.produce(world.old.log(TOPIC, 0));
            MoveWorld.Command command = world.start(FINISH);
            world.faults = request -> {
                if (request instanceof IncrementalAlterConfigsRequestData alter && !alter.validateOnly()) {
                    world.faults = later -> WriteFault.NONE;
                    world.simulated
                            .scheduler()
                            .after(0, () -> new Application(world, TOPIC, false).writeToNewCluster(0));
                }
                return WriteFault.NONE;
            };

            Outcome outcome = command.await().orElseThrow();
            assertThat(command.events).contains(Event.REOPENED);
            assertThat(errors(outcome)).containsExactly("SOURCE_CHANGED");
            assertThat(outcome.unfinished()).isEmpty();
            assertThat(world.receiptTopics()).containsExactly(TOPIC);
            world.audit.checkConfigs(TOPIC);
        });
    }

    @Test
    void aRecreatedSourceTopicLeavesTheLastCopyOnTheTarget() {
        simulate(world -> {
            copied(world);
            Uuid copy = world.next.topics.get(TOPIC).id;
            world.old.delete(TOPIC);
            assertThat(errors(world.run(List.of(TOPIC), START_OVER, YES))).containsExactly("ERROR");
            world.old.create(TOPIC, 2).partitions.forEach(log -> world.old.produce(log, 20));

            assertThat(errors(world.run(FINISH))).containsExactly("TOPIC_RECREATED");
            assertThat(errors(world.run(List.of(TOPIC), START_OVER, YES))).containsExactly("TARGET_TOPIC_USED");
            assertThat(world.next.topics.get(TOPIC).id).isEqualTo(copy);
        });
    }

    @Test
    void aTopicThatSomebodyElseWritesIsAbandonedAsItIs() {
        simulate(world -> {
            copied(world);
            new Application(world, TOPIC, false).writeToNewCluster(0);
            Map<String, String> configs = world.nextApis.configs(TOPIC);

            assertThat(warnings(world.run(ABANDON, YES))).containsExactly("TARGET_TOPIC_USED");
            assertThat(world.nextApis.configs(TOPIC)).isEqualTo(configs);
        });
    }

    @Test
    void aCommandThatDiesWhileItAbandonsLeavesATopicThatCanFinish() {
        simulate(world -> {
            copied(world);
            MoveWorld.Command command = world.start(ABANDON, YES);
            world.faults = request -> {
                // The move reads the target's end offsets once its push has ended.
                if (request instanceof ListOffsetsRequestData
                        && !world.nextApis.configs(TOPIC).get("retention.ms").equals("-1")) {
                    world.simulated.scheduler().after(0, command.process::kill);
                }
                return WriteFault.NONE;
            };

            assertThat(command.await()).isEmpty();
            world.faults = request -> WriteFault.NONE;
            finished(world.run(FINISH));
        });
    }

    @Test
    void aCommitDuringTheSwitchIsAcceptedOnlyByALaterCommand() {
        simulate(world -> {
            copied(world);
            atCommit(world, () -> world.old.groups.commit(TOPIC, TOPIC, 0, 2, -1));

            assertThat(errors(world.run(FINISH, FORCE))).containsExactly("OFFSETS_DIFFER");
            world.next.groups.commit(TOPIC, TOPIC, 0, 0, -1);
            assertThat(errors(world.run(FINISH))).containsExactly("OFFSETS_DIFFER");
            assertThat(world.receiptTopics()).isEmpty();
            assertThat(warnings(finished(world.run(FINISH, FORCE)))).containsExactly("OFFSETS_DIFFER");
        });
    }

    @Test
    void aLaterCommandSetsTheOffsetsAgainIfTheGroupHasNotUsedTheTarget() {
        simulate(world -> {
            copied(world);
            atCommit(world, () -> world.old.groups.commit(TOPIC, TOPIC, 0, 2, -1));

            assertThat(errors(world.run(FINISH))).containsExactly("OFFSETS_DIFFER");
            assertThat(warnings(finished(world.run(FINISH)))).isEmpty();
            assertThat(MoveWorld.offset(world.next, TOPIC, TOPIC, 0)).isEqualTo(2);
        });
    }

    @Test
    void aCommandThatIsKilledInItsHandoverIsFinishedByTheNext() {
        simulate(world -> {
            copied(world);
            atCommit(world, () -> {
                world.machine.losePower();
                world.old.produce(world.old.log(TOPIC, 0));
            });

            assertThat(world.start(FINISH).await()).isEmpty();
            assertThat(world.receiptTopics()).isEmpty();
            assertThat(warnings(finished(world.run(FINISH)))).isEmpty();
        });
    }

    @Test
    void aGroupWithMembersOnTheTargetHoldsTheFinish() {
        simulate(world -> {
            copied(world);
            world.next.groups.active.add(TOPIC);
            world.next.groups.subscriptions.put(TOPIC, List.of(TOPIC));

            assertThat(errors(
                            world.start(Selection.NONE, 10_000, FINISH).await().orElseThrow()))
                    .containsExactly("NO_PROGRESS", "HANDOVER_TARGET_GROUPS");
            assertThat(world.command.events).doesNotContain(Event.HANDING_OVER);
        });
    }

    @Test
    void lostRecordsMustBeReportedBeforeTheyAreAccepted() {
        simulate(world -> {
            copied(world);
            SourceLog log = world.old.log(TOPIC, 0);
            world.old.produce(log, 2);
            log.trim(log.end);

            assertThat(errors(world.run(FINISH, FORCE))).containsExactly("RETENTION_GAP");
            assertThat(errors(world.run(FINISH))).containsExactly("RETENTION_GAP");
            assertThat(warnings(finished(world.run(FINISH, FORCE)))).contains("RETENTION_GAP");
        });
    }

    /** The source is a Kagami cluster that has lost records. */
    @Test
    void theCopyPassesDamageOfTheSourceAndTheFinishRequiresItsAcceptance() {
        simulate(world -> {
            copied(world);
            for (SourceLog log : world.old.logs(TOPIC)) {
                for (int loss = 0; loss < 2; loss++) {
                    log.put(MemoryRecords.readableRecords(Placeholders.range(log.end, log.end + 3, log.epoch)));
                    world.old.produce(log, 2);
                }
            }

            assertThat(errors(world.run(FINISH, FORCE))).containsExactly("DAMAGE_LOST");
            assertThat(errors(world.run(FINISH))).containsExactly("DAMAGE_LOST");
            assertThat(warnings(finished(world.run(FINISH, FORCE)))).contains("DAMAGE_LOST");
            assertThat(world.next.log(TOPIC, 0).end).isEqualTo(world.old.log(TOPIC, 0).end);
        });
    }

    @Test
    void theTopicsOfAGroupFinishTogether() {
        simulate(world -> {
            world.create("stock", 1);
            world.old.groups.commit(TOPIC, "stock", 0, 1, -1);
            world.create(TOPIC, 1);

            assertThat(errors(world.run(List.of(TOPIC), YES))).containsExactly("APPLICATION_SPLIT");
            assertThat(world.next.topics).containsOnlyKeys(Transactions.OFFSETS, Transactions.STATES);
            world.copyAll();
            assertThat(errors(world.run(List.of(TOPIC), FINISH))).containsExactly("APPLICATION_SPLIT");
        });
    }

    @Test
    void aTopicThatAppearsDuringTheSwitchMovesToo() {
        simulate(world -> {
            copied(world);
            atCommit(world, () -> world.create("refunds", 1));

            assertThat(finished(world.run(FINISH)).topics()).containsExactly(TOPIC, "refunds");
        });
    }

    @Test
    void aTargetTopicThatIsWrittenDuringThePromptIsRefused() {
        simulate(world -> {
            world.create(TOPIC, 1);
            MoveWorld.Command command = world.start(new Selection(List.of("all"), List.of()), MoveWorld.TIMEOUT_MS);
            command.onQuestion = question ->
                    world.next.produce(world.next.create(TOPIC, 1).partitions.getFirst());

            assertThat(errors(command.await().orElseThrow())).containsExactly("TARGET_TOPIC_USED");
            assertThat(world.next.configs).doesNotContainKey(TOPIC);
        });
    }

    @Test
    void startingOverDeletesNoRecordThatOnlyTheTargetHas() {
        simulate(world -> {
            copied(world);
            MoveWorld.Command command =
                    world.start(new Selection(List.of(TOPIC), List.of()), MoveWorld.TIMEOUT_MS, START_OVER);
            command.onQuestion = question -> new Application(world, TOPIC, false).writeToNewCluster(0);

            assertThat(errors(command.await().orElseThrow())).containsExactly("TARGET_TOPIC_USED");
            assertThat(world.run(List.of(TOPIC), START_OVER, YES).state()).isEqualTo(State.REFUSED);
        });
    }

    @Test
    void anAbandonedTopicFinishesOnlyAfterStartingOver() {
        simulate(world -> {
            copied(world);
            Uuid first = world.next.topics.get(TOPIC).id;

            assertThat(world.run(ABANDON, YES).state()).isEqualTo(State.ABANDONED);
            assertThat(errors(world.run(FINISH))).containsExactly("ABANDONED");
            finished(world.run(List.of(TOPIC), START_OVER, YES, FINISH));
            assertThat(world.next.topics.get(TOPIC).id).isNotEqualTo(first);
        });
    }

    @Test
    void anOutageEndsTheCommandOnlyAfterItsTimeout() {
        simulate(world -> {
            copied(world);
            MoveWorld.Command command = world.start(Selection.NONE, 60_000, FINISH);
            command.onEvent = event -> world.old.stopAll();
            long beganMs = world.simulated.scheduler().nowMs();

            assertThat(errors(command.await().orElseThrow())).containsExactly("NO_PROGRESS");
            assertThat(world.simulated.scheduler().nowMs() - beganMs).isGreaterThan(60_000);
        });
    }
}
