package io.kagami.broker.bucket.upload;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.ChunkPrefixes;
import io.kagami.broker.bucket.format.ChunkSummary;
import io.kagami.broker.bucket.format.ObjectBuilder;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.bucket.upload.core.ChunkRun;
import io.kagami.broker.bucket.upload.core.LogCopy;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.partition.BackupSource;
import io.kagami.log.LogView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Gives each chunk its {@link ChunkSummary}. A chunk continues the producers of the one before it, which is cheaper than the log, and still has the
 * aborted batches that compaction has removed from the log. Only chunks in flight take memory. Used on the uploader's loop.
 */
final class ChunkChain {
    private record End(ChunkRun run, long offset) {}

    /** What precedes a chunk when it is ordered. */
    record Link(
            ChunkRun run,
            BucketHead head,
            Optional<ChunkRef> stored,
            CompletableFuture<Optional<ByteBuffer>> inFlight) {}

    private final ObjectStore store;
    private final Map<End, CompletableFuture<Optional<ByteBuffer>>> inFlight = new HashMap<>();

    ChunkChain(ObjectStore store) {
        this.store = store;
    }

    Link link(LogCopy.Order order, BucketHead head) {
        return new Link(
                order.run(),
                head,
                order.run().chunkBefore(order.from()),
                inFlight.getOrDefault(
                        new End(order.run(), order.from()), CompletableFuture.completedFuture(Optional.empty())));
    }

    CompletableFuture<ChunkRef> store(BackupSource log, Link link, RangeRead range, ObjectKey key, Lanes.Lane lane) {
        ObjectBuilder object = new ObjectBuilder();
        CompletableFuture<ChunkSummary> summary = link.inFlight.thenCompose(known -> lane.call(() -> {
            ByteBuffer before = known.isPresent()
                    ? known.get()
                    : producersAt(log, link, range.contents().startOffset());
            ChunkSummary.Builder derived =
                    range.addTo(object, Optional.empty()).summary(log.view().epochs(), before);
            derived.widen(range.aborts());
            return derived.build();
        }));
        End end = new End(link.run, range.contents().endOffset());
        inFlight.put(end, summary.thenApply(derived -> Optional.of(derived.producersAfter())));
        return summary.thenCompose(derived -> lane.call(() -> object.storeChunk(store, key, derived)))
                .whenComplete((chunk, failure) -> inFlight.remove(end));
    }

    private ByteBuffer producersAt(BackupSource log, Link link, long offset) throws IOException {
        // No directory is read twice, so none is left in a shared cache.
        BucketReader reader = new BucketReader(store);
        LogView view = log.view();
        for (long near : List.of(offset - 1, offset)) {
            // A transaction that is open in the head would never end if the log has lost its marker.
            boolean inHead = near >= link.head.startOffset()
                    && near < link.head.chunkedEnd()
                    && (view.removals().endOffset() <= offset || offset < view.localStartOffset());
            boolean inRun = near < offset && link.stored.isPresent();
            try {
                if (inRun || inHead) {
                    ChunkRef chunk =
                            inRun ? link.stored.get() : ChunkPrefixes.chunkAt(reader, log.id(), link.head, near);
                    return ChunkPrefixes.below(reader, log.id(), chunk, offset).producersAfter();
                }
            } catch (BucketException e) {
                e.requireLoss();
            }
        }
        return RangeRead.onView(log, local -> local.producersAt(offset)).orElseGet(ChunkSummary::noProducers);
    }
}
