package io.kagami.broker.metadata.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.core.push.Fillers;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.Push.Stage;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.core.push.TargetMemory;
import io.kagami.mirror.core.push.TargetMemory.GroupPartition;
import io.kagami.mirror.core.push.TargetMemory.Recreation;
import io.kagami.mirror.core.push.TargetMemory.SavedOffset;
import io.kagami.mirror.core.push.TargetMemory.SeenOffset;
import io.kagami.mirror.ports.LocalPushes.KeptPrefix;
import io.kagami.mirror.ports.LocalPushes.StageChange;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.Traces;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PushRulesTest {
    private static final Uuid ID = TestCluster.PARTITION.topicId();
    private static final Uuid TARGET_ID = new Uuid(5, 5);
    private static final int TERM = -1;

    private final TestCluster cluster = TestCluster.of(3).withTopic("t", 2, 1, 2, 3);

    @BeforeEach
    void start() {
        PushProgress start = new PushProgress(
                new PushProgress.Origin(1, 2, 3),
                new PushProgress.Compaction(4, 5, 11),
                6,
                7,
                0,
                PushProgress.NO_OWNER,
                null);
        Push.Target target =
                new Push.Target(TARGET_ID, 8, 9, 10, new TargetConfigs(Map.of("a", "1", "b", "2"), Set.of("b")), 12);
        cluster.apply(new MirrorRecord.MirrorCreated("m", Map.of()));
        assertThat(cluster.apply(new PushRecord.Started(
                        ID, TERM, new Push("m", 0, 0, Stage.PREPARING, false, target, List.of(start)))))
                .isEmpty();
    }

    private TopicImage topic() {
        return cluster.state().topics().get("t");
    }

    private PushProgress progress() {
        return topic().push().partitions().get(0);
    }

    private PushRecord to(Stage stage, int term) {
        return new PushRecord.StagesChanged(
                "m", term, List.of(new StageChange(ID, topic().push().index(), stage, false, false)));
    }

    private boolean stores(int electedEpoch, PushProgress next) {
        cluster.apply(new PushRecord.Progressed(List.of(
                new PushRecord.Report(TestCluster.PARTITION, topic().push().id(), electedEpoch, next))));
        return progress().equals(next);
    }

    @Test
    void aDeposedLeaderCanOnlyReleaseItsOwnGeneration() {
        int deposed = cluster.partition().electedEpoch();
        assertThat(stores(deposed, progress().ownedBy(1, deposed))).isTrue();
        cluster.fence(1);
        int current = cluster.partition().electedEpoch();

        assertThat(stores(deposed, progress().ownedBy(2, deposed))).isFalse();
        assertThat(stores(deposed, progress().ownedBy(1, PushProgress.NO_OWNER)))
                .isTrue();
        assertThat(stores(current, progress().ownedBy(2, current))).isTrue();
        assertThat(stores(deposed, progress().ownedBy(2, PushProgress.NO_OWNER)))
                .isFalse();
    }

    @Test
    void aTimeoutAFailureAndANewTermEachFenceTheDecision() {
        cluster.apply(to(Stage.RESTORING, TERM));
        PushRecord decision = to(Stage.HANDED_OVER, TERM);
        assertThat(cluster.apply(to(Stage.HANDED_OVER, TERM + 1))).isPresent();
        cluster.apply(to(Stage.PREPARING, TERM));
        assertThat(cluster.apply(decision)).isPresent();
        assertThat(topic().role().isHandingOver()).isFalse();

        cluster.apply(to(Stage.RESTORING, TERM));
        assertThat(stores(
                        cluster.partition().electedEpoch(),
                        progress()
                                .ownedBy(1, PushProgress.NO_OWNER)
                                .failed(StatusCode.PUSH_FOREIGN_WRITE
                                        .of("offset", 2)
                                        .with("producerId", 1))))
                .isTrue();
        assertThat(cluster.apply(to(Stage.HANDED_OVER, TERM))).isPresent();
    }

    @Test
    void tracesAreStoredWithAndWithoutFillers() {
        int epoch = cluster.partition().electedEpoch();
        assertThat(stores(epoch, progress().ownedBy(1, epoch))).isTrue();
        for (Traces traces :
                List.of(new Traces(true, false, true, false, -5), new Traces(false, true, true, true, 7))) {
            assertThat(stores(
                            epoch, progress().with(traces).with(traces.marked() ? Fillers.NONE.begun() : Fillers.NONE)))
                    .isTrue();

            assertThat(ClusterSnapshot.decode(ClusterSnapshot.encode(cluster.state()))
                            .topics()
                            .get("t")
                            .push())
                    .isEqualTo(topic().push());
        }
    }

    @Test
    void fillersAndAHandoverExcludeEachOther() {
        int epoch = cluster.partition().electedEpoch();
        Fillers filled =
                new Fillers(true, 13, new Fillers.Proof(new Fillers.Range(14, 15), -16, new Fillers.Range(17, 18), 19));
        cluster.apply(to(Stage.CLOSED, TERM));
        assertThat(stores(epoch, progress().ownedBy(1, epoch).with(filled))).isFalse();

        cluster.apply(to(Stage.SWEEPING, TERM));
        assertThat(stores(epoch, progress().ownedBy(1, epoch).with(filled))).isTrue();
        assertThat(ClusterSnapshot.decode(ClusterSnapshot.encode(cluster.state()))
                        .topics()
                        .get("t")
                        .push())
                .isEqualTo(topic().push());
        assertThat(cluster.apply(to(Stage.CLOSED, TERM))).isPresent();

        assertThat(stores(epoch, progress().with(filled.swept()))).isTrue();
        assertThat(cluster.apply(to(Stage.CLOSED, TERM))).isEmpty();
    }

    @Test
    void aPushedTopicStaysAsItIsUntilThePushIsOff() {
        List<ClusterRecord> changes = List.of(
                new TopicRecord.TopicGrown(ID, 1, List.of(0), false),
                new TopicRecord.TopicDeleted(ID),
                new MirrorRecord.MirrorDeleted("m"));
        assertThat(changes).allMatch(change -> cluster.apply(change).isPresent());
        assertThat(cluster.apply(new MirrorRecord.TopicAdopted(ID, "m", ID, Set.of())))
                .isPresent();

        cluster.apply(to(Stage.OFF, TERM));
        assertThat(changes).allMatch(change -> cluster.apply(change).isEmpty());
    }

    @Test
    void aHandoverLowersTheHeadInTheBucket() {
        cluster.apply(new BucketRecord.TargetSet(0, new BucketState.Target("file:/b", "p", 1, List.of())));
        long round = cluster.state().index();
        BucketHead head = new BucketHead(0, 1, 0, 90, ChunkList.EMPTY, Optional.empty(), 0, BucketHead.Facts.NONE);
        cluster.apply(new BucketRecord.HeadsCommitted(
                round,
                List.of(new HeadUpdate(
                        TestCluster.PARTITION, cluster.partition().leaderEpoch(), head, round))));
        cluster.apply(to(Stage.HANDED_OVER, TERM));
        cluster.apply(new PushRecord.Finished(ID, topic().push().index(), List.of(new KeptPrefix(40, 2))));

        assertThat(cluster.state().bucket().head(TestCluster.PARTITION).endOffset())
                .isEqualTo(40);
    }

    @Test
    void aHandoverTruncatesEveryReplicaAndMarksTheTopicUntilItHasCaughtUp() {
        cluster.fence(3);
        cluster.apply(to(Stage.HANDED_OVER, TERM));
        assertThat(cluster.apply(new PushRecord.Finished(ID, topic().push().index(), List.of(new KeptPrefix(40, 2)))))
                .isEmpty();

        assertThat(topic().sourceTopicId()).isEqualTo(TARGET_ID);
        assertThat(cluster.partition().mirroring().readOnly()).isTrue();
        assertThat(cluster.partition().mirroring().pending().values())
                .hasSize(3)
                .allMatch(pending -> pending.truncation().equals(new Truncation(40, 2)));
        cluster.apply(new MirrorRecord.DesiredSet("m", List.of("t"), Desired.PAUSED, Set.of()));
        assertThat(topic().permits()).containsExactly(Mark.COPY_BACK);
        cluster.apply(new MirrorRecord.RestoresFinished(List.of(ID), topic().desiredIndex()));
        assertThat(topic().permits()).isEmpty();
    }

    @Test
    void theMemoryIsInSnapshotsAndANewPushEndsItsRecreation() {
        GroupPartition key = new GroupPartition("g", 0);
        TargetMemory memory = new TargetMemory(
                new Recreation("c", TARGET_ID, 3, Map.of("a", "1"), List.of(4L), Map.of(key, new SavedOffset(5, "x"))),
                Map.of(key, new SeenOffset(6, 7)),
                List.of("b=2"));
        assertThat(cluster.apply(new PushRecord.Remembered(ID, "m", TERM + 1, memory)))
                .isPresent();
        assertThat(cluster.apply(new PushRecord.Remembered(ID, "m", TERM, memory)))
                .isEmpty();
        cluster.apply(to(Stage.OFF, TERM));

        assertThat(ClusterSnapshot.decode(ClusterSnapshot.encode(cluster.state()))
                        .topics()
                        .get("t")
                        .push()
                        .memory())
                .isEqualTo(memory);

        cluster.apply(new PushRecord.Started(ID, TERM, topic().push().with(TargetMemory.NONE)));
        assertThat(topic().push().memory()).isEqualTo(memory.withRecreation(null));
    }

    @Test
    void aHandedOverPartitionIsReleasedOnlyAfterItsLeaderHasRestoredIt() {
        CopyBack copy = new CopyBack(
                1, new CopyBack.Original(2, 40, 90, true, 3), new CopyBack.Pushed(41, 8, 5), List.of(1, 2), 0, -1);
        cluster.apply(to(Stage.HANDED_OVER, TERM));
        cluster.apply(new PushRecord.Finished(ID, topic().push().index(), List.of(new KeptPrefix(40, 2, copy))));
        cluster.apply(new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()));
        int elected = cluster.partition().electedEpoch();
        long stopId = topic().desiredIndex();
        for (int epoch : List.of(elected - 1, elected)) {
            cluster.apply(new PushRecord.Restored(
                    List.of(new PushRecord.RestoredLog(TestCluster.PARTITION, epoch, stopId, 90))));
            cluster.apply(new ReplicationChange.MirrorsReleased(
                    List.of(new ReplicationChange.Release(TestCluster.PARTITION, elected, stopId, 0))));
            assertThat(cluster.partition().mirroring().readOnly()).isEqualTo(epoch != elected);
        }
        assertThat(ClusterSnapshot.decode(ClusterSnapshot.encode(cluster.state()))
                        .topics()
                        .get("t")
                        .partition(0)
                        .mirroring()
                        .copyBack())
                .isEqualTo(copy.restored(stopId, 90));
    }

    /** Makes the topic one that "source" mirrors and "m" pushes. */
    private void relay() {
        Push push = topic().push();
        cluster.apply(to(Stage.OFF, TERM));
        cluster.apply(new MirrorRecord.MirrorCreated("source", Map.of()));
        assertThat(cluster.apply(new MirrorRecord.TopicAdopted(ID, "source", ID, Set.of())))
                .isEmpty();
        long index = topic().push() == null ? 0 : topic().push().index();
        Push own = new Push("source", 0, index, Stage.PREPARING, false, push.target(), push.partitions());
        assertThat(cluster.apply(new PushRecord.Started(ID, TERM, own))).isPresent();
        assertThat(cluster.apply(new PushRecord.Started(
                        ID, TERM, new Push("m", 0, index, Stage.PREPARING, false, push.target(), push.partitions()))))
                .isEmpty();
        cluster.apply(to(Stage.PUSHING, TERM));
    }

    @Test
    void onlyItsMirrorGrowsARelayedTopicAndThePushThenPreparesAgain() {
        relay();
        PushProgress first = progress();
        PushRecord earlier = to(Stage.CLOSED, TERM);

        assertThat(cluster.apply(new TopicRecord.TopicGrown(ID, 1, List.of(0), false)))
                .isPresent();
        assertThat(cluster.apply(new TopicRecord.TopicGrown(ID, 1, List.of(0), true)))
                .isEmpty();

        assertThat(topic().push().partitions()).containsExactly(first, PushProgress.NEW);
        assertThat(topic().push().stage()).isEqualTo(Stage.PREPARING);
        assertThat(cluster.apply(earlier)).isPresent();
    }

    @Test
    void aRelayedTopicIsStoppingUntilItsPartitionsAreReleased() {
        relay();
        Push push = topic().push();

        cluster.apply(new MirrorRecord.DesiredSet("source", List.of("t"), Desired.STOPPED, Set.of()));

        assertThat(topic().role().isRelayed()).isTrue();
        assertThat(topic().role().isStopping()).isTrue();
        assertThat(topic().push()).isEqualTo(push);
    }
}
