package io.kagami.broker.metadata.core;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.metadata.core.MirrorRecord.DesiredSet;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorCreated;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorDeleted;
import io.kagami.broker.metadata.core.MirrorRecord.TopicAdopted;
import io.kagami.broker.metadata.core.PartitionImage.LogEnd;
import io.kagami.broker.metadata.core.ReplicationChange.AppliedTruncation;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerRegistered;
import io.kagami.broker.metadata.core.ReplicationChange.Failure;
import io.kagami.broker.metadata.core.ReplicationChange.LogEndReport;
import io.kagami.broker.metadata.core.ReplicationChange.LogEndsReported;
import io.kagami.broker.metadata.core.ReplicationChange.LogsTruncated;
import io.kagami.broker.metadata.core.ReplicationChange.MirrorsReleased;
import io.kagami.broker.metadata.core.ReplicationChange.PartitionsReassigned;
import io.kagami.broker.metadata.core.ReplicationChange.Reassignment;
import io.kagami.broker.metadata.core.ReplicationChange.Release;
import io.kagami.broker.metadata.core.ReplicationChange.ReplicasFailed;
import io.kagami.broker.metadata.core.ReplicationChange.TruncationPoint;
import io.kagami.broker.metadata.core.ReplicationChange.TruncationsApplied;
import io.kagami.broker.metadata.core.TopicRecord.TopicCreated;
import io.kagami.broker.metadata.core.TopicRecord.TopicDeleted;
import io.kagami.broker.metadata.core.TopicRecord.TopicGrown;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Permit;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What metadata version 3 adds, and that a log written with version 2 keeps its meaning. */
class MetadataVersionTest {
    private static final Uuid TOPIC = PARTITION.topicId();
    private static final MirrorCreated MIRROR = new MirrorCreated("m", Map.of());
    private static final TopicCreated MIRROR_TOPIC = new TopicCreated("t", TOPIC, List.of(0), Map.of(), "m", TOPIC);

    private final TestCluster cluster = new TestCluster();

    private Optional<Refusal> register(int id, int version) {
        Registration node = new Registration(id, new Uuid(9, id), true, Map.of(), null, 1, false, version);
        Optional<Refusal> refusal = cluster.apply(new BrokerRegistered(node, cluster.epoch(id)));
        if (refusal.isEmpty()) {
            cluster.unfence(id);
        }
        return refusal;
    }

    /** Nodes 1, 2, ... with the given versions. */
    private void registerAll(String versions) {
        String[] each = versions.split(" ", -1);
        for (int i = 0; i < each.length; i++) {
            assertThat(register(i + 1, Integer.parseInt(each[i]))).isEmpty();
        }
    }

    private static Errors error(Optional<Refusal> refusal) {
        return refusal.map(found -> Errors.forCode(found.errorCode())).orElse(Errors.NONE);
    }

    @ParameterizedTest
    @CsvSource({"2, NONE", "3, NONE", "2 2, UNSUPPORTED_VERSION", "2 3 3, UNSUPPORTED_VERSION", "3 3 3, NONE"})
    void mirrorsNeedOneNodeOrVersion3Everywhere(String versions, Errors expected) {
        registerAll(versions);
        assertThat(error(cluster.apply(MIRROR))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"2, 2, INVALID_REGISTRATION", "2, 3, INVALID_REGISTRATION", "3, 2, UNSUPPORTED_VERSION", "3, 3, NONE"})
    void aNodeJoinsOneWithMirrorsOnlyIfBothHaveVersion3(String first, int joining, Errors expected) {
        registerAll(first);
        cluster.apply(MIRROR);
        assertThat(error(register(2, joining))).isEqualTo(expected);
    }

    @Test
    void aRollingUpgradeCanBeUndoneUntilItsLastNode() {
        registerAll("2 2 2");
        registerAll("3 3");
        assertThat(register(1, 2)).isEmpty();
        registerAll("3 3 3");
        assertThat(cluster.apply(MIRROR)).isEmpty();
        assertThat(error(register(1, 2))).isEqualTo(Errors.UNSUPPORTED_VERSION);
        assertThat(error(register(4, 2))).isEqualTo(Errors.UNSUPPORTED_VERSION);
    }

    @ParameterizedTest
    @CsvSource({"t, 2 2, 2, 0", "t, 2 3, 2, 0", "t, 3 3, 2, 1", "__mirror_state, 2 3, 1, 0", "__mirror_state, 3 3, 2, 1"
    })
    void aReassignmentKeepsItsOldEffectUntilAllNodesAreUpgraded(
            String topic, String versions, int replicas, int pendingTruncations) {
        registerAll(versions);
        cluster.withTopic(topic, 1, 1);
        cluster.apply(new PartitionsReassigned(List.of(new Reassignment(PARTITION, List.of(1, 2)))));
        assertThat(cluster.partition().replicas()).hasSize(replicas);
        assertThat(cluster.partition().mirroring().pending()).hasSize(pendingTruncations);
    }

    @ParameterizedTest
    @CsvSource({"5 5, RECOPY, false", "5 6, RECOPY, false", "6 6, RECOPY, true", "6 6, FROM_SCRATCH, true"})
    void aPauseMarksAnUnfinishedRecopyFromVersion6(String versions, Permit permit, boolean marked) {
        registerAll(versions);
        cluster.apply(MIRROR);
        cluster.apply(new TopicCreated("t", TOPIC, List.of(0), Map.of(), "m", TOPIC, List.of(List.of(1, 2))));
        cluster.apply(new DesiredSet("m", List.of("t"), Desired.MIRRORING, Set.of(Mark.RECOVER, permit)));
        cluster.apply(new DesiredSet("m", List.of("t"), Desired.PAUSED, Set.of()));
        ClusterState read = ClusterSnapshot.decode(ClusterSnapshot.encode(cluster.state()));
        assertThat(read.topics().get("t").permits()).isEqualTo(marked ? Set.of(Mark.RECOPYING) : Set.of());
    }

    static Stream<ClusterRecord> changesAfterAStop() {
        return Stream.of(
                new TopicDeleted(TOPIC),
                new TopicGrown(TOPIC, 1, List.of(0), false),
                new TopicAdopted(TOPIC, "m", TOPIC, Set.of()),
                new MirrorDeleted("m"));
    }

    @ParameterizedTest
    @MethodSource("changesAfterAStop")
    void aLogOfVersion2HasNoReleasesAndNeedsNone(ClusterRecord change) {
        registerAll("2");
        cluster.apply(MIRROR);
        cluster.apply(MIRROR_TOPIC);
        assertThat(cluster.partition().mirroring().settled(1)).isTrue();
        cluster.apply(new DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()));
        assertThat(cluster.apply(change)).isEmpty();
    }

    @Test
    void aMirrorTopicInASnapshotOfVersion8IsReadOnly() {
        registerAll("2");
        cluster.apply(MIRROR);
        cluster.apply(MIRROR_TOPIC);
        ClusterState state = cluster.state();
        TopicImage topic = state.topics().get("t");
        ByteWriter out =
                new ByteWriter().int16(8).int64(state.index()).string(null).int64(0);
        out.int32(1).string("t").uuid(TOPIC).int64(topic.incarnation());
        out.list(topic.leaderEpochs(), out::int32).strings(Map.of());
        out.string("m").int8(0).uuid(TOPIC).int64(topic.desiredIndex()).int32(0);
        out.list(topic.partitionImages(), partition -> ReplicationCodec.write(out, partition, false));
        out.int32(1).string("m").string(null).strings(Map.of());
        out.int32(0).int32(0).int64(0).int32(0).int32(0);
        SecurityCodec.writeState(out, SecurityState.EMPTY);
        ReplicationCodec.write(out, state.brokers(), false);

        ClusterState read = ClusterSnapshot.decode(out.toBytes());
        assertThat(read.topics()).isEqualTo(state.topics());
        assertThat(read.topics().get("t").partition(0).mirroring())
                .isEqualTo(new Mirroring(true, false, -1, Map.of(), null));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTopicKeepsTheSourceOfItsDeletedMirrorOnlyAfterTheUpgrade(boolean upgraded) {
        Uuid id = new Uuid(7, 7);
        assertThat(register(1, upgraded ? Registration.VERSION : Registration.VERSION - 1))
                .isEmpty();
        Stream.of(
                        MIRROR,
                        new MirrorRecord.SourcePinned("m", "s"),
                        new TopicRecord.TopicCreated("kept", id, List.of(0), Map.of(), "m", id, List.of(List.of(1))),
                        new MirrorRecord.DesiredSet("m", List.of("kept"), Desired.STOPPED, Set.of()),
                        new MirrorRecord.MirrorDeleted("m"))
                .forEach(record -> assertThat(cluster.apply(record)).isEmpty());

        ClusterState restored = ClusterSnapshot.decode(ClusterSnapshot.encode(cluster.state()));
        assertThat(restored.topics().get("kept").formerSource()).isEqualTo(upgraded ? "s" : null);
        assertThat(restored.topicIndex().formerSources()).hasSize(upgraded ? 1 : 0);
    }

    @Test
    void theQuotaOfAnAddressIsStoredOnlyAfterTheUpgrade() {
        QuotaEntity address = new QuotaEntity(null, null, "192.0.2.1");
        var own = new SecurityChange.QuotasChanged(address, Map.of("connection_creation_rate", "5"));
        var synced = new SecurityChange.QuotasSynced("s", List.of(own));
        assertThat(register(1, Registration.VERSION - 1)).isEmpty();
        assertThat(cluster.apply(MIRROR)).isEmpty();
        assertThat(cluster.apply(new MirrorRecord.SourcePinned("m", "s"))).isEmpty();
        assertThat(cluster.apply(own)).map(Refusal::errorCode).contains(Errors.UNSUPPORTED_VERSION.code());
        assertThat(cluster.apply(synced)).map(Refusal::errorCode).contains(Errors.UNSUPPORTED_VERSION.code());

        assertThat(register(1, Registration.VERSION)).isEmpty();
        assertThat(cluster.apply(synced)).isEmpty();
        ClusterState restored = ClusterSnapshot.decode(ClusterSnapshot.encode(cluster.state()));
        assertThat(restored.security().quotas()).isEqualTo(Map.of(address, own.changes()));
    }

    @Test
    void aPairingIsStoredOnlyAfterTheUpgrade() {
        MirrorRecord mark = new MirrorRecord.PairingSet("m", true);
        assertThat(register(1, Registration.VERSION - 1)).isEmpty();
        assertThat(cluster.apply(MIRROR)).isEmpty();
        assertThat(cluster.apply(mark)).map(Refusal::errorCode).contains(Errors.UNSUPPORTED_VERSION.code());

        assertThat(register(1, Registration.VERSION)).isEmpty();
        assertThat(cluster.apply(mark)).isEmpty();
        ClusterState restored = ClusterSnapshot.decode(ClusterSnapshot.encode(cluster.state()));
        assertThat(restored.mirrors().get("m").paired()).isTrue();
        assertThat(restored.mirrors().get("m").transactional()).isFalse();
    }

    @Test
    void aMirrorBecomesTransactionalOnlyAfterTheUpgradeAndStaysSo() {
        MirrorRecord mark = new MirrorRecord.TransactionCopied("m");
        assertThat(register(1, Registration.VERSION - 1)).isEmpty();
        assertThat(cluster.apply(MIRROR)).isEmpty();
        assertThat(cluster.apply(mark)).map(Refusal::errorCode).contains(Errors.UNSUPPORTED_VERSION.code());

        assertThat(register(1, Registration.VERSION)).isEmpty();
        Stream.of(
                        mark,
                        new MirrorCreated("n", Map.of()),
                        new MirrorRecord.SourcePinned("m", "s"),
                        new MirrorRecord.MirrorConfigChanged("m", Map.of("k", "v")))
                .forEach(record -> assertThat(cluster.apply(record)).isEmpty());
        ClusterState restored = ClusterSnapshot.decode(ClusterSnapshot.encode(cluster.state()));
        assertThat(restored.mirrors().get("m").keepsCut()).isTrue();
        assertThat(restored.mirrors().get("n").keepsCut()).isFalse();
    }

    @Test
    void aSnapshotOfALaterVersionIsRefused() {
        byte[] snapshot = ClusterSnapshot.encode(cluster.state());
        ByteBuffer.wrap(snapshot).putShort((short) 14);
        assertThatThrownBy(() -> ClusterSnapshot.decode(snapshot)).hasMessageContaining("version 14");
    }

    static Stream<Arguments> recordsOfVersion3() {
        String broker = "00000002 0000000000000003";
        String partition = " 00000001 0000000000000001 0000000000000001 00000000 ";
        return Stream.of(
                Arguments.of(
                        new LogsTruncated(
                                2, 3, List.of(new TruncationPoint(PARTITION, 4, new Truncation(5, -1), false))),
                        "0027 0000 " + broker + partition + "00000004 0000000000000005 ffffffff 00"),
                Arguments.of(
                        new LogsTruncated(
                                2, 3, List.of(new TruncationPoint(PARTITION, 4, Truncation.restartAt(5), true))),
                        "0027 0000 " + broker + partition + "00000004 0000000000000005 80000000 01"),
                Arguments.of(
                        new TruncationsApplied(2, 3, List.of(new AppliedTruncation(PARTITION, 6))),
                        "0028 0000 " + broker + partition + "0000000000000006"),
                Arguments.of(
                        new MirrorsReleased(List.of(new Release(PARTITION, 4, 6, 7))),
                        "0029 0000" + partition + "00000004 0000000000000006 0000000000000007"));
    }

    @ParameterizedTest
    @MethodSource("recordsOfVersion3")
    void aRecordHasFixedBytesAndIsReadOnlyWhole(ClusterRecord record, String hex) {
        byte[] bytes = ClusterRecordCodec.encode(record);
        assertThat(HexFormat.of().formatHex(bytes)).isEqualTo(hex.replace(" ", ""));
        assertThat(ClusterRecordCodec.decode(ByteBuffer.wrap(bytes))).isEqualTo(record);
        for (int length = 0; length < bytes.length; length++) {
            ByteBuffer truncated = ByteBuffer.wrap(Arrays.copyOf(bytes, length));
            assertThatThrownBy(() -> ClusterRecordCodec.decode(truncated)).isInstanceOf(IllegalStateException.class);
        }
    }

    @ParameterizedTest
    @CsvSource({"4 4, 2", "4 5, 2", "5 5, 1"})
    void internalTopicsFollowTheMinimumIsrFromVersion5(String versions, int minIsr) {
        registerAll(versions);
        cluster.apply(new TopicCreated(
                OwnTopics.MIRROR_STATE, TOPIC, List.of(0), Map.of(), null, Uuid.ZERO_UUID, List.of(List.of(1, 2))));
        TopicImage topic = cluster.state().topics().get(OwnTopics.MIRROR_STATE);
        assertThat(cluster.state().policy(topic).minIsr(cluster.partition())).isEqualTo(minIsr);
    }

    /** Replica 1 ends with a record of epoch 2 that was never committed, replica 2 has lost its log, and replica 3 has crashed. */
    @ParameterizedTest
    @CsvSource({"4 4 4, 1", "4 5 5, 1", "5 5 5, 3"})
    void aCrashedMemberOfTheIsrOutranksALaterEpochFromVersion5(String versions, int leader) {
        registerAll(versions);
        cluster.withTopic("t", 2, 1, 2, 3);
        cluster.fence(1, 2, 3);
        cluster.apply(new ReplicasFailed(3, cluster.epoch(3), Failure.RECOVERED, List.of(PARTITION)));
        cluster.apply(new ReplicasFailed(2, cluster.epoch(2), Failure.LOST, List.of(PARTITION)));
        List<LogEnd> ends = List.of(new LogEnd(2, 6), new LogEnd(-1, 0), new LogEnd(1, 6));
        for (int id = 1; id <= ends.size(); id++) {
            cluster.unfence(id);
            LogEndReport report =
                    new LogEndReport(PARTITION, cluster.partition().leaderEpoch(), ends.get(id - 1));
            cluster.apply(new LogEndsReported(id, cluster.epoch(id), List.of(report)));
        }
        assertThat(cluster.partition().leader()).isEqualTo(leader);
    }

    @ParameterizedTest
    @CsvSource({"3 3 3, 1", "3 4 4, 1", "4 4 4, 3"})
    void anUncleanElectionPrefersALastKnownEligibleReplicaFromVersion4(String versions, int leader) {
        registerAll(versions);
        cluster.withTopic("t", 2, 1, 2, 3);
        cluster.fence(1, 2, 3);
        cluster.unfence(1);
        cluster.apply(new ReplicationChange.ReplicasFailed(
                3, cluster.epoch(3), ReplicationChange.Failure.RECOVERED, List.of(PARTITION)));
        cluster.unfence(3);
        assertThat(Leaderless.remedy(
                        List.of(cluster.partition()), cluster.state().brokers()))
                .startsWith("Start node 2, which");

        cluster.apply(new ReplicationChange.LeadersElected(true, List.of(PARTITION)));

        assertThat(cluster.partition().leader()).isEqualTo(leader);
    }
}
