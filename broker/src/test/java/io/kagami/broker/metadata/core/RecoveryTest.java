package io.kagami.broker.metadata.core;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.Incident.Kind;
import io.kagami.broker.metadata.core.PartitionImage.LogEnd;
import io.kagami.broker.metadata.core.Recovery.Copy;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerRegistered;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerUnfenced;
import io.kagami.broker.metadata.core.ReplicationChange.LogEndReport;
import io.kagami.broker.metadata.core.ReplicationChange.LogEndsReported;
import io.kagami.broker.metadata.core.ReplicationChange.PartitionsReassigned;
import io.kagami.broker.metadata.core.ReplicationChange.Reassignment;
import io.kagami.broker.metadata.core.TopicRecord.LeaderEpochRaised;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Recovers on node 1. */
class RecoveryTest {
    private static final long INDEX = 20_000_000_000L;
    private static final long NEW_DIRECTORY = 77;

    private ClusterState state;

    private Copy recover(TestCluster cluster, Integer... survivors) {
        Recovery recovery = new Recovery(cluster.state(), 1, Set.of(survivors), id -> Copy.COMPLETE);
        state = ClusterSnapshot.decode(
                ClusterSnapshot.encode(recovery.result(INDEX, new Uuid(9, NEW_DIRECTORY), 1234)));
        return recovery.copy(recovery.topics().get(0), 0);
    }

    private Optional<Refusal> apply(ClusterRecord record) {
        ClusterState.Applied applied = state.apply(state.index() + 1, record);
        state = applied.state();
        return applied.refusal();
    }

    private void start(int id) {
        assertThat(apply(new BrokerRegistered(TestCluster.node(id, id == 1 ? NEW_DIRECTORY : id, null), -1)))
                .isEmpty();
        apply(new BrokerUnfenced(id, state.brokers().epoch(id)));
    }

    private void report(int id, int epoch, long offset) {
        LogEndReport report = new LogEndReport(PARTITION, partition().leaderEpoch(), new LogEnd(epoch, offset));
        apply(new LogEndsReported(id, state.brokers().epoch(id), List.of(report)));
    }

    private PartitionImage partition() {
        return state.partition(PARTITION).orElseThrow();
    }

    private List<Kind> kinds() {
        return state.incidents().all().stream().map(Incident::kind).toList();
    }

    @Test
    void aSoleSurvivorLeadsAndTakesWritesDespiteTheSettingsForThreeNodes() {
        TestCluster cluster = TestCluster.of(3).withTopic("orders", 2, 2, 3, 1);

        assertThat(recover(cluster, 1)).isEqualTo(Copy.COMPLETE);
        start(1);

        assertThat(state.brokers().singleNode()).isTrue();
        assertThat(partition().leader()).isEqualTo(1);
        assertThat(partition().isr()).containsExactly(1);
        assertThat(state.policy(state.topics().get("orders")).minIsr(partition()))
                .isEqualTo(1);
        assertThat(state.defaultReplicationFactor(3)).isEqualTo(1);
        assertThat(TestCluster.of(1).state().defaultReplicationFactor(3)).isEqualTo(3);
        assertThat(kinds()).containsExactly(Kind.QUORUM_RECOVERED);

        start(2);
        start(3);
        assertThat(state.defaultReplicationFactor(3)).isEqualTo(3);
    }

    @Test
    void epochsAndProducerIdsSkipWhatTheLostVotersCanHaveUsed() {
        TestCluster cluster = TestCluster.of(3).withTopic("orders", 2, 1, 2, 3);
        recover(cluster, 1);
        assertThat(partition().leaderEpoch()).isEqualTo(Recovery.EPOCH_GAP);
        assertThat(state.nextProducerId()).isEqualTo(Recovery.PRODUCER_ID_GAP);
        assertThat(state.brokers().epoch(1)).isEqualTo(INDEX);

        cluster.apply(new LeaderEpochRaised(PARTITION.topicId(), 0, Integer.MAX_VALUE - 5_000));
        recover(cluster, 1);
        assertThat(partition().leaderEpoch()).isBetween(cluster.partition().leaderEpoch(), Integer.MAX_VALUE - 1);
    }

    @Test
    void aSurvivorOutsideTheIsrLeadsAndTheLedgerSaysSo() {
        TestCluster cluster = TestCluster.of(3).withTopic("orders", 2, 2, 3, 1);
        cluster.changeIsr(2, 3);

        assertThat(recover(cluster, 1)).isEqualTo(Copy.INCOMPLETE);

        assertThat(partition().leader()).isEqualTo(1);
        assertThat(kinds()).containsExactly(Kind.QUORUM_RECOVERED, Kind.UNCLEAN_ELECTION);
    }

    @Test
    void anInternalPartitionWithoutASurvivorStartsEmpty() {
        TestCluster cluster = TestCluster.of(4).withTopic("__consumer_offsets", 2, 2, 3);

        assertThat(recover(cluster, 1, 4)).isEqualTo(Copy.NONE);
        start(1);

        assertThat(partition().leader()).isEqualTo(1);
        assertThat(kinds()).containsExactly(Kind.QUORUM_RECOVERED, Kind.LOG_LOST);
    }

    @ParameterizedTest
    @EnumSource(Copy.class)
    void aReplicaInTheIsrHasNoMoreThanItsDisk(Copy onDisk) {
        TestCluster cluster = TestCluster.of(3).withTopic("orders", 2, 1, 2, 3);
        Recovery recovery = new Recovery(cluster.state(), 1, Set.of(1), id -> onDisk);

        assertThat(recovery.copy(recovery.topics().get(0), 0)).isEqualTo(onDisk);
    }

    @Test
    void aReassignmentEndsAndThePendingTruncationOfTheSurvivorStays() {
        TestCluster cluster = TestCluster.of(4).withTopic("orders", 2, 2, 3);
        cluster.apply(new PartitionsReassigned(List.of(new Reassignment(PARTITION, List.of(1, 4)))));

        assertThat(recover(cluster, 1)).isEqualTo(Copy.NONE);

        assertThat(partition().reassigning()).isFalse();
        assertThat(partition().mirroring().pending()).containsOnlyKeys(1);
    }

    @Test
    void severalSurvivorsCompareTheirLogsBecauseTheIsrMayBeOutOfDate() {
        TestCluster cluster = TestCluster.of(5).withTopic("orders", 2, 3, 1, 2);

        assertThat(recover(cluster, 1, 2)).isEqualTo(Copy.COMPLETE);
        start(1);
        report(1, 0, 10);
        assertThat(partition().leader()).isEqualTo(PartitionImage.NO_LEADER);
        start(2);
        report(2, 1, 25);

        assertThat(partition().replicas()).containsExactly(1, 2);
        assertThat(partition().leader()).isEqualTo(2);
        assertThat(kinds()).containsExactly(Kind.QUORUM_RECOVERED);
    }

    @Test
    void metadataOfTheLastReleaseKeepsTheRecordOfItsRecovery() {
        TestCluster cluster = new TestCluster();
        for (int id = 1; id <= 3; id++) {
            Registration now = TestCluster.node(id, id, null);
            cluster.apply(new BrokerRegistered(
                    new Registration(
                            id, now.directoryId(), true, now.endpoints(), null, 1, false, Registration.VERSION_4),
                    -1));
            cluster.unfence(id);
        }

        recover(cluster.withTopic("orders", 2, 1, 2, 3), 1, 2);

        assertThat(state.incidents().recoveryIndex()).isEqualTo(INDEX);
        assertThat(kinds()).containsExactly(Kind.QUORUM_RECOVERED);
    }
}
