package io.kagami.broker.mirror.kept;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.PushRecord;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.KeptRange.Purpose;
import io.kagami.mirror.ports.LocalPushes.KeptPrefix;
import io.kagami.mirror.ports.LocalPushes.StageChange;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.status.KeptItem.Cause;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A push has handed over the offsets 40 to 199. */
class OwnedRangesTest {
    private static final Uuid ID = TestCluster.PARTITION.topicId();
    private static final int LEADER = 1;
    private static final int TERM = -1;

    private final TestCluster cluster = TestCluster.of(3).withTopic("t", 2, LEADER, 2, 3);
    private KeptRange range;

    @BeforeEach
    void push() {
        Push.Target target = new Push.Target(new Uuid(5, 5), 8, 9, 10, new TargetConfigs(Map.of(), Set.of()), 12);
        apply(new MirrorRecord.MirrorCreated("m", Map.of()));
        apply(new PushRecord.Started(
                ID, TERM, new Push("m", 0, 0, Push.Stage.PREPARING, false, target, List.of(PushProgress.NEW))));
        range = range(ID, Cause.HANDOVER, topic().push().id());
    }

    private static KeptRange range(Uuid topicId, Cause cause, long owner) {
        return range(topicId, 0, cause, owner);
    }

    private static KeptRange range(Uuid topicId, int partition, Cause cause, long owner) {
        return new KeptRange(
                "0123456789ab",
                new MirrorPartition("m", "t", topicId, partition),
                Purpose.ownedBy(cause, owner),
                0,
                40,
                200,
                false,
                Optional.empty(),
                new KeptRange.Tally(200, 160, 1_600));
    }

    private void apply(ClusterRecord record) {
        assertThat(cluster.apply(record)).isEmpty();
    }

    private TopicImage topic() {
        return cluster.state().topics().get("t");
    }

    private void handOver(boolean compacted) {
        CopyBack copy = new CopyBack(
                topic().push().id(),
                new CopyBack.Original(0, 40, 200, compacted, 0),
                new CopyBack.Pushed(40, 9, 5),
                List.of(LEADER),
                0,
                -1);
        apply(new PushRecord.StagesChanged(
                "m", TERM, List.of(new StageChange(ID, topic().push().index(), Push.Stage.HANDED_OVER, false, false))));
        apply(new PushRecord.Finished(ID, topic().push().index(), List.of(new KeptPrefix(40, 2, copy))));
    }

    private void truncate() {
        long index = cluster.partition().mirroring().pending().get(LEADER).index();
        apply(new ReplicationChange.TruncationsApplied(
                LEADER,
                cluster.epoch(LEADER),
                List.of(new ReplicationChange.AppliedTruncation(TestCluster.PARTITION, index))));
    }

    /** Returns the stop's ID. */
    private long stop(Flag... permits) {
        apply(new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of(permits)));
        return topic().desiredIndex();
    }

    private Optional<KeptRange> next(KeptRange of, long highWatermark, boolean still) {
        return OwnedRanges.next(of, cluster.state(), LEADER, highWatermark, still);
    }

    private static Optional<KeptRange> ordinary(KeptRange range, long fromOffset) {
        return Optional.of(range.from(fromOffset).orElseThrow().with(Purpose.of(Cause.HANDOVER)));
    }

    @Test
    void theHighWatermarkOfTheOriginalLogEndsNothing() {
        assertThat(next(range, 200, true)).contains(range);
        handOver(false);
        assertThat(next(range, 200, true)).contains(range);
        truncate();
        assertThat(next(range, 200, true)).isEmpty();
    }

    @Test
    void aCopyBackShortensItsRangeInStepsAndWhenItStandsStill() {
        handOver(false);
        truncate();

        assertThat(next(range, 50, false)).contains(range);
        assertThat(next(range, 51, false)).isEqualTo(range.from(51));
        assertThat(next(range, 41, true)).isEqualTo(range.from(41));
    }

    @Test
    void aCompactedLogKeepsItsWholeRangeUntilAllHasReturned() {
        handOver(true);
        truncate();

        assertThat(next(range, 199, true)).contains(range);
        assertThat(next(range, 200, false)).isEmpty();
    }

    @Test
    void whatAFailoverHasNotRestoredStaysWhateverClientsWriteAtThoseOffsets() {
        handOver(false);
        truncate();
        apply(new PushRecord.Restored(List.of(new PushRecord.RestoredLog(
                TestCluster.PARTITION, cluster.partition().electedEpoch(), stop(Permit.FORCE), 90))));

        assertThat(next(range, 300, true)).isEqualTo(ordinary(range, 90));
    }

    @Test
    void theRangeOfAnEarlierPushKeepsWhatTheLogLacks() {
        KeptRange earlier = range(ID, Cause.HANDOVER, topic().push().id() + 1);

        assertThat(next(earlier, 90, false)).isEqualTo(ordinary(earlier, 90));
        handOver(false);
        truncate();
        assertThat(next(earlier, 10, false)).isEqualTo(ordinary(earlier, 40));
    }

    @Test
    void theCopyBackOfAnotherPartitionDecidesNothing() {
        handOver(false);
        truncate();
        apply(new TopicRecord.TopicGrown(ID, 1, List.of(0), true));
        KeptRange second = range(ID, 1, Cause.HANDOVER, range.purpose().owner());

        assertThat(next(second, 100, true)).isNotEqualTo(second.from(100)).isPresent();
    }

    @Test
    void theRangeOutlastsItsTopic() {
        KeptRange orphan = range(new Uuid(7, 7), Cause.HANDOVER, 1);

        assertThat(next(orphan, 300, true)).isEqualTo(ordinary(orphan, 40));
    }

    @Test
    void theRangeOfARewriteLastsAsLongAsTheStopOfItsUndo() {
        handOver(false);
        long stopId = stop(Mark.UNDO);
        KeptRange rewritten = range(ID, Cause.UNDOING, stopId);

        assertThat(next(rewritten, 300, true)).contains(rewritten);
        assertThat(next(range(ID, Cause.UNDOING, stopId - 1), 0, true)).isEmpty();
    }
}
