package io.kagami.broker.bucket.upload;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.ChunkPrefixes;
import io.kagami.broker.bucket.format.ChunkSummary;
import io.kagami.broker.bucket.format.Directory;
import io.kagami.broker.bucket.format.HeadDonor;
import io.kagami.broker.bucket.format.ObjectBuilder;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.bucket.upload.core.ReplacementPlan;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.OffsetRanges;
import io.kagami.broker.partition.BackupSource;
import io.kagami.broker.storage.repair.OffloadRepair;
import io.kagami.broker.storage.repair.Repairs;
import io.kagami.log.DamagedRange;
import io.kagami.log.StaleViewException;
import io.kagami.log.StorageFault;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.EpochHistory;
import io.kagami.log.repair.Donor;
import io.kagami.protocol.platform.Tasks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt to store the first offsets of an order in a new object. It copies their object, or else rebuilds it from donors. Only a person can
 * tell whether a deleted object can be restored, so placeholders need an acknowledged ledger entry. It blocks.
 */
final class ChunkReplacement {
    private static final Logger LOG = LoggerFactory.getLogger(ChunkReplacement.class);
    private static final long LEDGER_TIMEOUT_MS = 10_000;
    private static final String AFTER_EARLIER = "earlier offsets must be repaired first";

    record Context(ObjectStore store, ReadBack readBack, OffloadRepair.Copies copies, OffloadRepair.Ledger ledger) {}

    sealed interface Result {}

    /** The chunk has been read back. */
    record Stored(ChunkRef chunk, OffsetRanges placeholders) implements Result {}

    /** The attempt has found a further loss, which must be repaired first. */
    record Lost(OffsetRanges range) implements Result {}

    record Waiting(long endOffset, String reason) implements Result {}

    private final Context context;
    private final BackupSource log;
    private final ReplacementPlan.Order order;
    private final BucketHead head;
    private final long from;
    private final ObjectKey key;
    private final Arena arena;
    private final Points points;

    /** Its own, because a cached directory would hide a loss. */
    private final BucketReader reader;

    ChunkReplacement(Context context, BackupSource log, ReplacementPlan.Order order, ObjectKey key, Arena arena) {
        this.context = context;
        this.log = log;
        this.order = order;
        this.head = order.head();
        this.from = order.from();
        this.key = key;
        this.arena = arena;
        this.points = new Points(context.store);
        this.reader = new BucketReader(context.store);
    }

    static Repairs.Damage describe(BackupSource log, DamagedRange range, String obstacle) {
        return new Repairs.Damage(log.topic(), log.id().topicId(), log.id().partition(), range, obstacle);
    }

    Result run() throws IOException {
        ChunkRef chunk = chunkAt(from);
        long to = Math.min(order.to(), chunk.endOffset());
        ObjectBuilder copy;
        try {
            copy = copy(chunk);
        } catch (BucketException e) {
            points.confirmLoss(key.prefix(), e);
            return order.lost()
                    ? rebuild(chunk, new BucketReader.Loss(from, to, e))
                    : new Lost(OffsetRanges.of(from, to));
        }
        return store(copy, reader.summary(chunk), to, head.facts().lost().within(from, to));
    }

    private ChunkRef chunkAt(long offset) throws BucketException {
        try {
            return ChunkPrefixes.chunkAt(reader, log.id(), head, offset);
        } catch (BucketException e) {
            ChunkList.Page lost = head.chunks().pages().stream()
                    .filter(page -> e.isLoss() && page.startOffset() <= offset && offset < page.endOffset())
                    .findFirst()
                    .orElseThrow(() -> e);
            return new LostPage(points, reader, log.id(), head, lost).chunkAt(offset);
        }
    }

    /** An extent is downloaded only if the log lacks its exact bytes. */
    private ObjectBuilder copy(ChunkRef chunk) throws IOException {
        ObjectBuilder copy = new ObjectBuilder();
        for (Directory.Extent extent : reader.entry(chunk.object(), log.id()).extents()) {
            ByteBuffer bytes = arena.take(extent.sizeInBytes());
            if (bytes.hasRemaining() && !readLocal(extent, bytes.duplicate())) {
                context.store.read(chunk.object().key().path(), extent.position(), bytes.duplicate());
                new BucketReader.Piece(chunk.object(), extent, extent.startOffset(), extent.endOffset())
                        .batchesIn(bytes);
            }
            copy.add(log.id(), extent.startOffset(), extent.endOffset(), bytes, Optional.empty());
        }
        return copy;
    }

    private boolean readLocal(Directory.Extent extent, ByteBuffer target) {
        try {
            ByteBuffer local =
                    RangeRead.localBatches(log.view(), extent.startOffset(), extent.endOffset(), extent.sizeInBytes());
            return local.remaining() == target.remaining()
                    && Directory.Extent.checksumOf(target.put(local).flip()) == extent.checksum();
        } catch (IOException | StorageFault | StaleViewException e) {
            LOG.debug("An extent of {} is read from the bucket instead of the log", log.id(), e);
            return false;
        }
    }

    private Result rebuild(ChunkRef chunk, BucketReader.Loss loss) throws IOException {
        arena.clear();
        ByteBuffer producers = ChunkSummary.noProducers();
        if (from > head.startOffset() && order.unresolvedEnd() < from) {
            ChunkRef previous = order.previous().isPresent() ? order.previous().get() : chunkAt(from - 1);
            try {
                producers =
                        ChunkPrefixes.below(reader, log.id(), previous, from).producersAfter();
            } catch (BucketException e) {
                points.confirmLoss(key.prefix(), e);
                return new Lost(OffsetRanges.of(previous.startOffset(), from));
            }
        }
        ChunkDonors.Found found;
        try {
            found = new ChunkDonors(
                            log,
                            new HeadDonor(points, key.prefix(), reader, log.id(), head),
                            loss,
                            context.copies.of(log.topic(), log.id()))
                    .find(chunk, from, loss.endOffset(), arena.remaining());
        } catch (Donor.Unavailable e) {
            return new Waiting(order.to(), e.getMessage());
        }
        long to = found.endOffset;
        if (found.missing && found.obstacle.isPresent()) {
            return new Waiting(to, found.obstacle.get());
        }
        LaterAborts aborts = new LaterAborts(reader, log, head, from);
        if (found.missing) {
            return giveUp(chunk.object().key(), to, producers, aborts);
        }
        // A summary that lacks the first offset of an abort would expose the transaction's earlier records.
        return aborts.unknownFrom() < order.unresolvedEnd()
                ? new Waiting(to, AFTER_EARLIER)
                : store(found.batches, to, producers, aborts, OffsetRanges.NONE);
    }

    private Result giveUp(ObjectKey lost, long to, ByteBuffer producers, LaterAborts aborts) throws IOException {
        if (log.view().startOffset() > from || log.committedEnd() < to) {
            throw new LogChanged("records were deleted or truncated");
        }
        LaterAborts.Filler filler =
                aborts.fill(from, to, new ChunkSummary.Builder(EpochHistory.EMPTY, producers).open());
        Repairs.Damage damage =
                describe(log, new DamagedRange(from, to, filler.affectedOffset(), DamagedRange.State.LOST), "");
        if (!Tasks.orTimeout(
                        context.ledger
                                .propose(damage, lost)
                                .toCompletableFuture()
                                .copy(),
                        LEDGER_TIMEOUT_MS)
                .join()) {
            return new Waiting(
                    to,
                    "no verifiable copy of the object " + lost.path()
                            + " was found; restore it, or acknowledge the loss in the ledger to let consumers skip it");
        }
        return order.unresolvedEnd() > 0
                ? new Waiting(to, AFTER_EARLIER)
                : store(filler.batches(), to, producers, aborts, OffsetRanges.of(from, to));
    }

    private Result store(
            List<ByteBuffer> batches, long to, ByteBuffer producers, LaterAborts aborts, OffsetRanges placeholders)
            throws IOException {
        ObjectBuilder object = new ObjectBuilder();
        int next = 0;
        for (long offset = from; offset < to; ) {
            int first = next;
            int bytes = 0;
            while (next < batches.size()
                    && (next == first || batches.get(next).remaining() <= ObjectBuilder.EXTENT_BYTES - bytes)) {
                bytes += batches.get(next++).remaining();
            }
            ByteBuffer extent = arena.take(bytes);
            batches.subList(first, next).forEach(batch -> extent.put(batch.duplicate()));
            long end = next == batches.size() ? to : BatchHeader.lastOffset(batches.get(next - 1), 0) + 1;
            object.add(log.id(), offset, end, extent.flip(), Optional.empty());
            offset = end;
        }
        ChunkSummary.Builder summary = object.summary(log.view().epochs(), producers);
        summary.widen(aborts.known());
        Result stored = store(object, summary.build(), to, placeholders);
        LOG.info(
                "Replaced the lost object with offsets {} to {} of {}-{} by {}",
                from,
                to - 1,
                log.topic(),
                log.id().partition(),
                placeholders.any() ? "placeholders" : "other copies");
        return stored;
    }

    private Result store(ObjectBuilder object, ChunkSummary summary, long to, OffsetRanges placeholders)
            throws IOException {
        ChunkRef chunk = context.readBack.chunk(log.id(), object.storeChunk(context.store, key, summary), arena);
        return new Stored(ChunkRef.within(List.of(chunk), from, to).get(0), placeholders);
    }
}
