package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.LastBatch;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.log.LogReader;
import io.kagami.log.LogView;
import io.kagami.log.PartitionLog;
import io.kagami.log.StorageFault;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.Removal;
import io.kagami.log.disk.SpaceFloor.Writer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.internals.Topic;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A leader's log while it takes the batches that it has lost from its head. Without that, the next round would replace the bucket's copy with the
 * shorter log. The methods run on any thread, and change nothing once the refill is no longer {@linkplain #isCurrent current}.
 */
public final class LogRefill {
    private static final Logger LOG = LoggerFactory.getLogger(LogRefill.class);

    /** The leadership that waits for the refill. Only {@link #restart} and {@link #resume} need the partition's loop. */
    interface Leadership {
        boolean isWithheld();

        void explain(String reason);

        /** The log has been emptied, so another refill takes this one's place. */
        void restart();

        void resume();
    }

    private final LocalPartition partition;
    private final Partitions partitions;
    private final BucketHead head;
    private final long ownEndOffset;
    private final Leadership leadership;
    private final LastBatch lastBatch;
    private final boolean transactionsAreRefilled;

    /**
     * On the partition's loop.
     *
     * @param ownEndOffset the end of the batches that the log had by itself, or -1
     */
    LogRefill(
            LocalPartition partition,
            Partitions partitions,
            BucketHead head,
            long ownEndOffset,
            Leadership leadership) {
        this.partition = partition;
        this.partitions = partitions;
        this.head = head;
        this.ownEndOffset = ownEndOffset;
        this.leadership = leadership;
        this.lastBatch = readLastBatch();
        this.transactionsAreRefilled = refillsTransactions(partitions.image());
    }

    private LastBatch readLastBatch() {
        LogView view = partition.view();
        try {
            return view.localStartOffset() == view.endOffset()
                    ? LastBatch.UNKNOWN
                    : LogReader.batchAt(view, view.endOffset() - 1)
                            .map(LastBatch::among)
                            .orElse(LastBatch.UNKNOWN);
        } catch (IOException | StorageFault e) {
            LOG.warn("The last batch of {} cannot be compared with the bucket's copy: {}", partition, e.getMessage());
            return LastBatch.UNKNOWN;
        }
    }

    private static boolean refillsTransactions(ClusterImage image) {
        TopicImage topic = image.topics().get(Topic.TRANSACTION_STATE_TOPIC_NAME);
        return topic != null
                && IntStream.range(0, topic.partitions())
                        .anyMatch(number -> image.bucket()
                                .head(new PartitionId(topic.id(), number))
                                .refillDue());
    }

    public PartitionId id() {
        return partition.id();
    }

    public boolean isInternal() {
        return OwnTopics.holdsState(partition.topic());
    }

    public BucketHead head() {
        return head;
    }

    /** The prefix under which the cluster stores its points. */
    public String prefix() {
        return partitions.image().bucket().prefix();
    }

    public LogView view() {
        return partition.view();
    }

    /** The last batch on the disk when the refill began, if it has a readable one. */
    public LastBatch lastBatch() {
        return lastBatch;
    }

    /** If so, the partition has nothing to serve without the bucket. */
    public boolean wasEmpty() {
        return ownEndOffset < 0;
    }

    public boolean isCurrent() {
        return leadership.isWithheld() && !partition.isDeleted() && partition.mode() != Partition.Mode.OFFLINE;
    }

    /** False once the backup has ended or begun anew. */
    public boolean hasHead() {
        return partitions.image().bucket().head(id()).revision() == head.revision();
    }

    /** Tells the operator why the partition has no leader yet. */
    public void explain(String reason) {
        leadership.explain(reason);
    }

    /** Fails with an {@link IOException} if the disk is full, or if the batches do not continue the log. */
    public CompletableFuture<Void> append(ByteBuffer batches) {
        CompletableFuture<Void> appended = new CompletableFuture<>();
        return onLoop(log -> {
                    int bytes = isInternal() ? 0 : batches.remaining();
                    if (bytes > 0 && !log.space().claim(Writer.LEADER, bytes)) {
                        appended.completeExceptionally(new IOException(
                                "the disk is full: " + log.space().usage()));
                        return;
                    }
                    try {
                        write(log, batches);
                    } catch (IllegalArgumentException e) {
                        appended.completeExceptionally(new IOException(e.getMessage(), e));
                    } finally {
                        log.space().release(bytes);
                    }
                })
                .thenCompose(done -> {
                    appended.complete(null);
                    return appended;
                });
    }

    private void write(PartitionLog log, ByteBuffer batches) {
        // The head's start offset may lie inside its first batch.
        if (log.view().endOffset() <= head.startOffset()) {
            emptyAt(Math.min(head.startOffset(), BatchHeader.baseOffset(batches, batches.position())));
        }
        long removedEnd = Math.max(head.facts().removedEnd(), head.facts().compactedTo());
        if (removedEnd > log.view().endOffset()) {
            log.appendReplicated(Integer.MAX_VALUE, batches, removedEnd);
        } else {
            log.appendBacklog(Integer.MAX_VALUE, batches);
        }
        partition.role().replaced(log.view());
    }

    private void emptyAt(long offset) {
        if (view().sizeInBytes() > 0 || view().startOffset() != offset) {
            partition.remover().remove(Removal.restartAt(offset, Removal.Reason.LEADER_TRUNCATION));
        }
    }

    /** Empties a log that the head cannot continue, and begins another refill. */
    public void replaceLog() {
        var unused = onLoop(log -> {
            emptyAt(0);
            leadership.restart();
        });
    }

    /** Lets the replica lead with what it has, once that is durable. */
    public void finish() {
        var unused = onLoop(log -> {
            if (view().sizeInBytes() == 0 && view().endOffset() < head.startOffset()) {
                emptyAt(head.startOffset());
            }
            if (view().endOffset() > ownEndOffset) {
                complete(log);
            }
            partition.flushed().thenRun(() -> {
                if (isCurrent()) {
                    leadership.resume();
                }
            });
        });
    }

    private void complete(PartitionLog log) {
        long endOffset = view().endOffset();
        partition.remover().followStart(head.startOffset(), head.facts().startDigest());
        // An intact coordinator may have ended these transactions after the point, and would send no further marker.
        if (!partition.isReadOnly() && !transactionsAreRefilled) {
            log.abortOpen(partition.leaderEpoch());
        }
        log.onFilledFromCopy();
        partition.role().replaced(view());
        partition.role().onCommitted(endOffset);
        LOG.warn(
                "{} has been refilled from the bucket up to offset {}. The bucket has no later records",
                partition,
                endOffset);
    }

    private CompletableFuture<Void> onLoop(Consumer<PartitionLog> work) {
        return partition.owner().submit(() -> {
            if (isCurrent()) {
                partition.upkeep(work);
            }
        });
    }

    @Override
    public String toString() {
        return partition.toString();
    }
}
