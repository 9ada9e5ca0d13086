package io.kagami.broker.partition;

import io.kagami.broker.core.replication.Divergence;
import io.kagami.log.LogView;
import io.kagami.log.LogView.EpochEnd;
import io.kagami.log.PartitionLog;
import io.kagami.log.core.BatchWalker;
import io.kagami.log.core.BatchWalker.Walk;
import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.CorruptRecordException;

/**
 * The leader's response to a follower's fetch of one partition, and its effect on the follower's log.
 *
 * @param leaderEpoch and {@code fetchOffset} as in the request
 * @param outOfRange the leader's log does not contain the fetch offset
 * @param diverging null unless the logs diverge
 */
public record LeaderResponse(
        int leaderEpoch,
        long fetchOffset,
        boolean outOfRange,
        EpochEnd diverging,
        ByteBuffer records,
        long highWatermark,
        long startOffset) {
    LeaderResponse withoutRecords() {
        return new LeaderResponse(
                leaderEpoch, fetchOffset, outOfRange, diverging, ByteBuffer.allocate(0), highWatermark, startOffset);
    }

    /** On the partition's loop. */
    void applyTo(PartitionLog log, ReplicaRole role) {
        if (outOfRange) {
            log.restartAt(startOffset);
            role.replaced(log.view());
        } else if (diverging != null) {
            log.truncateTo(Divergence.truncationOffset(log.view(), diverging));
            role.replaced(log.view());
        } else {
            append(log, role);
            LogView view = log.view();
            role.replicated(view, highWatermark);
            long start = Math.min(startOffset, view.endOffset());
            if (start > view.startOffset()) {
                log.deleteBelow(start);
            }
        }
    }

    private void append(PartitionLog log, ReplicaRole role) {
        Walk walk = BatchWalker.walk(records, true);
        if (walk.batches() == 0) {
            if (walk.fault() != null) {
                throw new CorruptRecordException("The leader of " + log.name() + " sent a corrupt " + walk.fault());
            }
            return;
        }
        if (walk.firstOffset() < fetchOffset) {
            // The fetch offset lies inside a batch, as a log start can. The whole batch is kept, so that the replicas
            // are identical.
            log.truncateTo(walk.firstOffset());
            role.replaced(log.view());
        }
        ByteBuffer whole = records.duplicate().limit(records.position() + walk.validBytes());
        if (log.appendMirroredUpTo(leaderEpoch, whole).isEmpty()) {
            throw new CorruptRecordException("The leader of " + log.name() + " in epoch " + leaderEpoch
                    + " sent a batch of the later epoch " + walk.maxEpoch());
        }
    }
}
