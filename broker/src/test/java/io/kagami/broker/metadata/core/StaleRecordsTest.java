package io.kagami.broker.metadata.core;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Forwarding;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.Push.Stage;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.push.TargetMemory;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.LocalPushes.KeptPrefix;
import io.kagami.mirror.ports.LocalPushes.StageChange;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.status.KeptItem.Cause;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.IntFunction;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Proposals race, so each record must be judged by the state that it meets. */
class StaleRecordsTest {
    private static final Uuid ID = PARTITION.topicId();
    private static final Uuid MIRRORED = new Uuid(2, 2);
    private static final Uuid UNKNOWN = new Uuid(3, 3);
    private static final int TERM = -1;

    private final TestCluster cluster = TestCluster.of(3).withTopic("t", 2, 1, 2);

    @BeforeEach
    void mirror() {
        accept(new MirrorRecord.MirrorCreated("m", Map.of("topics.prefix", "eu.")));
        accept(new MirrorRecord.MirrorCreated("other", Map.of()));
        accept(new TopicRecord.TopicCreated("eu.t", MIRRORED, List.of(0), Map.of(), "m", MIRRORED));
    }

    private void accept(ClusterRecord record) {
        assertThat(cluster.apply(record)).as("%s", record).isEmpty();
    }

    private void assertRefused(Errors error, ClusterRecord... records) {
        assertRefused(error.code(), records);
    }

    private void assertRefused(short code, ClusterRecord... records) {
        for (ClusterRecord record : records) {
            assertThat(ClusterRules.check(cluster.state(), record).map(Refusal::errorCode))
                    .as("%s", record)
                    .contains(code);
        }
    }

    private void assertIgnored(ClusterRecord... records) {
        for (ClusterRecord record : records) {
            ClusterState before = cluster.state();
            accept(record);
            assertThat(cluster.state().topics()).as("%s", record).isEqualTo(before.topics());
        }
    }

    private TopicImage topic(Uuid id) {
        return cluster.state().topic(id).orElseThrow();
    }

    private static ClusterRecord created(List<Integer> epochs, List<List<Integer>> replicas) {
        return new TopicRecord.TopicCreated("new", UNKNOWN, epochs, Map.of(), null, Uuid.ZERO_UUID, replicas);
    }

    private static ClusterRecord push(Uuid id, String mirror, int term, long replaced, int partitions) {
        return new PushRecord.Started(
                id,
                term,
                new Push(
                        mirror,
                        0,
                        replaced,
                        Stage.PREPARING,
                        false,
                        Push.unstarted(mirror).target(),
                        Collections.nCopies(partitions, PushProgress.NEW)));
    }

    private void stage(Stage stage) {
        accept(new PushRecord.StagesChanged(
                "other", TERM, List.of(new StageChange(ID, topic(ID).push().index(), stage, false, false))));
    }

    @Test
    void impossibleNumbersAndReplicasAreRefused() {
        assertRefused(
                Errors.INVALID_REQUEST,
                new ClusterRecord.ProducerIdsAllocated(0),
                new ClusterRecord.ProducerIdsAllocated(1_000_001),
                new ClusterRecord.ProducerIdsRaised(-1),
                new TopicRecord.LeaderEpochRaised(ID, 0, -1),
                new TopicRecord.LeaderEpochsRaised(List.of(new TopicRecord.LeaderEpochRaised(ID, -1, 1))),
                new MirrorRecord.SourcePinned("m", ""),
                created(List.of(-1), List.of()));
        assertRefused(
                Errors.UNKNOWN_TOPIC_OR_PARTITION,
                new TopicRecord.LeaderEpochRaised(ID, -1, 1),
                new TopicRecord.LeaderEpochRaised(ID, 1, 1));
        assertRefused(
                Errors.POLICY_VIOLATION,
                new TopicRecord.TopicGrown(ID, 1, Collections.nCopies(ClusterRules.PARTITIONS_MAX, 0), false));
        assertRefused(
                Errors.INVALID_REPLICA_ASSIGNMENT,
                created(List.of(0), List.of(List.of())),
                created(List.of(0), List.of(List.of(1, 1))),
                created(List.of(0), List.of(List.of(4))));
    }

    @ParameterizedTest
    @CsvSource({
        "1, 3, UNKNOWN_TOPIC_OR_PARTITION",
        "0, , NO_REASSIGNMENT_IN_PROGRESS",
        "0, 4, INVALID_REPLICA_ASSIGNMENT"
    })
    void anImpossibleReassignmentIsSkipped(int partition, Integer target, Errors error) {
        var reassignment = new ReplicationChange.Reassignment(
                new PartitionId(ID, partition), Stream.ofNullable(target).toList());

        assertThat(ReplicationRules.checkReassignment(cluster.state(), reassignment)
                        .map(Refusal::errorCode))
                .contains(error.code());
        assertIgnored(new ReplicationChange.PartitionsReassigned(List.of(reassignment)));
    }

    @Test
    void onlyANodeWithoutReplicasGivesUpTheBrokerRole() {
        IntFunction<ClusterRecord> controller = id -> new ReplicationChange.BrokerRegistered(
                new Registration(id, new Uuid(9, id), false, Map.of(), null, 1, false, Registration.VERSION), -1);

        assertRefused(Errors.INVALID_REGISTRATION, controller.apply(2));
        accept(controller.apply(3));
    }

    @Test
    void prefixesNeitherOverlapNorChangeUnderTheirTopics() {
        accept(push(ID, "other", TERM, 0, 1));

        assertRefused(
                Errors.INVALID_CONFIG,
                new MirrorRecord.MirrorCreated("new", Map.of("topics.prefix", "e")),
                new MirrorRecord.MirrorCreated("new", Map.of("topics.prefix", "eu.west.")),
                new MirrorRecord.MirrorConfigChanged("m", Map.of("topics.prefix", "us.")),
                new MirrorRecord.MirrorConfigChanged("other", Map.of("topics.prefix", "us.")));
        assertRefused(
                Errors.INVALID_TOPIC_EXCEPTION,
                new TopicRecord.TopicCreated("us.t", UNKNOWN, List.of(0), Map.of(), "m", UNKNOWN));
        accept(new MirrorRecord.MirrorCreated("new", Map.of("topics.prefix", "us.")));
    }

    @Test
    void aMirrorDeletesOnlyItsOwnCopyAsItWasWhenItsCoordinatorDecided() {
        long decided = topic(MIRRORED).desiredIndex();
        short superseded = MirrorError.INVALID_CLUSTER_MIRROR_STATE.code();

        assertRefused(Errors.UNKNOWN_TOPIC_ID, new TopicRecord.MirrorTopicDeleted("m", TERM, UNKNOWN, decided));
        assertRefused(Errors.NOT_COORDINATOR, new TopicRecord.MirrorTopicDeleted("m", TERM + 1, MIRRORED, decided));
        assertRefused(
                superseded,
                new TopicRecord.MirrorTopicDeleted("other", TERM, MIRRORED, decided),
                new TopicRecord.MirrorTopicDeleted("m", TERM, ID, 0),
                new TopicRecord.MirrorTopicDeleted("m", TERM, MIRRORED, decided - 1));
        assertThat(new TopicRecord.MirrorTopicDeleted("m", TERM, MIRRORED, decided).check(cluster.state()))
                .isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"stopped", "forwarded", "relayed"})
    void aMirrorDeletesNoCopyThatOthersUse(String role) {
        accept(
                switch (role) {
                    case "stopped" -> new MirrorRecord.DesiredSet("m", List.of("eu.t"), Desired.STOPPED, Set.of());
                    case "forwarded" ->
                        new ForwardingSet("m", TERM, List.of(MIRRORED), Forwarding.Stage.OFF, Forwarding.Stage.OPEN);
                    default -> push(MIRRORED, "other", TERM, 0, 1);
                });

        assertRefused(
                MirrorError.INVALID_CLUSTER_MIRROR_STATE.code(),
                new TopicRecord.MirrorTopicDeleted(
                        "m", TERM, MIRRORED, topic(MIRRORED).desiredIndex()));
    }

    @Test
    void aPushStartsOnlyForTheTopicAndThePushThatItWasPlannedFor() {
        accept(new TopicRecord.TopicCreated("__consumer_offsets", UNKNOWN, List.of(0), Map.of(), null, Uuid.ZERO_UUID));
        assertRefused(
                Errors.INVALID_UPDATE_VERSION,
                push(UNKNOWN, "other", TERM, 0, 1),
                push(ID, "other", TERM, 0, 2),
                push(ID, "other", TERM, 1, 1));
        assertRefused(Errors.NOT_COORDINATOR, push(ID, "other", TERM + 1, 0, 1), push(ID, "deleted", TERM, 0, 1));

        accept(push(ID, "other", TERM, 0, 1));
        assertRefused(
                Errors.INVALID_UPDATE_VERSION,
                push(ID, "other", TERM, 0, 1),
                new PushRecord.Remembered(ID, "m", TERM, TargetMemory.NONE),
                new PushRecord.Remembered(MIRRORED, "m", TERM, TargetMemory.NONE));
        stage(Stage.CLOSED);
        assertRefused(
                Errors.INVALID_UPDATE_VERSION,
                push(ID, "other", TERM, topic(ID).push().index(), 1));
    }

    @Test
    void progressCountsOnlyForItsPushAndNoWriterBeginsAfterTheHandover() {
        accept(push(ID, "other", TERM, 0, 1));
        long pushId = topic(ID).push().id();
        BiFunction<Long, Integer, ClusterRecord> begun = (id, partition) -> new PushRecord.Progressed(
                List.of(new PushRecord.Report(new PartitionId(ID, partition), id, 0, PushProgress.NEW.ownedBy(1, 0))));

        assertIgnored(begun.apply(pushId - 1, 0), begun.apply(pushId, 1));
        stage(Stage.HANDED_OVER);
        assertIgnored(begun.apply(pushId, 0));
        stage(Stage.PUSHING);
        accept(begun.apply(pushId, 0));
        assertThat(topic(ID).push().partitions().getFirst().generation()).isOne();
    }

    @Test
    void aHandoverTruncatesOnlyAfterItsDecisionAndWithAllLeaders() {
        List<KeptPrefix> prefixes = List.of(new KeptPrefix(4, 0));
        accept(push(ID, "other", TERM, 0, 1));
        stage(Stage.CLOSED);
        long closed = topic(ID).push().index();
        assertRefused(Errors.INVALID_UPDATE_VERSION, new PushRecord.Finished(ID, closed, prefixes));

        stage(Stage.HANDED_OVER);
        long decided = topic(ID).push().index();
        assertRefused(
                Errors.INVALID_UPDATE_VERSION,
                new PushRecord.Finished(ID, closed, prefixes),
                new PushRecord.Finished(ID, decided, List.of()));
        cluster.fence(1, 2);
        assertRefused(Errors.LEADER_NOT_AVAILABLE, new PushRecord.Finished(ID, decided, prefixes));
        cluster.unfence(2);
        accept(new PushRecord.Finished(ID, decided, prefixes));

        assertIgnored(new MirrorRecord.RestoresFinished(
                List.of(ID, UNKNOWN), topic(ID).desiredIndex() - 1));
    }

    @Test
    void aKeptRangeEndsOnlyIfItHasNotGrownSinceTheDecision() {
        LongFunction<KeptRange> upTo = end -> new KeptRange(
                "r",
                new MirrorPartition("m", "eu.t", MIRRORED, 0),
                KeptRange.Purpose.of(Cause.TAIL),
                0,
                0,
                end,
                false,
                Optional.empty(),
                new KeptRange.Tally(0, 0, 0));
        BiFunction<KeptRange, KeptRange, ClusterRecord> replaced = (expected, next) ->
                new KeptRangesChanged(List.of(new KeptRangesChanged.Replacement(expected, Optional.ofNullable(next))));
        accept(new TopicRecord.TopicCreated(
                KeptLogs.topicOf("r"),
                UNKNOWN,
                List.of(0),
                KeptLogs.configs(upTo.apply(5), Map.of(), Optional.empty()),
                null,
                Uuid.ZERO_UUID));
        accept(replaced.apply(upTo.apply(5), upTo.apply(9)));

        assertIgnored(replaced.apply(upTo.apply(5), null), replaced.apply(upTo.apply(5), upTo.apply(7)));
        accept(replaced.apply(upTo.apply(9), null));
        assertThat(KeptLogs.find(cluster.state(), "r")).isEmpty();
        assertIgnored(replaced.apply(upTo.apply(9), upTo.apply(11)));
    }

    @Test
    void aClientSetsNoSyncedGroupConfigAndItsDeletionRemovesOne() {
        StoredGroupConfigs stored = new StoredGroupConfigs(Map.of(), Map.of("a", "1", "b", "2"), "m");

        assertThat(stored.changesOfClient(Map.of("mirror.name", "x", "mirror.synced.a", "3", "a", "4")))
                .isEqualTo(Map.of("a", "4"));
        assertThat(stored.changesOfClient(Collections.singletonMap("a", null)))
                .containsEntry("mirror.synced.a", null)
                .containsEntry("mirror.synced.b", "2");
    }

    @Test
    void theBucketStaysWhileItHasTheOnlyCopyOfRecords() {
        accept(new BucketRecord.TargetSet(0, new BucketState.Target("file:/a", "p", 1, List.of())));
        long round = cluster.state().index();
        ChunkList chunks = new ChunkList(
                List.of(), List.of(new ChunkRef(new ObjectRef(new ObjectKey("p", round, 1), 1, 1), 0, 9, 0)));
        BucketHead offloaded = new BucketHead(0, 1, 0, 9, chunks, Optional.empty(), 0, BucketHead.Facts.NONE, 9);
        accept(new BucketRecord.HeadsCommitted(round, List.of(new HeadUpdate(PARTITION, 0, offloaded, round))));
        accept(new BucketRecord.OnlyCopyEnded(round));

        assertRefused(
                Errors.POLICY_VIOLATION,
                new BucketRecord.TargetSet(round, BucketState.Target.NONE),
                new BucketRecord.TargetSet(round, new BucketState.Target("file:/b", "q", 1, List.of())));
        assertRefused(
                Errors.INVALID_UPDATE_VERSION,
                new BucketRecord.OffloadEnded(cluster.state().index() - 1, List.of(PARTITION)));
        accept(new BucketRecord.OffloadEnded(cluster.state().index(), List.of(PARTITION)));
        assertRefused(Errors.POLICY_VIOLATION, new BucketRecord.TargetSet(round, BucketState.Target.NONE));
        accept(new BucketRecord.OnlyCopyEnded(round));
        accept(new BucketRecord.TargetSet(round, BucketState.Target.NONE));
    }

    @Test
    void aLostObjectIsRememberedUntilTheLastPointThatNeedsItExpires() {
        LongFunction<BucketState.Loss> upTo = round -> new BucketState.Loss(new ObjectKey("p", 1, 1), round, 0);
        accept(new BucketRecord.TargetSet(0, new BucketState.Target("file:/a", "p", 1, List.of())));
        assertRefused(Errors.INVALID_REQUEST, new BucketRecord.ObjectLost(upTo.apply(5)));
        accept(new BucketRecord.RoundEnded(cluster.state().index(), BucketState.Outcome.COMPLETE, 1, List.of()));

        accept(new BucketRecord.ObjectLost(upTo.apply(5)));
        accept(new BucketRecord.ObjectLost(upTo.apply(4)));
        accept(new BucketRecord.PointsExpired(5));
        assertThat(cluster.state().bucket().loss()).contains(upTo.apply(5));
        accept(new BucketRecord.PointsExpired(6));
        assertThat(cluster.state().bucket().loss()).isEmpty();
    }
}
