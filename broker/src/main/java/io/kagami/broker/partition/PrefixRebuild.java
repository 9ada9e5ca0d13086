package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.LastBatch;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.Truncation;
import io.kagami.broker.partition.core.Truncations;
import io.kagami.log.EvictedRange;
import io.kagami.log.LogPrefix;
import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.log.RemoteLog;
import io.kagami.log.core.ProducerSnapshot;
import io.kagami.log.core.ProducerTable;
import io.kagami.protocol.platform.Platform;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a replica from leading until its log has the partition's offloaded range, and takes that range from the bucket. A lost disk, an unclean
 * election and a truncation below the local start offset all leave such a log. Nothing is stored here, because a crash leaves one again.
 *
 * <p>After a recorded loss, the rest of the head outranks the log too, and a {@link LogRefill} follows.
 *
 * <p>Used on the partition's loop, which never waits for the bucket.
 */
final class PrefixRebuild {
    private static final Logger LOG = LoggerFactory.getLogger(PrefixRebuild.class);
    private static final long RETRY_MS = 1_000;

    private final LocalPartition partition;
    private final Partitions partitions;
    private final int self;
    private final Runnable onRebuilt;

    /** That of the last head which a refill has finished with, even if it could not read all of it. */
    private long refilledRevision = -1;

    /** Where the log ended when the leadership was withheld, or -1 if it had no batch. */
    private long ownEndOffset;

    /** A refill that has appended all batches must still be finished if another attempt takes its place. */
    private boolean refilling;

    /** Null unless the leadership is withheld. */
    private volatile Attempt current;

    PrefixRebuild(LocalPartition partition, Partitions partitions, int self, Runnable onRebuilt) {
        this.partition = partition;
        this.partitions = partitions;
        this.self = self;
        this.onRebuilt = onRebuilt;
    }

    /** Why the leader still lacks the range. Any thread. */
    Optional<String> obstacle() {
        return Optional.ofNullable(current).map(attempt -> attempt.obstacle);
    }

    /** Runs before the pending truncation is applied, and before the role follows the image. */
    void check(PartitionImage image, Optional<Truncation> pending) {
        BucketHead head = head();
        boolean due = image.ledBy(self)
                && (current != null
                        || needsRefill(head, keptEnd(pending))
                        || (head.isOffloaded() && (isShort(head, pending) || mayHaveDiverged(head, image))));
        if (due && current == null) {
            boolean empty = partition.view().sizeInBytes() == 0
                    || pending.filter(Truncation::restarts).isPresent();
            ownEndOffset = empty ? -1 : keptEnd(pending);
            refilling = false;
        }
        partition.role().withhold(due);
        current = due ? new Attempt(head) : null;
        if (due) {
            current.queue();
        }
    }

    /** A crash or an absence can undo a deletion whose records the bucket no longer has. */
    void followStart() {
        BucketHead head = head();
        LogView view = partition.view();
        if (view.startOffset() < head.startOffset()
                && (head.isOffloaded() || !view.evicted().isEmpty())) {
            partition.remover().followStart(head.startOffset(), head.facts().startDigest());
        }
    }

    private BucketHead head() {
        return partitions.image().bucket().head(partition.id());
    }

    private long keptEnd(Optional<Truncation> pending) {
        LogView view = partition.view();
        return pending.map(each ->
                        each.restarts() ? each.offset() : Math.min(view.endOffset(), Truncations.offsetIn(view, each)))
                .orElse(view.endOffset());
    }

    private boolean isShort(BucketHead head, Optional<Truncation> pending) {
        return keptEnd(pending)
                < Math.max(head.offloadedEnd(), partition.view().evicted().endOffset());
    }

    private boolean needsRefill(BucketHead head, long logEnd) {
        return head.refillDue()
                && head.revision() != refilledRevision
                && logEnd < head.endOffset()
                && partitions.refills().isPresent();
    }

    /**
     * The winner of an unclean election can have uncommitted batches at offloaded offsets, unless it has continued in the epoch of the head's last
     * batch. A mirror's replicas have truncated theirs.
     */
    private boolean mayHaveDiverged(BucketHead head, PartitionImage image) {
        LogView view = partition.view();
        LastBatch last = head.facts().last();
        return partition.tenure() != image.electedEpoch()
                && image.replicas().size() > 1
                && image.isr().size() == 1
                && !image.mirroring().readOnly()
                && view.startOffset() < head.offloadedEnd()
                && last.offset() >= 0
                && view.epochAt(Math.min(last.offset(), view.endOffset() - 1)) != last.leaderEpoch();
    }

    private final class Attempt implements LogRefill.Leadership {
        private final BucketHead head;
        private volatile String obstacle;

        Attempt(BucketHead head) {
            this.head = head;
        }

        void queue() {
            partition.queueUpkeep(log -> run());
        }

        private void run() {
            if (!isWithheld()) {
                return;
            }
            try {
                rebuild();
            } catch (NotLocalException e) {
                retry(e);
                return;
            }
            refilling |= needsRefill(head, partition.view().endOffset());
            if (refilling) {
                obstacle = "the download has begun";
                partitions
                        .refills()
                        .orElseThrow()
                        .accept(new LogRefill(partition, partitions, head, ownEndOffset, this));
            } else {
                resume();
            }
        }

        @Override
        public boolean isWithheld() {
            return current == this;
        }

        @Override
        public void explain(String reason) {
            obstacle = reason;
        }

        @Override
        public void restart() {
            ownEndOffset = -1;
            current = new Attempt(head);
            current.queue();
        }

        @Override
        public void resume() {
            refilledRevision = head.revision();
            current = null;
            partition.role().resume(partition.view());
            onRebuilt.run();
        }

        private void rebuild() {
            LogView view = partition.view();
            long start = Math.max(head.startOffset(), view.startOffset());
            long end = head.offloadedEnd();
            if (start >= end) {
                return;
            }
            RemoteLog bucket = partitions.remoteLog(partition.id(), head);
            LogPrefix stored = bucket.endOffset(head.startOffset(), end) > head.startOffset()
                    ? bucket.prefix(head.startOffset(), end)
                    : new LogPrefix(EvictedRange.NONE, ProducerSnapshot.write(new ProducerTable()));
            EvictedRange range = stored.range();
            long last = range.endOffset() - 1;
            // Placeholders may have the wrong epoch.
            if (view.endOffset() >= end
                    && (last < start
                            || view.epochAt(last) == range.epochs().epochAt(last)
                            || view.damage().stream()
                                    .anyMatch(damage -> damage.startOffset() <= last && last < damage.endOffset()))) {
                return;
            }
            // The range can end with offsets that compaction has removed.
            EvictedRange whole = new EvictedRange(
                    range.startOffset(), end, range.sizeInBytes(), range.maxTimestampMs(), range.epochs());
            partition
                    .remover()
                    .restartAfter(
                            new LogPrefix(whole.within(start, end), stored.producers()),
                            Math.max(head.facts().removedEnd(), head.facts().compactedTo()));
            partition.remover().followStart(head.startOffset(), head.facts().startDigest());
            LOG.info(
                    "{} continues after its offloaded offsets {} to {}; its log ended at {}",
                    partition,
                    start,
                    end - 1,
                    view.endOffset());
        }

        private void retry(NotLocalException miss) {
            if (miss.isDownloading()) {
                miss.ended().thenRun(this::queue);
                return;
            }
            if (obstacle == null) {
                LOG.warn("{} has no leader until its offloaded records can be read: {}", partition, miss.getMessage());
            }
            obstacle = miss.getMessage();
            Platform.current().schedule(this::queue, RETRY_MS);
        }
    }
}
