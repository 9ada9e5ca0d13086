package io.kagami.broker.mirror.kept;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.KeptLogs;
import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.PushRecord;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Flag;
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

/** A push has handed over the offsets 40 to 199. */
public abstract class HandoverFixture {
    protected static final Uuid ID = TestCluster.PARTITION.topicId();
    protected static final int LEADER = 1;
    protected static final int TERM = -1;

    protected final TestCluster cluster = TestCluster.of(3).withTopic("t", 2, LEADER, 2, 3);
    protected KeptRange range;

    @BeforeEach
    void push() {
        Push.Target target = new Push.Target(new Uuid(5, 5), 8, 9, 10, new TargetConfigs(Map.of(), Set.of()), 12);
        apply(new MirrorRecord.MirrorCreated("m", Map.of()));
        apply(new PushRecord.Started(
                ID, TERM, new Push("m", 0, 0, Push.Stage.PREPARING, false, target, List.of(PushProgress.NEW))));
        range = range(ID, Cause.HANDOVER, topic().push().id());
    }

    protected static KeptRange range(Uuid topicId, Cause cause, long owner) {
        return range(topicId, 0, cause, owner);
    }

    protected static KeptRange range(Uuid topicId, int partition, Cause cause, long owner) {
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

    protected void apply(ClusterRecord record) {
        assertThat(cluster.apply(record)).isEmpty();
    }

    protected TopicImage topic() {
        return cluster.state().topics().get("t");
    }

    protected void handOver(boolean compacted) {
        handOver(compacted, List.of(LEADER));
    }

    protected void handOver(boolean compacted, List<Integer> holders) {
        CopyBack copy = new CopyBack(
                topic().push().id(),
                new CopyBack.Original(0, 40, 200, compacted, 0),
                new CopyBack.Pushed(40, 9, 5),
                holders,
                0,
                -1);
        apply(new PushRecord.StagesChanged(
                "m", TERM, List.of(new StageChange(ID, topic().push().index(), Push.Stage.HANDED_OVER, false, false))));
        apply(new PushRecord.Finished(ID, topic().push().index(), List.of(new KeptPrefix(40, 2, copy))));
    }

    protected void store(KeptRange kept) {
        apply(new TopicRecord.TopicCreated(
                KeptLogs.topicOf(kept.name()),
                new Uuid(2, 2),
                List.of(0),
                KeptLogs.configs(kept, Map.of(), Optional.empty()),
                null,
                Uuid.ZERO_UUID,
                List.of(List.of(LEADER, 2, 3))));
    }

    /** Node 1, whose proposals are applied at once. */
    protected Cluster leader() {
        return cluster.asNode(LEADER, record -> {
            apply(record);
            return completedFuture(cluster.state());
        });
    }

    protected void truncate() {
        long index = cluster.partition().mirroring().pending().get(LEADER).index();
        apply(new ReplicationChange.TruncationsApplied(
                LEADER,
                cluster.epoch(LEADER),
                List.of(new ReplicationChange.AppliedTruncation(TestCluster.PARTITION, index))));
    }

    /** Returns the stop's ID. */
    protected long stop(Flag... permits) {
        apply(new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of(permits)));
        return topic().desiredIndex();
    }
}
