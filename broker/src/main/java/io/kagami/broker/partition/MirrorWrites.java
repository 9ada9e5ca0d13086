package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.metadata.core.Truncation;
import io.kagami.log.Appended;
import io.kagami.log.PartitionLog;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ProducerEntry;
import io.kagami.mirror.Failpoint;
import io.kagami.mirror.ports.LocalPartitions.AppendOutcome;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.LocalPartitions.Reset;
import io.kagami.mirror.ports.LocalPartitions.Result;
import io.kagami.protocol.ledger.Receipt.AbortedTransaction;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Predicate;
import org.apache.kafka.common.errors.InvalidRequestException;

/**
 * Writes a mirror's batches and the steps of its stop to one {@link LocalPartition}, and tracks how much of the log matches the source. Methods
 * run on the partition's loop unless they say otherwise.
 */
final class MirrorWrites {
    private final LocalPartition partition;
    private final SpaceGate space;

    private volatile long commonEndOffset;
    private volatile long sourceEnd = -1;
    private volatile long sourceStart = -1;
    /** A stop has begun: the mirror can no longer append, and clients cannot append yet. */
    private boolean closed;

    private boolean stopping;
    /** The namespace of the forwarded producers, or -1. */
    private int aliasNamespace = -1;

    MirrorWrites(LocalPartition partition, SpaceGate space) {
        this.partition = partition;
        this.space = space;
    }

    /** The source is known to have every record below this offset. Valid only while the partition is mirrored. Any thread. */
    long commonEndOffset() {
        return commonEndOffset;
    }

    /** The source's log end offset, or -1 if it is unknown. Valid only while the partition is mirrored. Any thread. */
    long sourceEnd() {
        return sourceEnd;
    }

    /** Any thread. */
    void sourceEnd(long endOffset) {
        sourceEnd = endOffset;
    }

    /** The source's log start offset, or -1 if it is unknown. It outlasts a stop, after which a relay still needs it. Any thread. */
    long sourceStart() {
        return sourceStart;
    }

    /** Any thread. */
    void sourceStart(long offset) {
        sourceStart = offset;
    }

    /** Whether the metadata has a stop that has not made the partition writable yet. */
    boolean isStopping() {
        return stopping;
    }

    /** @param before null for the replica's first image */
    void follow(TopicImage topic, PartitionImage before, PartitionImage after) {
        aliasNamespace = topic.aliasNamespace();
        stopping = after.mirroring().readOnly() && !topic.mirrored();
        // A node that skips images can miss the release between a stop and a new start.
        closed &= stopping;
        if (before != null
                && before.mirroring().releasedAtMs() != after.mirroring().releasedAtMs()) {
            forgetSource();
        }
    }

    void onModeChange() {
        closed = false;
        forgetSource();
    }

    /** The source need not have what clients wrote to the destination. */
    private void forgetSource() {
        commonEndOffset = 0;
        sourceEnd = -1;
    }

    void onReplicated(long endOffset) {
        commonEndOffset = endOffset;
    }

    void onTruncated(Truncation point, long endOffset) {
        commonEndOffset = point.restarts() ? point.offset() : Math.min(commonEndOffset, endOffset);
    }

    AppendOutcome append(long expectedEndOffset, ByteBuffer batches) {
        if (partition.isDeleted() || !partition.isReadOnly() || closed || partition.tenure() == Partition.NOT_LEADER) {
            return outcome(Result.NOT_MIRRORED);
        }
        partition.refuseIfOffline();
        PartitionLog log = partition.log();
        if (log.view().endOffset() != expectedEndOffset || !partition.settled()) {
            return outcome(Result.STALE);
        }
        int bytes = space.claimMirrored(partition, log, batches);
        Result result = bytes < batches.remaining() ? Result.NO_SPACE : Result.APPENDED;
        if (bytes == 0 && result == Result.NO_SPACE) {
            return outcome(result);
        }
        Appended appended =
                space.appendMirrored(partition, log, batches, bytes, sourceEnd).orElse(null);
        if (appended == null) {
            return outcome(Result.EPOCH_TOO_LOW);
        }

        commonEndOffset = appended.endOffset();
        partition.announceAppend();
        if (log.flushDue()) {
            partition.flushed(); // The append does not wait, because the source still has the records.
        }
        return outcome(result);
    }

    private AppendOutcome outcome(Result result) {
        return new AppendOutcome(result, partition.position());
    }

    /** See {@link Partition#closeMirror}. */
    void close() {
        closed = partition.isReadOnly();
    }

    /** See {@link Partition#appendRestored}. */
    void appendRestored(long expectedEndOffset, ByteBuffer batches, long removedOffset) {
        space.restore(partition, closedAt(expectedEndOffset, batches), batches, removedOffset);
        partition.announceAppend();
    }

    /** See {@link Partition#appendOwn}. */
    void appendOwn(long expectedEndOffset, ByteBuffer batch) {
        closedAt(expectedEndOffset, batch).appendReplicated(partition.leaderEpoch(), batch, 0);
        partition.announceAppend();
    }

    private PartitionLog closedAt(long expectedEndOffset, ByteBuffer batches) {
        refuseUnlessClosed(BatchHeader.maxLeaderEpoch(batches));
        PartitionLog log = partition.log();
        if (log.view().endOffset() != expectedEndOffset) {
            throw new InvalidRequestException(partition + " no longer ends at offset " + expectedEndOffset);
        }
        return log;
    }

    /** See {@link Partition#abortOpen}. The caller flushes the log. */
    List<AbortedTransaction> abortOpen(int epoch) {
        refuseUnlessClosed(epoch);
        List<ProducerEntry> aborted = partition.log().abortOpen(epoch);
        Failpoint.reached("stop:aborts-written");
        partition.announceAppend();
        return aborted.stream()
                .map(each -> new AbortedTransaction(each.producerId(), each.epoch(), each.firstOffset()))
                .toList();
    }

    /** See {@link Partition#commitOpen}. The caller flushes the log. */
    Position commitOpen(int epoch, Predicate<ProducerEntry> which) {
        refuseUnlessClosed(epoch);
        partition.log().commitOpen(epoch, which);
        Failpoint.reached("stop:commits-written");
        partition.announceAppend();
        return partition.position();
    }

    /** See {@link Partition#resetProducers}. The caller flushes the log. */
    Reset resetProducers(int epoch, long endOffset) {
        refuseUnlessClosed(epoch);
        partition.log().resetProducers(epoch, aliasNamespace);
        Failpoint.reached("stop:reset-written");
        partition.log().skipTo(epoch, endOffset);
        Failpoint.reached("stop:gap-written");
        partition.announceAppend();
        return new Reset(partition.position(), partition.log().view().maxProducerId());
    }

    private void refuseUnlessClosed(int epoch) {
        partition.refuseUnlessLeader();
        if (!closed) {
            throw new InvalidRequestException(partition + " is not being stopped: it is " + partition.mode());
        }
        if (epoch > partition.leaderEpoch()) {
            throw new InvalidRequestException(partition + " has the leader epoch " + partition.leaderEpoch()
                    + ", below " + epoch + " of what is to be appended");
        }
    }
}
