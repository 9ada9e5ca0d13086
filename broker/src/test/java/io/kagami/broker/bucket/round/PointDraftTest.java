package io.kagami.broker.bucket.round;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.PointState;
import io.kagami.broker.bucket.upload.UploadCalls;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketRecord;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.ConfigRecord;
import io.kagami.broker.metadata.core.HeadUpdate;
import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.broker.metadata.core.Truncation;
import io.kagami.mirror.core.Desired;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PointDraftTest {
    private final TestCluster cluster = TestCluster.of(3).withTopic("t", 1, 1, 2);
    private ClusterState begun;
    private HeadUpdate update;

    @BeforeEach
    void begin() {
        cluster.apply(new BucketRecord.TargetSet(0, new BucketState.Target("file:/b", "p", 1, List.of())));
        begun = cluster.state();
        update = new HeadUpdate(
                PARTITION,
                cluster.partition().leaderEpoch(),
                BucketHead.NONE.truncated(Truncation.restartAt(9), 0),
                begun.index());
    }

    private Point finish(PointDraft draft, int reporter) {
        draft.uploaded(
                reporter, new UploadCalls.Uploaded(List.of(PARTITION), List.of(), List.of(update), begun.index()));
        cluster.apply(new BucketRecord.HeadsCommitted(begun.index(), List.of(update)));
        draft.committed(List.of(update), cluster.state());
        draft.finish(cluster.state().bucket(), Map.of());
        ByteBuffer none = ByteBuffer.allocate(0);
        return draft.point(
                new PointKey("p", begun.index(), 0, 0, draft.isComplete()),
                0,
                new PointState.Sealed(none, none, Optional.empty()),
                Map.of());
    }

    @Test
    void aTopicThatAppearsDuringTheMarksIsBehindAlone() {
        Uuid added = new Uuid(2, 2);
        cluster.apply(new TopicRecord.TopicCreated(
                "u", added, List.of(0), Map.of(), null, Uuid.ZERO_UUID, List.of(List.of(1))));

        assertThat(finish(new PointDraft(begun, cluster.state()), 1).behind())
                .containsOnlyKeys(new PartitionId(added, 0));
    }

    @Test
    void aPartitionThatIsBehindStillHasItsAcceptedHead() {
        cluster.apply(new ConfigRecord.TopicConfigChanged(PARTITION.topicId(), Map.of("cleanup.policy", "compact")));
        Point point = finish(new PointDraft(begun, cluster.state()), 1);

        assertThat(point.behind()).containsOnlyKeys(PARTITION);
        assertThat(point.head(PARTITION).endOffset()).isEqualTo(9);
    }

    @Test
    void aRefusedUpdateIsNotInThePoint() {
        PointDraft draft = new PointDraft(begun, begun);
        cluster.fence(1);
        Point point = finish(draft, 1);

        assertThat(point.behind()).containsOnlyKeys(PARTITION);
        assertThat(point.heads()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"1, true", "2, false"})
    void onlyTheLeaderVouchesForAPartition(int reporter, boolean complete) {
        assertThat(finish(new PointDraft(begun, begun), reporter).key().complete())
                .isEqualTo(complete);
    }

    @Test
    void aTopicThatIsCreatedAgainWithItsIdIsBehind() {
        cluster.apply(new TopicRecord.TopicDeleted(PARTITION.topicId()));
        assertThat(new PointDraft(begun, cluster.withTopic("t", 1, 1, 2).state()).isComplete())
                .isFalse();
    }

    @Test
    void aMirrorTopicIsBehindIfACommandOrAReleaseFallsBetweenItsMarks() {
        Uuid id = new Uuid(2, 2);
        cluster.apply(new MirrorRecord.MirrorCreated("m", Map.of()));
        cluster.apply(new TopicRecord.TopicCreated(
                "u", id, List.of(0, 0), Map.of(), "m", id, List.of(List.of(1), List.of(1))));
        ClusterState mirrored = cluster.state();
        assertThat(new PointDraft(mirrored, mirrored).isComplete()).isTrue();
        cluster.apply(new MirrorRecord.DesiredSet("m", List.of("u"), Desired.PAUSED, Set.of()));
        cluster.apply(new MirrorRecord.DesiredSet("m", List.of("u"), Desired.MIRRORING, Set.of()));
        assertThat(new PointDraft(mirrored, cluster.state()).isComplete()).isFalse();
        cluster.apply(new MirrorRecord.DesiredSet("m", List.of("u"), Desired.STOPPED, Set.of()));
        ClusterState stopping = cluster.state();
        cluster.apply(new ReplicationChange.MirrorsReleased(
                List.of(new ReplicationChange.Release(new PartitionId(id, 0), 0, stopping.index(), 1))));
        assertThat(new PointDraft(stopping, cluster.state()).isComplete()).isFalse();
    }

    @Test
    void anUpdateOfAHeadThatHasChangedSinceTheMarksLeavesItsPartitionBehind() {
        cluster.apply(new BucketRecord.HeadsCommitted(begun.index(), List.of(update)));
        update = new HeadUpdate(
                PARTITION, update.leaderEpoch(), cluster.state().bucket().head(PARTITION), begun.index());
        assertThat(finish(new PointDraft(begun, begun), 1).behind()).containsOnlyKeys(PARTITION);
    }

    @Test
    void aPartitionWithoutALeaderIsBehindForThatReason() {
        cluster.fence(1, 2);
        PointDraft draft = new PointDraft(cluster.state(), cluster.state());
        draft.finish(cluster.state().bucket(), Map.of());
        assertThat(draft.causes(List.of()))
                .extracting(Notice::code)
                .containsExactly(StatusCode.BACKUP_NO_LEADER.name());
    }
}
