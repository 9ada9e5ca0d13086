package io.kagami.broker.cluster;

import io.kagami.broker.cluster.SimCluster.Fault;
import io.kagami.broker.cluster.SimLog.Kind;
import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.ClusterRecord;
import io.kagami.broker.core.cluster.ClusterRecord.LeaderEpochRaised;
import io.kagami.broker.core.cluster.ClusterRecord.LeaderEpochsRaised;
import io.kagami.broker.core.cluster.ReplicationChange.LogsTruncated;
import io.kagami.broker.core.cluster.ReplicationChange.MirrorsReleased;
import io.kagami.broker.core.cluster.ReplicationChange.Release;
import io.kagami.broker.core.cluster.ReplicationChange.TruncationPoint;
import io.kagami.broker.core.cluster.Truncation;
import io.kagami.broker.core.replication.Truncations;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;

/** What the mirror engine and {@code MirrorChanges} do to one read-only partition during one tenure of its leader. */
final class SimMirrorLeader {
    private final SimCluster world;
    private final Random random;
    private final SimBroker broker;
    private final SimReplica replica;
    private final SimLog log;
    private boolean proposing;
    /** Null unless a truncation waits to be recorded. Nothing is appended meanwhile, whatever the outcome of its proposals. */
    private Truncation wanted;
    /** The index of the start or stop that is being carried out. */
    private long desiredIndex = -1;

    private int sourceEpoch;
    /** The leader epoch for the reset; -1 until the stop has chosen it. */
    private int resetEpoch;

    SimMirrorLeader(SimCluster world, SimBroker broker, SimReplica replica) {
        this.world = world;
        this.random = world.random;
        this.broker = broker;
        this.replica = replica;
        this.log = replica.log;
    }

    /** Called while the replica is settled. */
    void work() {
        if (proposing) {
            return;
        }
        if (wanted != null) {
            proposeTruncation();
        } else if (desiredIndex != replica.topic.desiredIndex()) {
            begin();
        } else if (!replica.topic.mirrored()) {
            stop();
        } else if (world.faulty && random.nextInt(200) == 0) {
            wanted = random.nextInt(4) == 0
                    ? Truncation.restartAt(Math.max(0, log.endOffset() + 20 - random.nextInt(80)))
                    : truncationOfTail();
        } else if (world.producing && random.nextInt(3) == 0) {
            copy();
        }
    }

    /** After a failback, the source may have all, some or none of what clients wrote here. */
    private void begin() {
        desiredIndex = replica.topic.desiredIndex();
        sourceEpoch = -1;
        resetEpoch = -1;
        if (replica.topic.mirrored() && endsWith(Kind.CLIENT) && world.faulty && random.nextBoolean()) {
            wanted = truncationOfTail();
        }
    }

    private Truncation truncationOfTail() {
        return Truncations.at(log, Math.max(log.startOffset(), log.endOffset() - random.nextInt(40)));
    }

    private boolean endsWith(Kind kind) {
        return log.endOffset() > log.startOffset()
                && log.at(log.endOffset() - 1).kind() == kind;
    }

    /** The source continues in the epoch of the last batch or a little above, so it uses epochs that were also used locally. */
    private void copy() {
        sourceEpoch = Math.max(sourceEpoch, log.lastEpoch());
        if (!world.sourceWithoutEpochs && (sourceEpoch < 0 || random.nextInt(40) == 0)) {
            sourceEpoch += 1 + random.nextInt(3);
        }
        if (sourceEpoch > replica.image.leaderEpoch()) {
            raiseEpoch(sourceEpoch);
        } else {
            replica.write(Kind.MIRRORED, sourceEpoch);
        }
    }

    private void proposeTruncation() {
        TruncationPoint point = new TruncationPoint(replica.id, replica.image.leaderEpoch(), wanted, true);
        propose(new LogsTruncated(broker.id, broker.epoch, List.of(point)), after -> {
            boolean recorded = after.partition(replica.id)
                    .map(partition -> partition.mirroring().pending().get(broker.id))
                    .filter(pending -> pending.index() == after.index())
                    .isPresent();
            if (recorded) {
                wanted = null;
                sourceEpoch = -1;
            }
        });
    }

    private void stop() {
        boolean replicated = replica.state.watermarks().high() == log.endOffset();
        if (endsWith(Kind.RESET)) {
            if (replicated || world.planted == Fault.RELEASE_BEFORE_RESET_IS_COMMITTED) {
                Release release = new Release(replica.id, replica.image.electedEpoch(), desiredIndex, world.nowMs);
                propose(new MirrorsReleased(List.of(release)), after -> {});
            }
        } else if (resetEpoch < 0) {
            resetEpoch = replicated ? Math.max(log.lastEpoch(), replica.image.leaderEpoch()) + 1 : -1;
        } else if (resetEpoch > replica.image.leaderEpoch()) {
            raiseEpoch(resetEpoch);
        } else {
            replica.write(Kind.RESET, replica.image.leaderEpoch());
        }
    }

    private void raiseEpoch(int epoch) {
        LeaderEpochRaised raise = new LeaderEpochRaised(replica.id.topicId(), replica.id.partition(), epoch);
        propose(new LeaderEpochsRaised(List.of(raise)), after -> {});
    }

    /** After a failure, {@link #work} proposes again. */
    private void propose(ClusterRecord record, Consumer<ClusterImage> applied) {
        proposing = true;
        broker.proposeUnreliably(record, after -> {
            proposing = false;
            if (after != null) {
                applied.accept(after);
            }
        });
    }
}
