package io.kagami.broker.metadata.core;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.raft.RaftConfig;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** One mirror partition, led by broker 1, whose head ends at offset 100. {@link TestCluster} passes each record and state through its codec. */
class BucketStateTest {
    private static final String PREFIX = "0123456789012345678901.01234567";

    private final TestCluster cluster = TestCluster.of(3);

    @BeforeEach
    void backUp() {
        cluster.apply(new MirrorRecord.MirrorCreated("m", Map.of()));
        createTopic();
        cluster.apply(new BucketRecord.TargetSet(0, new BucketState.Target("file:/b", PREFIX, 1, List.of())));
        assertThat(commit(update(100))).isTrue();
    }

    private void createTopic() {
        assertThat(cluster.apply(new TopicRecord.TopicCreated(
                        "t",
                        PARTITION.topicId(),
                        List.of(0),
                        Map.of(),
                        "m",
                        PARTITION.topicId(),
                        List.of(List.of(1, 2)))))
                .isEmpty();
        ReplicationChange.AppliedTruncation applied = new ReplicationChange.AppliedTruncation(
                PARTITION, cluster.state().index());
        List.of(1, 2)
                .forEach(id -> cluster.apply(
                        new ReplicationChange.TruncationsApplied(id, cluster.epoch(id), List.of(applied))));
    }

    private BucketState bucket() {
        return cluster.state().bucket();
    }

    private HeadUpdate update(long end) {
        ObjectRef object = new ObjectRef(new ObjectKey(PREFIX, bucket().round(), end), 10, 10);
        List<ChunkRef> chunks = IntStream.range(0, 7)
                .mapToObj(i -> new ChunkRef(object, i, i + 1L, 0))
                .toList();
        BucketHead head = new BucketHead(
                bucket().head(PARTITION).revision(),
                1,
                0,
                end,
                new ChunkList(List.of(), chunks),
                Optional.of(object),
                0,
                BucketHead.Facts.NONE);
        return new HeadUpdate(PARTITION, cluster.partition().leaderEpoch(), head, bucket().round());
    }

    private boolean commit(HeadUpdate update) {
        assertThat(cluster.apply(new BucketRecord.HeadsCommitted(bucket().round(), List.of(update))))
                .isEmpty();
        return bucket().head(PARTITION).revision() == cluster.state().index();
    }

    private void truncate(int broker, long offset, boolean includesLeader) {
        cluster.apply(new ReplicationChange.LogsTruncated(
                broker,
                cluster.epoch(broker),
                List.of(new ReplicationChange.TruncationPoint(
                        PARTITION, cluster.partition().leaderEpoch(), new Truncation(offset, 0), includesLeader))));
    }

    @Test
    void anUpdateNeedsTheCurrentHeadAndLeaderAndRespectsTheFloor() {
        HeadUpdate twice = update(110);
        assertThat(commit(twice)).isTrue();
        assertThat(commit(twice)).isFalse();

        HeadUpdate deposed = update(120);
        cluster.fence(1);
        assertThat(commit(deposed)).isFalse();

        HeadUpdate old = update(120);
        cluster.apply(new BucketRecord.RoundBegun(bucket().round(), 2));
        cluster.apply(new BucketRecord.PointClaimed(bucket().round(), 7, bucket().round()));
        cluster.apply(new BucketRecord.PointClaimed(bucket().round(), 8, 0));
        assertThat(commit(old)).isFalse();
        assertThat(commit(update(120))).isTrue();
    }

    @Test
    void theNextRoundFencesACoordinator() {
        long round = bucket().round();
        cluster.apply(new BucketRecord.RoundBegun(round, 2));
        BucketState before = bucket();
        List<BucketRecord> late = List.of(
                new BucketRecord.RoundBegun(round, 1),
                new BucketRecord.TargetSet(round, BucketState.Target.NONE),
                new BucketRecord.HeadsCommitted(round, List.of(update(110))),
                new BucketRecord.PointClaimed(round, 1, round),
                new BucketRecord.RoundEnded(round, BucketState.Outcome.COMPLETE, 5, List.of()));

        late.forEach(record -> assertThat(cluster.apply(record)).isPresent());
        assertThat(bucket()).isEqualTo(before);
    }

    @Test
    void onlyAnAcceptedTruncationLowersTheHead() {
        BucketHead before = bucket().head(PARTITION);
        truncate(2, 5, true);
        cluster.fence(1);
        truncate(2, 100, false);
        assertThat(bucket().head(PARTITION)).isEqualTo(before);

        truncate(2, 5, true);
        assertThat(bucket().head(PARTITION).endOffset()).isEqualTo(5);
        assertThat(bucket().head(PARTITION).generation())
                .isEqualTo(cluster.state().index());
    }

    @Test
    void aNewLeaderWithAShorterLogLowersTheHead() {
        cluster.fence(1);
        truncate(2, 60, false);
        assertThat(bucket().head(PARTITION).endOffset()).isEqualTo(60);
    }

    private boolean commit(BucketHead head) {
        return commit(new HeadUpdate(PARTITION, cluster.partition().leaderEpoch(), head, bucket().round()));
    }

    @Test
    void anUploadLosesOffloadedOffsetsOnlyByItsStart() {
        assertThat(commit(bucket().head(PARTITION).withOffloadedEnd(5))).isTrue();
        BucketHead head = bucket().head(PARTITION);

        assertThat(commit(head.withOffloadedEnd(4))).isFalse();
        assertThat(commit(head.withOffloadedEnd(0))).isFalse();
        assertThat(commit(head.withOffloadedEnd(0).upTo(LastBatch.UNKNOWN, 9))).isFalse();
        assertThat(commit(head.upTo(new LastBatch(2, 0, 0), 9))).isTrue();
        assertThat(bucket().head(PARTITION).endOffset()).isEqualTo(5);
        assertThat(commit(bucket().head(PARTITION).from(6))).isTrue();
    }

    @Test
    void onlyADeliberateTruncationReachesOffloadedOffsets() {
        commit(bucket().head(PARTITION).withOffloadedEnd(5));
        cluster.fence(1);

        truncate(2, 4, false);
        assertThat(cluster.partition().mirroring().pointDue()).isTrue();
        assertThat(bucket().head(PARTITION).endOffset()).isEqualTo(100);

        truncate(2, 5, false);
        truncate(2, 3, true);
        assertThat(bucket().head(PARTITION).offloadedEnd()).isEqualTo(3);
    }

    @Test
    void aTruncationOfCompactedRecordsKeepsTheOffloadedOnesBelowIt() {
        BucketHead head = bucket().head(PARTITION);
        commit(new BucketHead(
                head.revision(), 1, 0, 100, head.chunks(), head.tail(), 0, new BucketHead.Facts(-1, 50, 0), 5));

        truncate(1, 20, true);

        assertThat(bucket().head(PARTITION).endOffset()).isEqualTo(5);
        assertThat(bucket().head(PARTITION).offloadedEnd()).isEqualTo(5);
    }

    @Test
    void aRecreatedTopicInheritsNeitherTheHeadNorAnUpload() {
        TestCluster local = TestCluster.of(1).withTopic("t", 1, 1);
        local.apply(new BucketRecord.TargetSet(0, bucket().target()));
        long round = local.state().index();
        BucketHead first = update(50).head().withRevision(0);
        local.apply(new BucketRecord.HeadsCommitted(
                round, List.of(new HeadUpdate(PARTITION, local.partition().leaderEpoch(), first, round))));
        assertThat(local.state().bucket().heads()).hasSize(1);

        local.apply(new TopicRecord.TopicDeleted(PARTITION.topicId()));
        local.withTopic("t", 1, 1);
        local.apply(new BucketRecord.HeadsCommitted(
                round, List.of(new HeadUpdate(PARTITION, local.partition().leaderEpoch(), first, round))));
        assertThat(local.state().bucket().heads()).isEmpty();
    }

    @Test
    void aRecoveredQuorumClaimsNoPointAndUploadsItsLogsAgain() {
        Recovery recovery = new Recovery(cluster.state(), 1, Set.of(1), id -> Recovery.Copy.COMPLETE);
        BucketState recovered = recovery.result(1000, Uuid.ONE_UUID, 0).bucket();
        assertThat(recovered.heads()).isEmpty();
        assertThat(recovered.claims()).isEmpty();
        assertThat(recovered.progress().completeMs()).isEqualTo(-1);
    }

    @Test
    void manyUpdatesFitTheMetadataLog() {
        List<BucketRecord.HeadsCommitted> records =
                BucketRecord.HeadsCommitted.split(1, Collections.nCopies(30_000, update(110)));

        assertThat(records.stream().mapToInt(record -> record.updates().size()).sum())
                .isEqualTo(30_000);
        records.forEach(record -> assertThat(ClusterRecordCodec.encode(record).length)
                .isLessThan(RaftConfig.Limits.DEFAULT.entryBytesMax() / 4));
    }
}
