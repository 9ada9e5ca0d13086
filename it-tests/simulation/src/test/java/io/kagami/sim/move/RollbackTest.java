package io.kagami.sim.move;

import static io.kagami.protocol.move.MoveRequest.Option.ABANDON;
import static io.kagami.protocol.move.MoveRequest.Option.FINISH;
import static io.kagami.protocol.move.MoveRequest.Option.FORCE;
import static io.kagami.protocol.move.MoveRequest.Option.NO_ACLS;
import static io.kagami.protocol.move.MoveRequest.Option.ROLL_BACK;
import static io.kagami.protocol.move.MoveRequest.Option.START_OVER;
import static io.kagami.protocol.move.MoveRequest.Option.STATUS;
import static io.kagami.protocol.move.MoveRequest.Option.TWO_WAY;
import static io.kagami.protocol.move.MoveRequest.Option.YES;
import static io.kagami.sim.move.MoveWorld.errors;
import static io.kagami.sim.move.MoveWorld.finished;
import static io.kagami.sim.move.MoveWorld.offset;
import static io.kagami.sim.move.MoveWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.MoveStatus;
import io.kagami.protocol.move.MoveStatus.Cluster;
import io.kagami.protocol.move.MoveStatus.Stage;
import io.kagami.protocol.move.MoveView.Event;
import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.move.Selection;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.WriteFault;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code --roll-back} and {@code --two-way}. {@link MoveAudit} compares the clusters after each command, and each {@link Reader} what it gets. */
class RollbackTest {
    private static final String TOPIC = "orders";
    private static final List<String> TOPICS = List.of(TOPIC);
    private static final String GROUP = "legacy";

    private static void moved(MoveWorld world) {
        world.create(TOPIC, 1);
        finished(world.run(List.of("all"), YES, FINISH));
    }

    /** Returns a group that stays on the old cluster. */
    private static Reader twoWay(MoveWorld world) {
        world.create(TOPIC, 1);
        Reader reader = new Reader(world, GROUP, TOPIC);
        reader.comparesOnOldCluster = true;
        reader.resume();
        world.follow();
        Outcome outcome = finished(world.run(TOPICS, FINISH, TWO_WAY));
        assertThat(outcome.staying()).containsExactly(GROUP);
        assertThat(outcome.groups()).containsExactly(TOPIC);
        return reader;
    }

    private static void useNewCluster(MoveWorld world) {
        SourceLog log = world.next.log(TOPIC, 0);
        for (boolean commit : List.of(true, false)) {
            log.appendTransactional(900);
            log.endTransaction(900, commit);
        }
        new Application(world, TOPIC, false).writeToNewCluster(0);
        world.next.groups.commit(TOPIC, TOPIC, 0, log.end - 1, -1);
    }

    private static void awaitReader(MoveWorld world, Source on, Source writers) {
        world.simulated.await(
                120_000, () -> offset(on, GROUP, TOPIC, 0) == writers.log(TOPIC, 0).end, () -> "The reader stalls");
    }

    private static MoveStatus status(MoveWorld world) {
        world.simulated.sleep(10_000);
        Outcome outcome = world.run(STATUS);
        assertThat(outcome.errors()).isEmpty();
        return outcome.status();
    }

    @Test
    void aTopicReturnsWithOnlyItsNewRecordsAndMovesAgain() {
        simulate(world -> {
            moved(world);
            useNewCluster(world);
            SourceLog.Batch first = world.old.log(TOPIC, 0).history.firstEntry().getValue();

            assertThat(finished(world.rollBack(TOPICS)).groups()).containsExactly(TOPIC);
            assertThat(world.old.log(TOPIC, 0).history.firstEntry().getValue()).isSameAs(first);
            assertThat(status(world).topics())
                    .extracting(MoveStatus.Topic::stage)
                    .containsExactly(Stage.ROLLED_BACK);
            finished(world.rollBack(TOPICS));

            world.old.produce(world.old.log(TOPIC, 0));
            world.old.groups.commit(TOPIC, TOPIC, 0, world.old.log(TOPIC, 0).end, -1);
            assertThat(status(world).groups())
                    .extracting(MoveStatus.Group::cluster)
                    .containsExactly(Cluster.SOURCE);
            finished(world.run(FINISH));
            useNewCluster(world);
            finished(world.rollBack(TOPICS));
        });
    }

    @Test
    void aGroupThatStaysIsNotToldToStop() {
        simulate(world -> {
            twoWay(world);
            useNewCluster(world);
            awaitReader(world, world.old, world.next);

            assertThat(world.follower.warnings).extracting(Finding::code).doesNotContain("PUSH_ACTIVE_CONSUMERS");
        });
    }

    @Test
    void aRollbackWaitsForTheApplicationsOnTheNewCluster() {
        simulate(world -> {
            moved(world);
            Application application = new Application(world, TOPIC, false);
            application.switchOver();

            assertThat(errors(world.start(new Selection(TOPICS, List.of()), 20_000, ROLL_BACK)
                            .await()
                            .orElseThrow()))
                    .containsExactly("SOURCE_IN_USE");
            assertThat(world.run(STATUS).errors()).isEmpty();
            application.stop();
            finished(world.rollBack(TOPICS));
        });
    }

    @Test
    void aWriteToTheOldTopicOrItsReplacementRefusesTheRollback() {
        simulate(world -> {
            moved(world);
            useNewCluster(world);
            world.old.produce(world.old.log(TOPIC, 0));
            long end = world.old.log(TOPIC, 0).end;

            assertThat(errors(world.rollBack(TOPICS, FORCE))).containsExactly("SOURCE_CHANGED");
            assertThat(errors(world.run(TOPICS, FINISH, TWO_WAY))).containsExactly("SOURCE_CHANGED");
            assertThat(world.old.log(TOPIC, 0).end).isEqualTo(end);
            world.old.delete(TOPIC);
            world.old.create(TOPIC, 1);
            assertThat(errors(world.rollBack(TOPICS))).containsExactly("NO_TOPIC");
        });
    }

    @Test
    void aTopicThatTheNewClusterHasReplacedDoesNotReturn() {
        simulate(world -> {
            moved(world);
            world.next.delete(TOPIC);
            world.next.create(TOPIC, 1);
            world.next.produce(world.next.log(TOPIC, 0), 20);

            assertThat(errors(world.rollBack(TOPICS))).containsExactly("NO_TOPIC");
        });
    }

    @Test
    void aSourceThatDeniesTheWayBackRefusesTwoWayBeforeTheFinish() {
        simulate(world -> {
            world.create(TOPIC, 1);
            world.oldApis.deny(ResourceType.TOPIC, AclOperation.WRITE);

            assertThat(world.run(List.of("all"), YES).plan().rollbackNeeds()).hasSize(1);
            assertThat(errors(world.run(FINISH, TWO_WAY))).containsExactly("TARGET_DENIES");
            assertThat(world.receiptTopics()).isEmpty();
            finished(world.run(FINISH));
            assertThat(errors(world.rollBack(TOPICS))).containsExactly("TARGET_DENIES");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"retention.ms", "retention.bytes"})
    void aShortenedRetentionIsRefusedWhileTheApplicationsStillRun(String key) {
        simulate(world -> {
            moved(world);
            Map<String, String> configs = new TreeMap<>(world.next.configs.getOrDefault(TOPIC, Map.of()));
            Map<String, String> shorter = new TreeMap<>(configs);
            shorter.put(key, "360000000");
            world.next.configs.put(TOPIC, shorter);
            world.next.groups.active.add(TOPIC);
            assertThat(errors(world.rollBack(TOPICS))).containsExactly("HANDOVER_SHORTENS_RETENTION");

            world.next.groups.active.remove(TOPIC);
            world.next.configs.put(TOPIC, configs);
            assertThat(finished(world.rollBack(TOPICS)).warnings())
                    .noneMatch(warning -> warning.is(StatusCode.PUSH_CONFIG_DIFF));
        });
    }

    @Test
    void aGroupThatBeginsOnTheNewClusterAfterARollbackIsOnlyThere() {
        simulate(world -> {
            moved(world);
            finished(world.rollBack(TOPICS));
            world.next.groups.commit(GROUP, TOPIC, 0, 1, -1);

            Outcome outcome = world.run(STATUS);

            assertThat(errors(outcome)).containsExactly("GROUP_ON_BOTH");
            assertThat(outcome.status().groups())
                    .filteredOn(group -> group.group().equals(GROUP))
                    .map(MoveStatus.Group::cluster)
                    .containsExactly(MoveStatus.Cluster.TARGET);
        });
    }

    @Test
    void aRollbackBeginsAgainIfItLosesABrokerBeforeItsCopy() {
        simulate(world -> {
            moved(world);
            useNewCluster(world);
            Set<ApiKeys> lost = EnumSet.of(ApiKeys.LIST_OFFSETS);
            world.faults = request ->
                    lost.remove(ApiKeys.forId(request.apiKey())) ? WriteFault.LOST_RESPONSE : WriteFault.NONE;

            finished(world.rollBack(TOPICS));

            assertThat(lost).isEmpty();
        });
    }

    @Test
    void aRollbackOutwaitsAnElectionBeforeItsCopy() {
        simulate(world -> {
            moved(world);
            Set<ApiKeys> overtaken = EnumSet.of(ApiKeys.LIST_OFFSETS);
            world.old.onRequest = (client, request) -> {
                if (overtaken.remove(ApiKeys.forId(request.apiKey()))) {
                    SourceLog log = world.old.log(TOPIC, 0);
                    for (int before = log.leader; log.leader == before; ) {
                        world.old.elect(log);
                    }
                }
            };

            finished(world.rollBack(TOPICS));

            assertThat(overtaken).isEmpty();
        });
    }

    @Test
    void aRollbackNeedsItsRightsOnTheNewClusterToo() {
        simulate(world -> {
            moved(world);
            world.nextApis.denyCluster();
            assertThat(errors(world.rollBack(TOPICS, TWO_WAY))).containsExactly("TARGET_DENIES");

            world.next.unreadable.add(TOPIC);
            assertThat(errors(world.rollBack(TOPICS))).containsExactly("SOURCE_DENIES");
        });
    }

    @Test
    void protectedRecordsDoNotReturnToAnOpenClusterUnasked() {
        simulate(world -> {
            moved(world);
            MovePlanTest.allow(world.next, AclOperation.READ);
            world.old.acls.setErrorCode(Errors.SECURITY_DISABLED.code());

            assertThat(errors(world.rollBack(TOPICS))).containsExactly("ACLS_MISSING");
            assertThat(errors(world.run(TOPICS, FINISH, TWO_WAY))).containsExactly("ACLS_MISSING");
            finished(world.rollBack(TOPICS, NO_ACLS));
        });
    }

    @Test
    @Tag("full")
    void manyGroupsReturnAtOnce() {
        simulate(world -> {
            moved(world);
            List<String> groups = IntStream.range(0, 1_500)
                    .mapToObj(number -> "org.example.team-" + number + ".orders")
                    .toList();
            groups.forEach(group -> world.next.groups.commit(group, TOPIC, 0, 2, -1));

            assertThat(finished(world.rollBack(TOPICS)).groups()).containsAll(groups);

            assertThat(groups).allMatch(group -> offset(world.old, group, TOPIC, 0) == 2);
        });
    }

    @Test
    void aGroupReturnsOnlyWithAllThatItReads() {
        simulate(world -> {
            world.create("stock", 1);
            moved(world);
            world.next.groups.commit(TOPIC, "stock", 0, 1, -1);

            assertThat(errors(world.rollBack(TOPICS))).containsExactly("APPLICATION_SPLIT");
            finished(world.rollBack(List.of(TOPIC, "stock")));
            assertThat(offset(world.old, TOPIC, "stock", 0)).isEqualTo(1);
        });
    }

    @Test
    void aGroupStaysOnTheOldClusterAndMovesAndReturnsWhenItLikes() {
        simulate(world -> {
            Reader reader = twoWay(world);
            useNewCluster(world);
            awaitReader(world, world.old, world.next);
            MoveStatus status = status(world);
            assertThat(status.topics()).extracting(MoveStatus.Topic::stage).containsExactly(Stage.TWO_WAY);
            assertThat(status.groups())
                    .extracting(MoveStatus.Group::cluster)
                    .containsExactly(Cluster.SOURCE, Cluster.TARGET);
            assertThat(finished(world.run(FINISH)).staying()).containsExactly(GROUP);

            for (Source to : List.of(world.next, world.old)) {
                reader.stop();
                finished(to == world.next ? world.moveGroup(GROUP, List.of()) : world.rollBackGroup(GROUP, List.of()));
                reader.resume();
                useNewCluster(world);
                awaitReader(world, to, world.next);
                status(world);
            }
            finished(world.rollBack(TOPICS));
            status(world);
        });
    }

    @Test
    void aGroupThatHasStayedDoesNotKeepLateRecordsFromTheOldCluster() {
        simulate(world -> {
            twoWay(world);
            finished(world.rollBack(TOPICS));
            SourceLog log = world.next.log(TOPIC, 0);
            world.next.produce(log);

            assertThat(finished(world.rollBack(TOPICS)).warnings()).isEmpty();
            assertThat(world.old.log(TOPIC, 0).end).isEqualTo(log.end);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTrialOfAGroupThatHasStayedNeitherHoldsTheRollbackNorChangesIt(boolean twoWay) {
        simulate(world -> {
            twoWay(world);
            world.next.groups.commit(GROUP, TOPIC, 0, 0, -1);
            awaitReader(world, world.old, world.next);

            Outcome outcome = finished(twoWay ? world.rollBack(TOPICS, TWO_WAY) : world.rollBack(TOPICS));
            assertThat(outcome.staying()).isEmpty();
            assertThat(offset(world.old, GROUP, TOPIC, 0)).isEqualTo(world.old.log(TOPIC, 0).end);
        });
    }

    @Test
    void aRollbackThatDiesAsItsFetchBeginsStillFetchesOnlyWhatIsNew() {
        simulate(world -> {
            moved(world);
            useNewCluster(world);
            MoveWorld.Command rollback = world.start(new Selection(TOPICS, List.of()), MoveWorld.TIMEOUT_MS, ROLL_BACK);
            List<ApiKeys> asked = new ArrayList<>();
            world.faults = request -> {
                asked.add(ApiKeys.forId(request.apiKey()));
                // The plan compares the users last, and the node then looks the topic up.
                if (asked.getLast() == ApiKeys.METADATA && asked.contains(ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS)) {
                    world.simulated.scheduler().after(0, rollback.process::kill);
                }
                return WriteFault.NONE;
            };
            assertThat(rollback.await()).isEmpty();
            world.faults = request -> WriteFault.NONE;
            List<Long> fetched = new ArrayList<>();
            world.next.onRequest = (client, request) -> {
                // Only the node's copy has a fetch session.
                if (request instanceof FetchRequestData fetch && fetch.sessionEpoch() >= 0) {
                    fetch.topics()
                            .forEach(topic -> topic.partitions().forEach(part -> fetched.add(part.fetchOffset())));
                }
            };
            long finishedEnd = world.old.log(TOPIC, 0).end;

            finished(world.rollBack(TOPICS));

            assertThat(fetched).contains(finishedEnd);
        });
    }

    @Test
    void forceMovesNoIdleGroupThatMayStay() {
        simulate(world -> {
            world.create(TOPIC, 1);
            new Reader(world, GROUP, TOPIC);
            world.old.groups.active.add(GROUP);
            world.follow();
            world.simulated.sleep(30_000);

            assertThat(finished(world.run(FINISH, TWO_WAY, FORCE)).staying()).containsExactly(GROUP);
        });
    }

    @Test
    void aGroupThatHasMovedWithItsTopicCanStayOnTheNewCluster() {
        simulate(world -> {
            moved(world);
            world.next.groups.active.add(TOPIC);

            assertThat(finished(world.rollBack(TOPICS, TWO_WAY)).staying()).containsExactly(TOPIC);
            assertThat(status(world).groups())
                    .extracting(MoveStatus.Group::cluster)
                    .containsExactly(Cluster.TARGET);
            world.old.groups.commit(TOPIC, TOPIC, 0, 2, -1);
            assertThat(errors(world.run(STATUS))).containsExactly("GROUP_ON_BOTH");
        });
    }

    @Test
    void aGroupLeavesAForgottenProducerAlsoIfTheCopyToItHasNeverRun() {
        simulate(world -> {
            moved(world);
            finished(world.rollBack(TOPICS, TWO_WAY));
            SourceLog log = world.next.log(TOPIC, 0);
            long common = log.end;
            world.next.produce(log);
            world.next.groups.commit(GROUP, TOPIC, 0, log.end, -1);

            finished(world.rollBackGroup(GROUP, List.of()));
            assertThat(offset(world.old, GROUP, TOPIC, 0)).isEqualTo(common);
        });
    }

    @Test
    void aGroupThatBeganOnTheNewClusterNeedsTheCopyBackOnceItHasReturned() {
        simulate(world -> {
            moved(world);
            finished(world.run(FINISH, TWO_WAY));
            world.next.groups.commit(GROUP, TOPIC, 0, 1, -1);
            finished(world.rollBackGroup(GROUP, List.of()));

            assertThat(errors(world.run(TOPICS, ABANDON, TWO_WAY, YES))).containsExactly("APPLICATION_SPLIT");
        });
    }

    @Test
    void aCopyBackThatEndsAfterAnUnconfirmedHandoverCanBeContinued() {
        simulate(world -> {
            moved(world);
            useNewCluster(world);
            MoveWorld.Command rollback = world.start(new Selection(TOPICS, List.of()), MoveWorld.TIMEOUT_MS, ROLL_BACK);
            world.faults = request -> {
                // The groups' offsets follow the handover.
                if (request instanceof OffsetCommitRequestData && rollback.events.contains(Event.HANDING_OVER)) {
                    world.simulated.scheduler().after(0, rollback.process::kill);
                }
                return WriteFault.NONE;
            };
            assertThat(rollback.await()).isEmpty();
            world.faults = request -> WriteFault.NONE;

            assertThat(world.run(TOPICS, ABANDON, TWO_WAY, YES).state()).isEqualTo(Outcome.State.ABANDONED);
            status(world);
            useNewCluster(world);
            finished(world.moveGroup(TOPIC, List.of()));
            finished(world.rollBack(TOPICS));
        });
    }

    @Test
    void aRollbackDoesNotTakeAnEarlierCopyBackForASlowProducer() {
        simulate(world -> {
            moved(world);
            world.follow();
            finished(world.run(FINISH, TWO_WAY));
            for (int count = 0; count < 4; count++) {
                world.simulated.sleep(30_000);
                world.next.produce(world.next.log(TOPIC, 0));
            }
            world.simulated.sleep(2_000);
            assertThat(world.run(TOPICS, ABANDON, TWO_WAY, YES).state()).isEqualTo(Outcome.State.ABANDONED);

            finished(world.rollBack(TOPICS));
        });
    }

    @Test
    void aCopyBackWhoseEndHasDiedCanBeContinued() {
        simulate(world -> {
            moved(world);
            world.follow();
            finished(world.run(FINISH, TWO_WAY));
            useNewCluster(world);
            world.simulated.sleep(15_000);
            world.faults = request -> {
                // The move reads the end offsets once its push has ended.
                if (request instanceof ListOffsetsRequestData
                        && !world.oldApis.configs(TOPIC).get("retention.ms").equals("-1")) {
                    world.simulated.scheduler().after(0, world.command.process::kill);
                }
                return WriteFault.NONE;
            };
            assertThat(world.start(new Selection(TOPICS, List.of()), MoveWorld.TIMEOUT_MS, ABANDON, TWO_WAY, YES)
                            .await())
                    .isEmpty();
            world.faults = request -> WriteFault.NONE;

            assertThat(world.run(TOPICS, ABANDON, TWO_WAY, YES).state()).isEqualTo(Outcome.State.ABANDONED);
            status(world);
            finished(world.rollBack(TOPICS));
        });
    }

    @Test
    void aGroupThatWasMovedButNeverWentKeepsItsProgress() {
        simulate(world -> {
            twoWay(world);
            world.old.groups.commit(TOPIC, TOPIC, 0, 2, -1);
            assertThat(errors(world.run(STATUS))).containsExactly("GROUP_ON_BOTH");

            finished(world.rollBackGroup(TOPIC, List.of()));

            assertThat(offset(world.old, TOPIC, TOPIC, 0)).isEqualTo(2);
            status(world);
        });
    }

    @Test
    void theCopyBackEndsOnlyWithoutReadersAndARollbackContinuesIt() {
        simulate(world -> {
            Reader reader = twoWay(world);
            useNewCluster(world);
            awaitReader(world, world.old, world.next);

            assertThat(errors(world.run(TOPICS, START_OVER, YES))).containsExactly("TARGET_TOPIC_USED");
            assertThat(errors(world.run(TOPICS, ABANDON, TWO_WAY, YES))).containsExactly("APPLICATION_SPLIT");
            reader.stop();
            assertThat(errors(world.run(TOPICS, ABANDON, TWO_WAY, YES))).containsExactly("APPLICATION_SPLIT");
            finished(world.moveGroup(GROUP, List.of()));
            assertThat(world.run(TOPICS, ABANDON, TWO_WAY, YES).state()).isEqualTo(Outcome.State.ABANDONED);
            world.audit.checkConfigs(TOPIC);
            useNewCluster(world);
            assertThat(status(world).topics())
                    .extracting(MoveStatus.Topic::stage)
                    .containsExactly(Stage.FINISHED);

            finished(world.rollBack(TOPICS));
        });
    }

    @Test
    void aForgottenProducerStopsTheCopyBackAndNoRemedyDeletesTheOriginal() {
        simulate(world -> {
            twoWay(world).stop();
            useNewCluster(world);
            world.simulated.sleep(15_000);
            world.old.produce(world.old.log(TOPIC, 0));

            assertThat(world.run(STATUS).errors()).extracting(Finding::fix).containsExactly(Finding.Fix.END_COPY_BACK);
            assertThat(world.rollBack(TOPICS, FORCE).state()).isEqualTo(Outcome.State.FAILED);
            assertThat(errors(world.rollBack(TOPICS, START_OVER, YES))).containsExactly("TARGET_TOPIC_USED");
        });
    }

    enum Follower {
        NEVER,
        STOPPED,
        RUNS
    }

    /** The new cluster's applications then write more than the forgotten producer, so the old topic is not the longer one. */
    @ParameterizedTest
    @EnumSource
    void aRepeatedFinishFindsAForgottenProducerDuringTheCopyBack(Follower follower) {
        simulate(world -> {
            copyBack(world, follower);
            finished(world.run(FINISH));
            new Application(world, TOPIC, false).writeForgotten(world.old);
            useNewCluster(world);
            world.simulated.sleep(15_000);

            if (follower != Follower.STOPPED) {
                assertThat(world.run(STATUS).errors())
                        .extracting(Finding::fix)
                        .containsExactly(Finding.Fix.END_COPY_BACK);
            }
            assertThat(errors(world.run(FINISH))).containsExactly("SOURCE_CHANGED");
            assertThat(errors(world.run(FINISH, FORCE))).containsExactly("SOURCE_CHANGED");

            assertThat(world.run(TOPICS, ABANDON, TWO_WAY, YES).state()).isEqualTo(Outcome.State.ABANDONED);
            assertThat(errors(world.run(FINISH))).containsExactly("SOURCE_CHANGED");
            assertThat(MoveWorld.warnings(finished(world.run(FINISH, FORCE)))).contains("SOURCE_CHANGED");
        });
    }

    @ParameterizedTest
    @EnumSource
    void aRepeatedFinishDoesNotWaitForTheCopyBackIfTheOldTopicIsLonger(Follower follower) {
        simulate(world -> {
            copyBack(world, follower);
            SourceLog original = world.old.log(TOPIC, 0);
            while (original.end <= world.next.log(TOPIC, 0).end) {
                new Application(world, TOPIC, false).writeForgotten(world.old);
            }

            assertThat(errors(world.run(FINISH))).containsExactly("SOURCE_CHANGED");
        });
    }

    @Test
    void aRepeatedRollbackFindsAForgottenProducerDuringTheCopyForward() {
        simulate(world -> {
            moved(world);
            finished(world.rollBack(TOPICS, TWO_WAY));
            finished(world.rollBack(TOPICS));
            new Application(world, TOPIC, false).writeForgotten(world.next);
            IntStream.range(0, 3).forEach(any -> world.old.produce(world.old.log(TOPIC, 0)));

            assertThat(errors(world.run(STATUS))).containsExactly("PUSH_FOREIGN_WRITE");
            assertThat(errors(world.rollBack(TOPICS))).containsExactly("SOURCE_CHANGED");
        });
    }

    @Test
    void aRepeatedFinishFailsWhileTheCopyBackCannotConfirmItsRecords() {
        simulate(world -> {
            copyBack(world, Follower.STOPPED);
            new Application(world, TOPIC, false).writeForgotten(world.old);
            useNewCluster(world);
            world.next.refused = Errors.KAFKA_STORAGE_ERROR;

            assertThat(errors(world.run(FINISH))).containsExactly("NO_PROGRESS");
        });
    }

    private static void copyBack(MoveWorld world, Follower follower) {
        moved(world);
        finished(world.run(FINISH, TWO_WAY));
        if (follower != Follower.NEVER) {
            world.follow();
        }
        useNewCluster(world);
        world.simulated.sleep(15_000);
        if (follower == Follower.STOPPED) {
            world.follower.interrupt();
            world.follower.await();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aGroupThatHasReadAForgottenProducerContinuesWhereTheClustersPart(boolean copiesBack) {
        simulate(world -> {
            moved(world);
            world.follow();
            if (copiesBack) {
                finished(world.run(FINISH, TWO_WAY));
                useNewCluster(world);
                world.simulated.sleep(15_000);
            }
            SourceLog original = world.old.log(TOPIC, 0);
            long common = original.end;
            world.old.produce(original);
            world.old.groups.commit(GROUP, TOPIC, 0, original.end, -1);
            useNewCluster(world);

            assertThat(MoveWorld.warnings(finished(world.moveGroup(GROUP, List.of()))))
                    .contains("OFFSETS_DIFFER");

            assertThat(offset(world.next, GROUP, TOPIC, 0)).isEqualTo(common);
        });
    }

    @Test
    void theOldTopicLosesOnlyWhatItsOwnRetentionWouldDelete() {
        simulate(world -> {
            world.old.create(TOPIC, 1);
            world.old.configs.put(TOPIC, new TreeMap<>(Map.of("retention.ms", "3600000")));
            SourceLog original = world.old.log(TOPIC, 0);
            long nowMs = world.old.env.wallMs();
            LongStream.of(7_200_000, 7_100_000, 1_000).forEach(ageMs -> original.appendAt(nowMs - ageMs));
            world.follow();
            finished(world.run(TOPICS, FINISH, TWO_WAY));
            world.simulated.sleep(130_000);
            assertThat(original.start).isZero();

            world.next.log(TOPIC, 0).trim(3);
            world.next.log(TOPIC, 0).appendAt(world.old.env.wallMs());
            world.simulated.sleep(130_000);

            assertThat(original.start).isEqualTo(2);
            finished(world.rollBack(TOPICS));
        });
    }

    @Test
    void aRollbackThatMayReviveDeletedKeysMustBeAccepted() {
        simulate(world -> {
            for (String topic : List.of(TOPIC, "idle")) {
                world.create(topic, 1);
                world.old
                        .configs
                        .get(topic)
                        .putAll(Map.of("cleanup.policy", "compact", "delete.retention.ms", "100000"));
            }
            finished(world.run(List.of("all"), YES, FINISH));
            world.next.produce(world.next.log(TOPIC, 0));
            world.simulated.sleep(100_000);

            finished(world.rollBack(List.of("idle")));
            assertThat(errors(world.rollBack(TOPICS, FORCE))).containsExactly("COMPACTION_GAP");
            assertThat(MoveWorld.warnings(finished(world.rollBack(TOPICS, FORCE))))
                    .contains("COMPACTION_GAP");
        });
    }

    @Test
    void recordsThatAStayingGroupHasMissedAreReported() {
        simulate(world -> {
            world.create(TOPIC, 1);
            new Reader(world, GROUP, TOPIC).resume();
            finished(world.run(List.of("all"), YES, FINISH, TWO_WAY));
            SourceLog log = world.next.log(TOPIC, 0);
            world.next.produce(log);
            log.trim(log.end);

            world.follow();
            world.simulated.sleep(10_000);

            assertThat(world.follower.warnings).extracting(Finding::code).contains("RETENTION_GAP");
        });
    }

    @Test
    void readersOfTheOldTopicGetNothingForWhatTheNewClusterHasDeletedOrCompacted() {
        simulate(world -> {
            world.create(TOPIC, 1);
            world.old.configs.get(TOPIC).put("cleanup.policy", "compact,delete");
            finished(world.run(List.of("all"), YES, FINISH));
            SourceLog original = world.old.log(TOPIC, 0);
            SourceLog log = world.next.log(TOPIC, 0);
            long end = original.end;
            original.trim(end);
            world.next.produce(log, 2);
            log.trim(log.end);
            log.appendCompacted(30, 0, 0);
            world.next.produce(log);

            finished(world.rollBack(TOPICS));

            assertThat(MoveAudit.visible(original).tailMap(end))
                    .isEqualTo(MoveAudit.visible(log).tailMap(log.start));
        });
    }
}
