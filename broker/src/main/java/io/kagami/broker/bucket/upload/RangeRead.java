package io.kagami.broker.bucket.upload;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.ObjectBuilder;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.upload.core.ChunkRun;
import io.kagami.broker.bucket.upload.core.Contents;
import io.kagami.broker.bucket.upload.core.LogCopy;
import io.kagami.broker.bucket.upload.core.LogState;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.LastBatch;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.OffsetRanges;
import io.kagami.broker.partition.BackupSource;
import io.kagami.log.AbortedTxn;
import io.kagami.log.LogReader;
import io.kagami.log.LogView;
import io.kagami.log.StaleViewException;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.BatchWalker;
import io.kagami.log.core.Placeholders;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reads one range of a log as verified extents. It blocks on the disk. The result is valid only if the log has not been truncated since it was planned. */
final class RangeRead {
    private static final int ATTEMPTS = 5;

    private record Extent(long startOffset, long endOffset, ByteBuffer batches) {}

    /** Reads from a view. */
    interface ViewRead<T> {
        T from(LogView view) throws IOException;
    }

    private final BackupSource log;
    private final Arena arena;
    private final long from;
    private final List<Extent> extents = new ArrayList<>();
    private final List<AbortedTxn> aborts = new ArrayList<>();
    private long offset;
    private LastBatch last = LastBatch.UNKNOWN;
    private long compactedTo;
    private OffsetRanges lost = OffsetRanges.NONE;

    RangeRead(BackupSource log, Arena arena, long from) {
        this.log = log;
        this.arena = arena;
        this.from = from;
        this.offset = from;
    }

    /** Takes a new view if compaction or retention has removed a segment of the last one. */
    static <T> T onView(BackupSource log, ViewRead<T> read) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return read.from(log.view());
            } catch (StaleViewException e) {
                if (attempt == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    /** The first verified batches of the range; none unless the disk has its start. */
    static ByteBuffer localBatches(LogView view, long from, long to, int bytesMax) throws IOException {
        if (from < view.localStartOffset() || from >= view.endOffset()) {
            return ByteBuffer.allocate(0);
        }
        try (LogReader.Chunk chunk = new LogReader(view, LogReader.Check.ALL, bytesMax)
                .read(from, to)
                .orThrow()) {
            return chunk.bytes();
        }
    }

    static long sizeOf(BackupSource log, OffsetRanges offsets) throws IOException {
        return onView(log, view -> offsets.ranges().stream()
                .mapToLong(range -> view.sizeFrom(range.from()) - view.sizeFrom(range.to()))
                .sum());
    }

    /** Reads a range that the copy does not have yet, even if it exceeds the arena. */
    RangeRead all(long to) throws IOException {
        while (offset < to) {
            onView(log, view -> readLocal(view, to, ChunkRun.NO_REVISION, Integer.MAX_VALUE));
        }
        return this;
    }

    /** Reads until the arena is full. Where the log has lost batches that the head has, they come from the bucket. */
    RangeRead chunk(LogCopy.Order order, BucketHead head, BucketReader bucket) throws IOException {
        boolean more = true;
        while (more && offset < order.to() && arena.remaining() > 0) {
            more = onView(log, view -> {
                OffsetRanges kept =
                        LogCopy.onlyInCopy(head, LogState.damageOf(view)).within(offset, order.to());
                long to = kept.first() == offset ? kept.ranges().get(0).to() : Math.min(order.to(), kept.first());
                if (kept.any() && order.optional()) {
                    throw new LogChanged("it is damaged");
                }
                // The copy's batches must not be mixed with a log that has lost other tombstones than the copy.
                if (kept.first() == offset
                        && Math.max(view.removals().endOffset(), head.facts().removedEnd()) <= offset) {
                    to = readStored(bucket, head, to);
                }
                return offset == to || readLocal(view, to, order.run().revision(), arena.remaining());
            });
        }
        return this;
    }

    /** Copies the next extent from the bucket, unless it is lost there too. Returns its end in either case. */
    private long readStored(BucketReader bucket, BucketHead head, long to) throws BucketException {
        List<ChunkRef> runs = bucket.layout(log.id(), head, offset, to).runs();
        if (runs.isEmpty() || runs.get(0).startOffset() > offset) {
            return runs.isEmpty() ? to : runs.get(0).startOffset();
        }
        long end = runs.get(0).endOffset();
        try {
            BucketReader.Piece piece = bucket.pieces(log.id(), runs.get(0)).get(0);
            end = piece.endOffset();
            ByteBuffer batches = bucket.read(piece);
            add(arena.take(batches.remaining()).put(batches).flip(), end);
        } catch (BucketException e) {
            e.requireLoss();
        }
        return end;
    }

    /** Reads one extent. Returns false if it is not the first, and its batch exceeds the room. */
    private boolean readLocal(LogView view, long to, long revision, int room) throws IOException {
        if (offset < view.localStartOffset() || to > view.endOffset()) {
            throw new LogChanged("records were deleted, evicted or truncated");
        }
        if (view.removals().endOffset() > offset && view.removals().revision() != revision) {
            throw new LogChanged("tombstones have expired");
        }
        ByteBuffer batches;
        LogReader reader = new LogReader(view, LogReader.Check.ALL, Math.min(room, ObjectBuilder.EXTENT_BYTES));
        try (LogReader.Chunk chunk = reader.read(offset, to).orThrow()) {
            if (chunk.sizeInBytes() > room && !extents.isEmpty()) {
                return false;
            }
            batches = chunk.readInto(arena.take(chunk.sizeInBytes()), 0);
            aborts.addAll(chunk.aborted());
        }
        long end = batches.hasRemaining() ? trim(batches, to) : to;
        // A read is also empty in a hole that ends at a pending range.
        if (view.damage().stream()
                .anyMatch(range -> range.isPending() && range.startOffset() < end && range.endOffset() > offset)) {
            throw new IOException("offsets from " + offset + " on await a repair");
        }
        compactedTo = Math.max(compactedTo, view.replacedTo() > offset ? view.replacedTo() : 0);
        lost = lost.plus(LogState.damageOf(view).within(offset, end));
        add(batches, end);
        return true;
    }

    /** Keeps the batches whose last offsets lie in the range, and returns where they end. Placeholders are cut to fit. */
    private long trim(ByteBuffer batches, long to) throws IOException {
        long end = offset;
        for (int at = 0; at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
            if (BatchWalker.faultOrTorn(batches, at) != null || BatchHeader.lastOffset(batches, at) < end) {
                throw new LogChanged("it was truncated during a read");
            }
            end = BatchHeader.lastOffset(batches, at) + 1;
            long base = BatchHeader.baseOffset(batches, at);
            if ((base < offset || end > to) && Placeholders.is(batches, at)) {
                end = Math.min(end, to);
                batches.put(
                        at,
                        Placeholders.range(Math.max(base, offset), end, BatchHeader.leaderEpoch(batches, at)),
                        0,
                        BatchHeader.V2_HEADER);
            } else if (end > to) {
                batches.limit(at);
                return to;
            }
        }
        return end;
    }

    private void add(ByteBuffer batches, long end) {
        extents.add(new Extent(offset, end, batches));
        last = last.orLater(LastBatch.among(batches));
        offset = end;
    }

    /** Those that the log's index has for the batches. */
    List<AbortedTxn> aborts() {
        return aborts;
    }

    Contents contents() {
        return new Contents(from, offset, last, compactedTo, lost);
    }

    ObjectBuilder addTo(ObjectBuilder object, Optional<ObjectRef> previous) {
        extents.forEach(each -> object.add(log.id(), each.startOffset, each.endOffset, each.batches, previous));
        return object;
    }
}
