package io.kagami.broker.bucket.upload;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.upload.core.LogState;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.LastBatch;
import io.kagami.broker.partition.BackupSource;
import io.kagami.log.LogReader;
import io.kagami.log.LogView;
import io.kagami.log.core.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Finds how much of a head a new or restarted leader's log has. The metadata records all deliberate truncations, so the log can only have lost an end
 * and grown again, and it is equal below any batch that it shares with the copy. The bucket is read only if the head's last batch is not such a one.
 */
record HeadComparison(BackupSource log, BucketHead head, BucketReader bucket, Lanes lanes) {
    /**
     * Completes with a common batch near the end of the common part, or with {@link LastBatch#UNKNOWN}.
     *
     * @param endOffset the log once ended here, so its later batches may have been written again
     */
    CompletableFuture<LastBatch> commonBatch(long endOffset) {
        // The copy lacks what its compaction has replaced with records that the log may have lost.
        long end = head.facts().compactedTo() > endOffset ? 0 : Math.min(endOffset, head.endOffset());
        LastBatch last = head.facts().last();
        return last.offset() >= 0 && last.offset() < end ? test(last, 0) : search(end, 0);
    }

    private CompletableFuture<LastBatch> test(LastBatch candidate, int skipped) {
        if (head.isOffloaded() && candidate.offset() < head.offloadedEnd()) {
            return lastOffloaded();
        }
        return lanes.submit(
                        log.disk(), false, lane -> lane.read(() -> RangeRead.onView(log, view -> has(view, candidate))))
                .thenCompose(found -> found
                        ? CompletableFuture.completedFuture(candidate)
                        : search(candidate.offset(), 2 * skipped + 1));
    }

    private CompletableFuture<LastBatch> search(long end, int skipped) {
        long start = Math.max(head.startOffset(), log.view().startOffset());
        return end <= Math.max(start, head.offloadedEnd())
                ? lastOffloaded()
                : lanes.submit(log.disk(), false, lane -> lane.call(() -> storedBatch(start, end, skipped)))
                        .thenCompose(stored -> test(stored, skipped));
    }

    /** The offloaded part needs no comparison, because a log that lacks it does not lead. */
    private CompletableFuture<LastBatch> lastOffloaded() {
        LastBatch last = head.isOffloaded() ? head.facts().last() : LastBatch.UNKNOWN;
        return last.offset() + 1 == head.offloadedEnd()
                ? CompletableFuture.completedFuture(last)
                : lanes.submit(
                        log.disk(),
                        false,
                        lane -> lane.call(() -> storedBatch(head.offloadedEnd() - 1, head.offloadedEnd(), 0)));
    }

    private boolean has(LogView view, LastBatch batch) throws IOException {
        long offset = batch.offset();
        if (offset < view.startOffset() || offset >= view.endOffset()) {
            return false;
        }
        // This fails while the batch awaits a repair, for which the head may be the only donor.
        try (LogReader.Chunk local = new LogReader(view, LogReader.Check.ALL, 1)
                .read(offset, offset + 1)
                .orThrow()) {
            ByteBuffer header =
                    local.readInto(ByteBuffer.allocate(Math.min(local.sizeInBytes(), BatchHeader.V2_HEADER)), 0);
            boolean mayBeRewritten =
                    offset < Math.max(view.replacedTo(), head.facts().compactedTo())
                            || LogState.damageOf(view).plus(head.facts().lost()).contains(offset);
            return (!local.isEmpty() && LastBatch.of(header, 0).equals(batch))
                    || (mayBeRewritten && view.epochAt(offset) == batch.leaderEpoch());
        }
    }

    /** The last readable batch of the range, without its last few objects. */
    private LastBatch storedBatch(long from, long to, int skipped) throws BucketException {
        List<ChunkRef> runs = bucket.layout(log.id(), head, from, to).runs();
        for (int run = runs.size() - 1 - skipped; run >= 0; run--) {
            try {
                LastBatch last = bucket.lastBatch(log.id(), runs.get(run));
                if (last.offset() >= 0) {
                    return last;
                }
            } catch (BucketException e) {
                e.requireLoss();
            }
        }
        return LastBatch.UNKNOWN;
    }
}
