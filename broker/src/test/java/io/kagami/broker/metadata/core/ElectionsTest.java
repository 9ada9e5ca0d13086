package io.kagami.broker.metadata.core;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ConfigRecord.TopicConfigChanged;
import io.kagami.broker.metadata.core.PartitionImage.EpochStart;
import io.kagami.broker.metadata.core.PartitionImage.LogEnd;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerRegistered;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerUnfenced;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerUnregistered;
import io.kagami.broker.metadata.core.ReplicationChange.Discard;
import io.kagami.broker.metadata.core.ReplicationChange.Failure;
import io.kagami.broker.metadata.core.ReplicationChange.IsrChange;
import io.kagami.broker.metadata.core.ReplicationChange.LeadersElected;
import io.kagami.broker.metadata.core.ReplicationChange.LogEndReport;
import io.kagami.broker.metadata.core.ReplicationChange.LogEndsReported;
import io.kagami.broker.metadata.core.ReplicationChange.LostLogsDiscarded;
import io.kagami.broker.metadata.core.ReplicationChange.PartitionsReassigned;
import io.kagami.broker.metadata.core.ReplicationChange.Reassignment;
import io.kagami.broker.metadata.core.ReplicationChange.ReplicasFailed;
import io.kagami.broker.metadata.core.TopicRecord.TopicCreated;
import io.kagami.mirror.core.Desired;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ElectionsTest {
    private TestCluster cluster = TestCluster.of(4).withTopic("t", 2, 1, 2, 3);

    /** Each step is a verb and its numbers. */
    private void play(String steps) {
        for (String step : steps.split("; ")) {
            String[] words = step.split(" ");
            Integer[] numbers =
                    Arrays.stream(words).skip(1).map(Integer::valueOf).toArray(Integer[]::new);
            switch (words[0]) {
                case "fence" -> Arrays.stream(numbers).forEach(cluster::fence);
                case "restart" -> cluster.restart(numbers[0], true);
                case "crash" -> cluster.restart(numbers[0], false);
                case "register" ->
                    cluster.apply(new BrokerRegistered(TestCluster.node(numbers[0], numbers[0], null), -1));
                case "unfence" -> Arrays.stream(numbers).forEach(cluster::unfence);
                case "discard" ->
                    cluster.apply(new LostLogsDiscarded(
                            numbers[0],
                            cluster.epoch(numbers[0]),
                            List.of(new Discard(PARTITION, cluster.partition().partitionEpoch()))));
                case "isr" -> cluster.changeIsr(numbers);
                case "end" ->
                    cluster.apply(new LogEndsReported(
                            numbers[0],
                            cluster.epoch(numbers[0]),
                            List.of(new LogEndReport(
                                    PARTITION, cluster.partition().leaderEpoch(), logEnd(numbers)))));
                case "preferred", "unclean" ->
                    cluster.apply(new LeadersElected(words[0].equals("unclean"), List.of(PARTITION)));
                case "allow-unclean" -> configure("unclean.leader.election.enable", "true");
                case "min-isr" -> configure("min.insync.replicas", words[1]);
                case "reassign" ->
                    cluster.apply(new PartitionsReassigned(List.of(new Reassignment(PARTITION, List.of(numbers)))));
                default ->
                    cluster.apply(new ReplicasFailed(
                            numbers[0], cluster.epoch(numbers[0]), Failure.valueOf(words[0]), List.of(PARTITION)));
            }
        }
    }

    /** After the broker, the last epoch and the end offset come pairs of an epoch and its start, newest first. */
    private static LogEnd logEnd(Integer[] numbers) {
        List<EpochStart> epochs = new ArrayList<>();
        for (int i = 3; i < numbers.length; i += 2) {
            epochs.add(new EpochStart(numbers[i], numbers[i + 1]));
        }
        return new LogEnd(numbers[1], numbers[2], epochs, 0, 0);
    }

    private void configure(String key, String value) {
        cluster.apply(new TopicConfigChanged(PARTITION.topicId(), Map.of(key, value)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # steps | leader, replicas, ISR, ELR, last known ELR
            fence 1 | 2 [1, 2, 3] [2, 3] [] []
            fence 1 2 | 3 [1, 2, 3] [3] [2] []
            fence 1 2 3 | -1 [1, 2, 3] [] [2, 3] []
            fence 1 2 3; restart 1 | -1 [1, 2, 3] [] [2, 3] []
            fence 1 2 3; restart 2 | 2 [1, 2, 3] [2] [3] []
            fence 1 2 3; crash 3 | -1 [1, 2, 3] [] [2] [3]
            fence 1 2 3; crash 3; crash 2; end 3 0 9 | -1 [1, 2, 3] [] [] [3, 2]
            fence 1 2 3; crash 3; crash 2; end 3 0 9; end 2 0 8 | 3 [1, 2, 3] [3] [] [2]
            fence 1 2 3; crash 3; crash 2; end 3 0 9; end 2 1 8 | 2 [1, 2, 3] [2] [] [3]
            fence 1 2 3; crash 3; end 3 0 9; crash 2; end 2 0 8 | 3 [1, 2, 3] [3] [] [2]
            fence 1 2 3; crash 3; end 3 0 9; crash 2; crash 3; end 2 0 8 | -1 [1, 2, 3] [] [] [3, 2]
            fence 1 2 3; crash 3; LOST 3; crash 2; end 3 -1 0; end 2 0 8 | -1 [1, 2, 3] [] [] [2]
            fence 1 2 3; restart 1; unclean | 1 [1, 2, 3] [1] [] []
            fence 1 2 3; restart 1; allow-unclean | 1 [1, 2, 3] [1] [] []
            fence 1 2 3; restart 1; crash 3; unclean | 3 [1, 2, 3] [3] [] []
            fence 1 2 3; restart 1; crash 3; fence 3; unclean | 1 [1, 2, 3] [1] [] []
            fence 1 2 3; restart 1; crash 2; crash 3; end 3 0 9; unclean | 3 [1, 2, 3] [3] [] []
            fence 1 2; min-isr 1 | 3 [1, 2, 3] [3] [] []
            crash 1 | 2 [1, 2, 3] [2, 3] [] []
            crash 1; preferred | 2 [1, 2, 3] [2, 3] [] []
            crash 1; isr 1 2 3; preferred | 1 [1, 2, 3] [1, 2, 3] [] []
            fence 3; isr 1 2 3 | 1 [1, 2, 3] [1, 2] [] []
            isr 1 | 1 [1, 2, 3] [1] [2, 3] []
            isr 1; isr 1 3 | 1 [1, 2, 3] [1, 3] [] []
            isr 2 3 | 2 [1, 2, 3] [2, 3] [] []
            isr 2 | 1 [1, 2, 3] [1, 2, 3] [] []
            OFFLINE 1; isr 1 2 3 | 2 [1, 2, 3] [2, 3] [] []
            OFFLINE 1; RECOVERED 1; isr 1 2 3 | 2 [1, 2, 3] [1, 2, 3] [] []
            reassign 2 3 4 | 1 [2, 3, 4, 1] [2, 3, 1] [] []
            reassign 2 3 4; isr 1 2 3 4 | 2 [2, 3, 4] [2, 3, 4] [] []
            reassign 2 3 4; reassign | 1 [2, 3, 1] [2, 3, 1] [] []
            fence 3; reassign 2 3 4; isr 1 2 4; reassign | 1 [2, 3, 1] [2, 1] [] []
            fence 3; reassign 2 3 4; isr 1 4; reassign | 1 [2, 3, 1, 4] [1, 4] [] []
            fence 3; reassign 2 3 4; isr 1 4; reassign; isr 1 2 4 | 1 [2, 3, 1] [2, 1] [] []
            reassign 2 3 4; fence 2 3; reassign | 1 [2, 3, 1] [1] [3] []
            reassign 3 2 1 | 1 [3, 2, 1] [3, 2, 1] [] []
            fence 3; reassign 3 | 1 [3, 1, 2] [1, 2] [] []
            reassign 1 9 | 1 [1, 2, 3] [1, 2, 3] [] []
            """)
    void leadersAreElectedFromReplicasThatHaveAllCommittedRecords(String steps, String expected) {
        play(steps);
        PartitionImage partition = cluster.partition();
        assertThat(partition.leader() + " " + partition.replicas() + " " + partition.isr() + " " + partition.elr() + " "
                        + partition.lastKnownElr())
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # steps | leader, lost replicas
            # Replica 1 ends with an uncommitted record of a later epoch, and the last leader has lost its disk.
            fence 1 2 3; crash 2; LOST 2; crash 3; restart 1; end 2 -1 0; end 3 1 6 1 0; end 1 2 6 2 5 1 0 | 3 [2]
            fence 1 2 3; crash 2; LOST 2; crash 3; restart 1; end 3 1 6 1 0; end 1 2 9 2 5 1 0 | 3 [2]
            # After a power failure, the node that registers first has the longest log.
            register 1; register 2; register 3; unfence 2 3; end 2 0 5; end 3 0 6 | -1 []
            register 1; register 2; register 3; unfence 2 3; end 2 0 5; end 3 0 6; unfence 1; end 1 0 9 | 1 []
            crash 1; crash 2; crash 3; end 2 0 5; end 3 0 6; end 1 1 9 1 6 0 0 | 1 []
            crash 1; crash 2; crash 3; end 2 0 5; end 3 0 6; end 1 0 6 | 3 []
            # A replica that is down and was not eligible does not block two that crashed.
            fence 1; crash 2; crash 3; end 2 0 5; end 3 0 6 | 3 []
            min-isr 1; fence 1; crash 2; crash 3; end 2 0 7; end 3 0 6 | 2 []
            # One crashed replica is compared with the last one that left the ISR.
            min-isr 1; fence 1 2; crash 3; end 3 0 1; restart 1; end 1 0 1 | -1 []
            min-isr 1; fence 1 2; crash 3; end 3 0 1; restart 2; end 2 0 9 | 2 []
            min-isr 1; fence 1; crash 2; LOST 2; discard 3; crash 3; end 2 -1 0; end 3 0 1 | -1 []
            # An older copy never wins against a crashed member of the ISR, and against other replicas only if it continues their log.
            fence 1 2 3; LOST 2; unfence 2; crash 3; restart 1; end 1 0 1; end 2 0 9; end 3 0 5 | 3 [2]
            min-isr 1; fence 1 2 3; restart 1; LOST 3; unfence 3; end 1 0 5; end 3 0 9 | -1 [3]
            min-isr 1; fence 1 2 3; restart 1; restart 2; LOST 3; unfence 3; end 1 0 5; end 2 0 6; end 3 0 9 | 3 []
            min-isr 1; fence 1 2 3; restart 1; restart 2; LOST 3; unfence 3; end 1 0 5; end 2 0 6; end 3 1 9 1 4 0 0 | 2 [3]
            # An unclean election takes a lost replica last, and only on request.
            fence 1 2 3; LOST 2; unfence 2; restart 1; unclean | 1 [2]
            fence 1 2 3; LOST 2; unfence 2; allow-unclean | -1 [2]
            fence 1 2 3; LOST 2; unfence 2; unclean | 2 []
            min-isr 1; fence 1 2 3; restart 1; restart 2; end 1 0 5; end 2 0 6; unclean | 2 []
            # Only a running leader has a lost log discarded.
            LOST 2; discard 3 | 1 [2]
            LOST 2; discard 1 | 1 []
            """)
    void damagedReplicasAreComparedWithIntactOnes(String steps, String expected) {
        play(steps);
        assertThat(cluster.partition().leader() + " " + cluster.partition().lost())
                .isEqualTo(expected);
    }

    @Test
    void aLostReplicaJoinsTheIsrOnlyAfterItsLogIsDiscarded() {
        play("LOST 2; isr 1 2 3");
        assertThat(cluster.partition().isr()).containsExactly(1, 3);
        assertThat(cluster.partition().settled(2)).isFalse();
        play("discard 1");
        assertThat(cluster.partition().mirroring().pending().get(2).truncation())
                .isEqualTo(Truncation.restartAt(0));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # steps | down, offline
            fence 1 2 3 | [2, 3] []
            fence 1; OFFLINE 2; crash 3; end 3 0 9 | [] [2]
            min-isr 1; fence 1 2; OFFLINE 3 | [2] [3]
            """)
    void aLeaderlessPartitionNamesWhatItWaitsFor(String steps, String expected) {
        play(steps);
        Leaderless awaited =
                Leaderless.of(List.of(cluster.partition()), cluster.state().brokers());
        assertThat(awaited.down() + " " + awaited.offline()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # steps | down, offline, behind
            fence 2; OFFLINE 3 | [2] [3] []
            crash 2; LOST 3 | [] [] [2, 3]
            """)
    void aSmallIsrIsExplainedByNode(String steps, String expected) {
        play(steps);
        MissingReplicas missing =
                MissingReplicas.of(List.of(cluster.partition()), cluster.state().brokers());
        assertThat(missing.down() + " " + missing.offline() + " " + missing.behind())
                .isEqualTo(expected);
    }

    @Test
    void anIsrChangeNeedsTheCurrentPartitionEpochAndBrokerEpoch() {
        play("crash 3");
        Map<Integer, Long> current = Map.of(1, cluster.epoch(1), 2, cluster.epoch(2), 3, cluster.epoch(3));
        int partitionEpoch = cluster.partition().partitionEpoch();
        cluster.apply(cluster.byLeader(new IsrChange(PARTITION, partitionEpoch - 1, current)));
        cluster.apply(cluster.byLeader(
                new IsrChange(PARTITION, partitionEpoch, Map.of(1, 0L, 2, 0L, 3, cluster.epoch(3) - 1))));
        assertThat(cluster.partition().isr()).containsExactly(1, 2);
        cluster.apply(cluster.byLeader(new IsrChange(PARTITION, partitionEpoch, current)));
        assertThat(cluster.partition().isr()).containsExactly(1, 2, 3);
        assertThat(cluster.partition().leaderEpoch()).isZero();
    }

    @Test
    void addingReplicasDoesNotRaiseTheMinimumIsrUntilTheyAreInSync() {
        cluster = TestCluster.of(3).withTopic("t", 2, 1);
        play("reassign 1 2; reassign 1 3");
        ReplicationPolicy policy =
                cluster.state().policy(cluster.state().topics().get("t"));
        assertThat(policy.minIsr(cluster.partition())).isEqualTo(1);
        play("isr 1 3");
        assertThat(cluster.partition().replicas()).containsExactly(1, 3);
        assertThat(policy.minIsr(cluster.partition())).isEqualTo(2);
    }

    @Test
    void theFirstBrokerGetsExistingPartitionsAndKeepsThemAcrossRestartsWithoutNewEpochs() {
        cluster = TestCluster.of(0);
        cluster.apply(new TopicCreated("t", PARTITION.topicId(), List.of(5), Map.of(), null, Uuid.ZERO_UUID));
        play("crash 7; crash 7");
        assertThat(cluster.partition()).isEqualTo(PartitionImage.created(List.of(7), 5));
    }

    @Test
    void aNodeIdCanMoveToAnotherDirectoryOnlyWhileItIsFenced() {
        BrokerRegistered rival = new BrokerRegistered(TestCluster.node(1, 99, null), -1);
        assertRefused(cluster.apply(rival), Errors.DUPLICATE_BROKER_REGISTRATION, "node.id 1");
        long previous = cluster.epoch(1);
        play("fence 1");
        assertThat(cluster.apply(rival)).isEmpty();
        assertRefused(cluster.apply(new BrokerUnfenced(1, previous)), Errors.STALE_BROKER_EPOCH, "no longer");

        TestCluster single = TestCluster.of(1);
        single.fence(1);
        assertRefused(single.apply(rival), Errors.DUPLICATE_BROKER_REGISTRATION, "node.id 1");
    }

    @Test
    void onlyAStoppedBrokerWithoutReplicasIsUnregistered() {
        assertRefused(cluster.apply(new BrokerUnregistered(4)), Errors.INVALID_REQUEST, "is running");
        play("fence 3 4");
        assertRefused(cluster.apply(new BrokerUnregistered(3)), Errors.INVALID_REQUEST, "Reassign");
        assertThat(cluster.apply(new BrokerUnregistered(4))).isEmpty();
        assertThat(cluster.state().brokers().node(4)).isEmpty();
    }

    private static void assertRefused(Optional<Refusal> refusal, Errors error, String text) {
        assertThat(refusal.orElseThrow().errorCode()).isEqualTo(error.code());
        assertThat(refusal.orElseThrow().message()).contains(text);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void aCopyFromBeforeADeletionOfRecordsIsNotElected(int restored) {
        TestCluster site = TestCluster.of(3).withTopic("t", 2, 1, 2, 3);
        List<Integer> brokers = List.of(3, 2, 1);
        brokers.forEach(id -> site.restart(id, false));
        brokers.forEach(site::unfence);
        for (int id : brokers) {
            LogEnd end = new LogEnd(0, 200, List.of(new EpochStart(0, 0)), 200, id == restored ? 0 : 150);
            LogEndReport report =
                    new LogEndReport(TestCluster.PARTITION, site.partition().leaderEpoch(), end);
            site.apply(new LogEndsReported(id, site.epoch(id), List.of(report)));
        }

        assertThat(site.partition().leader()).isIn(brokers).isNotEqualTo(restored);
    }

    /** Nodes of all releases must elect the same leader from the same records. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # metadata version | steps | leader
            4 | fence 1 2 3; crash 3 | -1
            4 | min-isr 1; fence 1 2 3; crash 3 | 3
            4 | fence 1 2 3; crash 3; crash 2; end 3 0 9 | -1
            4 | fence 1 2 3; crash 3; crash 2; end 3 0 9; end 2 0 8 | 3
            4 | fence 1 2 3; crash 3; LOST 3; crash 2; end 3 -1 0; end 2 0 8 | -1
            4 | fence 1 2 3; restart 1; unclean | 1
            4 | fence 1 2 3; restart 1; crash 3; unclean | 3
            4 | fence 1 2 3; restart 1; crash 2; crash 3; end 3 0 9; unclean | 3
            3 | fence 1 2 3; restart 1; crash 3; unclean | 1
            """)
    void aClusterWithAnOlderNodeKeepsThatNodesRules(int version, String steps, int leader) {
        cluster = new TestCluster();
        cluster.apply(
                new BrokerRegistered(new Registration(4, new Uuid(9, 4), true, Map.of(), null, 1, false, version), -1));
        play("crash 1; crash 2; crash 3");
        cluster.withTopic("t", 2, 1, 2, 3);
        play(steps);
        assertThat(cluster.partition().leader()).isEqualTo(leader);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # steps | leader epoch | elected epoch | partition epoch
            preferred | 0 | 0 | 0
            fence 3 | 0 | 0 | 1
            fence 1 | 1 | 1 | 1
            OFFLINE 3 | 1 | 0 | 1
            reassign 1 2 | 1 | 0 | 1
            reassign 1 2 3 4; isr 1 2 3 4 | 0 | 0 | 2
            """)
    void theLeaderEpochRisesWhenAcknowledgementsMustBeForgotten(
            String steps, int leaderEpoch, int electedEpoch, int partitionEpoch) {
        play(steps);
        assertThat(cluster.partition())
                .returns(leaderEpoch, PartitionImage::leaderEpoch)
                .returns(electedEpoch, PartitionImage::electedEpoch)
                .returns(partitionEpoch, PartitionImage::partitionEpoch)
                .returns(List.of(), PartitionImage::adding);
    }

    @Test
    void theReportsOfOneElectionDoNotDecideTheNext() {
        play("fence 1 2 3; crash 3; crash 2; end 3 0 9; end 2 0 8");
        assertThat(cluster.partition().logEnds()).isEmpty();
    }

    @Test
    void aReplicaThatIsBeingAddedDoesNotRaiseTheMinimumIsr() {
        cluster = TestCluster.of(4).withTopic("t", 3, 1, 2);
        play("reassign 1 2 3 4; isr 1 2 3; isr 2 3");
        assertThat(cluster.partition().leader()).isEqualTo(2);
        assertThat(cluster.partition().elr()).isEmpty();
    }

    @Test
    void aSingleNodeThatLosesItsLogLeadsInANewEpoch() {
        cluster = TestCluster.of(1).withTopic("t", 1, 1);
        PartitionChange change =
                new PartitionChange(cluster.partition(), cluster.state().brokers(), new ReplicationPolicy(1, false));
        change.failed(1, Failure.LOST);
        assertThat(change.result()).returns(1, PartitionImage::leader).returns(1, PartitionImage::leaderEpoch);
        assertThat(change.lossy()).isTrue();
        assertThat(change.lostOnlyLog()).isTrue();
    }

    private void mirrorOn(Integer... replicas) {
        cluster = TestCluster.of(4);
        cluster.apply(new MirrorRecord.MirrorCreated("m", Map.of()));
        cluster.apply(new TopicRecord.TopicCreated(
                "t", PARTITION.topicId(), List.of(0), Map.of(), "m", PARTITION.topicId(), List.of(List.of(replicas))));
    }

    @Test
    void aNewLeaderOfAMirrorPartitionMustAlignItsFollowersIfItHasAny() {
        mirrorOn(1, 2);
        play("fence 1");
        assertThat(cluster.partition().mirroring().pointDue()).isTrue();
        mirrorOn(1);
        play("fence 1; restart 1");
        assertThat(cluster.partition().mirroring().pointDue()).isFalse();
    }

    @Test
    void allFollowersDiscardTheirLogsIfAnOlderCopyOfAMirrorPartitionLeads() {
        mirrorOn(1, 2, 3);
        play("fence 1 2 3; crash 1; LOST 1; unclean");
        assertThat(cluster.partition().lost()).containsExactly(2, 3);
    }

    private PartitionChange change() {
        return new PartitionChange(cluster.partition(), cluster.state().brokers(), new ReplicationPolicy(2, false));
    }

    @Test
    void aStaleDiscardKeepsTheLostLog() {
        play("LOST 2");
        PartitionChange change = change();
        change.discardLost(1, cluster.partition().partitionEpoch() - 1, 99);
        assertThat(change.result().lost()).containsExactly(2);
    }

    @Test
    void aBrokerWithoutAReplicaDoesNotJoinTheIsr() {
        play("fence 3; isr 1 4");
        assertThat(cluster.partition().isr()).containsExactly(1, 2);
    }

    @Test
    void aLogEndCountsOnlyInTheLeaderEpochWithoutALeader() {
        play("end 3 0 9");
        assertThat(cluster.partition().logEnds()).isEmpty();
        play("fence 1 2 3; crash 3");
        PartitionChange change = change();
        change.reportLogEnd(3, cluster.partition().leaderEpoch() - 1, new LogEnd(0, 9));
        assertThat(change.result().logEnds()).isEmpty();
        play("end 3 0 9");
        assertThat(cluster.partition().logEnds()).containsOnlyKeys(3);
    }

    @Test
    void aPreferredReplicaThatIsFencedInTheSameChangeIsNotElected() {
        play("reassign 3 2 1");
        PartitionImage before = cluster.partition();
        play("fence 3");
        PartitionChange change =
                new PartitionChange(before, cluster.state().brokers(), new ReplicationPolicy(2, false));
        change.electPreferred();
        assertThat(change.result()).returns(1, PartitionImage::leader).returns(0, PartitionImage::leaderEpoch);
    }

    @Test
    void anUnassignedPartitionHasNoPreferredLeader() {
        PartitionImage unassigned = PartitionImage.created(List.of(), 0);
        PartitionChange change = new PartitionChange(unassigned, Brokers.NONE, new ReplicationPolicy(1, false));
        change.electPreferred();
        assertThat(change.result()).isEqualTo(unassigned);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
    # steps | replicas
    fence 2 3; reassign 2 3 4; reassign | [2, 3, 1]
    fence 2 3; reassign 2 3 4; isr 1 4; fence 4; reassign | [2, 3, 1, 4]
    fence 2 3; reassign 2 3 4; isr 1 4; crash 4; reassign | [2, 3, 1, 4]
    """)
    void aCancellationKeepsAnAddedReplicaThatIsOrWasEligible(String steps, String expected) {
        play(steps);
        assertThat(cluster.partition().replicas()).hasToString(expected);
    }

    @ParameterizedTest
    @CsvSource({"fence 1; LOST 1; unfence 1; unclean, true", "fence 1; crash 1, false"})
    void onlyTheLossOfTheOnlyReplicaIsAnIncident(String steps, boolean lost) {
        cluster = TestCluster.of(2).withTopic("t", 1, 1);
        Incidents before = cluster.state().incidents();
        play(steps);
        assertThat(cluster.partition().leader()).isOne();
        assertThat(cluster.state().incidents().equals(before)).isEqualTo(!lost);
    }

    @Test
    void allFollowersOfAStoppedMirrorPartitionDiscardTheirLogsIfAnOlderCopyLeads() {
        mirrorOn(1, 2, 3);
        cluster.apply(new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()));
        cluster.apply(new ReplicationChange.MirrorsReleased(List.of(
                new ReplicationChange.Release(PARTITION, 0, cluster.state().index(), 1))));
        assertThat(cluster.partition().mirroring().readOnly()).isFalse();
        play("fence 1 2 3; crash 1; LOST 1; unclean");
        assertThat(cluster.partition().lost()).containsExactly(2, 3);
    }

    @Test
    void anOfflineReplicaOutsideTheLastIsrDoesNotDelayAnElection() {
        play("OFFLINE 1; crash 2; crash 3; end 2 0 5; end 3 0 6");
        assertThat(cluster.partition().leader()).isEqualTo(3);
    }

    @Test
    void aLeaderResignsOnlyIfAllNodesKnowThatChange() {
        cluster = new TestCluster();
        cluster.apply(new BrokerRegistered(new Registration(4, new Uuid(9, 4), true, Map.of(), null, 1, false, 4), -1));
        play("crash 1; crash 2; crash 3");
        cluster.withTopic("t", 2, 1, 2, 3);
        play("isr 2 3");
        assertThat(cluster.partition().leader()).isOne();
    }

    @ParameterizedTest
    @CsvSource({"isr 2 3, 2", "isr 2, 1", "isr 1 2; isr 2 3, 1"})
    void aLeaderResignsOnlyInFavorOfEnoughMembersOfItsIsr(String steps, int leader) {
        play(steps);

        assertThat(cluster.partition().leader()).isEqualTo(leader);
    }
}
