package io.kagami.broker.bucket.read;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.BucketReader.Piece;
import io.kagami.broker.bucket.format.ChunkPages;
import io.kagami.broker.bucket.format.ChunkPrefixes;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.log.AbortedTxn;
import io.kagami.log.LogPrefix;
import io.kagami.log.LogView.TimestampOffset;
import io.kagami.log.clean.core.SegmentFacts;
import io.kagami.log.core.BatchHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/** Searches the chunks of one head. Its methods take ranges as a {@link RemoteLog} does, and the head must have them. */
final class ChunkSearch {
    /** A search that must not block needs an object. */
    static final class Miss extends RuntimeException {
        private static final long serialVersionUID = 1L;

        /** Where that object's offsets end. */
        final long endOffset;

        Miss(long endOffset) {
            super(null, null, false, false);
            this.endOffset = endOffset;
        }
    }

    /** Selects pages and chunks by what their references tell. */
    private interface Filter {
        boolean accepts(long maxTimestampMs, long abortedFrom);
    }

    private interface Visitor {
        /** Returns whether the search continues. */
        boolean visit(ChunkRef chunk) throws BucketException;
    }

    private interface Load<T> {
        T run(BucketReader reader) throws BucketException;
    }

    private record Aborts(ObjectKey object) {}

    private final BucketReads reads;
    private final PartitionId partition;
    private final BucketHead head;
    private final boolean blocks;

    ChunkSearch(BucketReads reads, PartitionId partition, BucketHead head, boolean blocks) {
        this.reads = reads;
        this.partition = partition;
        this.head = head;
        this.blocks = blocks;
    }

    /** The first piece that can have a batch of the range with at least this timestamp. It is not clipped to the range. */
    Optional<Piece> firstPiece(long from, long to, long timestampMs) throws BucketException {
        List<Piece> found = new ArrayList<>();
        visit(from, to, (maxTimestampMs, abortedFrom) -> maxTimestampMs >= timestampMs, chunk -> {
            pieces(chunk, from, to).stream()
                    .filter(piece -> piece.extent().maxTimestampMs() >= timestampMs)
                    .findFirst()
                    .ifPresent(found::add);
            return found.isEmpty();
        });
        return found.stream().findFirst();
    }

    /** A reference's timestamp is only a bound, so this descends to the next lower one until a batch of the range reaches it. */
    Optional<TimestampOffset> maxTimestamp(long from, long to) throws BucketException {
        PriorityQueue<Candidate> candidates = new PriorityQueue<>(
                Comparator.comparingLong(Candidate::boundMs).reversed().thenComparingLong(Candidate::offset));
        head.chunks().pages().stream()
                .filter(page -> page.endOffset() > from && page.startOffset() < to)
                .forEach(page -> candidates.add(new Candidate(page.maxTimestampMs(), page.startOffset(), page)));
        Consumer<List<ChunkRef>> addChunks = chunks -> overlapping(chunks, from, to)
                .forEach(chunk -> candidates.add(new Candidate(chunk.maxTimestampMs(), chunk.startOffset(), chunk)));
        addChunks.accept(head.chunks().recent());
        while (!candidates.isEmpty() && candidates.element().boundMs >= 0) {
            Object best = candidates.remove().part;
            if (best instanceof ChunkList.Page page) {
                addChunks.accept(chunks(page));
            } else if (best instanceof ChunkRef chunk) {
                pieces(chunk, from, to)
                        .forEach(piece -> candidates.add(
                                new Candidate(piece.extent().maxTimestampMs(), piece.startOffset(), piece)));
            } else if (best instanceof Piece piece) {
                TimestampOffset batch = latest(new Piece(
                        piece.object(),
                        piece.extent(),
                        Math.max(from, piece.startOffset()),
                        Math.min(to, piece.endOffset())));
                candidates.add(new Candidate(batch.timestampMs(), piece.startOffset(), batch));
            } else {
                return Optional.of((TimestampOffset) best);
            }
        }
        return Optional.empty();
    }

    /** @param part a page, a chunk, a piece or a batch */
    private record Candidate(long boundMs, long offset, Object part) {}

    private TimestampOffset latest(Piece piece) throws BucketException {
        return load(piece, piece.startOffset(), piece.endOffset(), reader -> {
            ByteBuffer batches = reader.read(piece);
            TimestampOffset best = new TimestampOffset(-1, -1);
            for (int at = 0; at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
                if (BatchHeader.maxTimestamp(batches, at) > best.timestampMs()) {
                    best = new TimestampOffset(
                            BatchHeader.maxTimestamp(batches, at), BatchHeader.baseOffset(batches, at));
                }
            }
            return best;
        });
    }

    List<AbortedTxn> aborted(long from, long to, long firstOffsetBound, int countMax) throws BucketException {
        List<AbortedTxn> found = new ArrayList<>();
        LongSupplier bound = () -> found.isEmpty() || found.size() < countMax
                ? firstOffsetBound
                : found.get(found.size() - 1).firstOffset();
        visit(from, to, (maxTimestampMs, abortedFrom) -> abortedFrom < bound.getAsLong(), chunk -> {
            for (AbortedTxn abort : aborts(chunk)) {
                if (abort.firstOffset() < firstOffsetBound
                        && abort.lastOffset() >= Math.max(from, chunk.startOffset())
                        && abort.lastOffset() < Math.min(to, chunk.endOffset())) {
                    found.add(abort);
                }
            }
            found.sort(Comparator.comparingLong(AbortedTxn::firstOffset));
            found.subList(Math.min(countMax, found.size()), found.size()).clear();
            return true;
        });
        return List.copyOf(found);
    }

    /**
     * Retention deletes while enough remains, so no part counts bytes from beyond the range. A page's bytes are spread over empty parts, because
     * they can exceed an int.
     */
    List<SegmentFacts> parts(long from, long to) throws BucketException {
        List<SegmentFacts> parts = new ArrayList<>();
        Consumer<List<ChunkRef>> addChunks = chunks -> overlapping(chunks, from, to)
                .forEach(chunk -> parts.add(part(
                        Math.max(from, chunk.startOffset()),
                        Math.min(to, chunk.endOffset()),
                        chunk.endOffset() > to ? 0 : chunk.object().batchBytes(),
                        chunk.maxTimestampMs())));
        for (ChunkList.Page page : head.chunks().pages()) {
            if (from < page.startOffset() && page.endOffset() <= to) {
                for (long left = page.sizeInBytes(); left >= 0; left -= Integer.MAX_VALUE) {
                    long end = left < Integer.MAX_VALUE ? page.endOffset() : page.startOffset();
                    parts.add(part(page.startOffset(), end, left, page.maxTimestampMs()));
                }
            } else if (page.endOffset() > from && page.startOffset() < to) {
                addChunks.accept(chunks(page));
            }
        }
        addChunks.accept(head.chunks().recent());
        return List.copyOf(parts);
    }

    private static SegmentFacts part(long from, long to, long bytes, long maxTimestampMs) {
        return new SegmentFacts(from, to, (int) Math.min(Integer.MAX_VALUE, bytes), 0, -1, maxTimestampMs);
    }

    Optional<LogPrefix> prefix(long from, long to) throws BucketException {
        return download(to - 1, to, reader -> ChunkPrefixes.prefix(reader, partition, head, from, to));
    }

    private void visit(long from, long to, Filter filter, Visitor visitor) throws BucketException {
        for (ChunkList.Page page : head.chunks().pages()) {
            if (page.endOffset() > from
                    && page.startOffset() < to
                    && filter.accepts(page.maxTimestampMs(), page.abortedFrom())
                    && !visit(overlapping(chunks(page), from, to), filter, visitor)) {
                return;
            }
        }
        visit(overlapping(head.chunks().recent(), from, to), filter, visitor);
    }

    private static boolean visit(List<ChunkRef> chunks, Filter filter, Visitor visitor) throws BucketException {
        for (ChunkRef chunk : chunks) {
            if (filter.accepts(chunk.maxTimestampMs(), chunk.abortedFrom()) && !visitor.visit(chunk)) {
                return false;
            }
        }
        return true;
    }

    private static List<ChunkRef> overlapping(List<ChunkRef> chunks, long from, long to) {
        return from >= to
                ? List.of()
                : chunks.subList(
                        firstIndex(chunks, chunk -> chunk.endOffset() > from),
                        firstIndex(chunks, chunk -> chunk.startOffset() >= to));
    }

    private static int firstIndex(List<ChunkRef> chunks, Predicate<ChunkRef> reached) {
        int low = 0;
        for (int high = chunks.size(); low < high; ) {
            int middle = (low + high) >>> 1;
            if (reached.test(chunks.get(middle))) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    private List<ChunkRef> chunks(ChunkList.Page page) throws BucketException {
        return load(page, page.startOffset(), page.endOffset(), reader -> ChunkPages.read(reads.store, page));
    }

    /** The pieces with batches that overlap the range. */
    private List<Piece> pieces(ChunkRef chunk, long from, long to) throws BucketException {
        List<Piece> all = load(chunk, chunk.startOffset(), chunk.endOffset(), reader -> {
            if (chunk.abortedFrom() != ChunkRef.NO_ABORTS) {
                reads.index.put(
                        new Aborts(chunk.object().key()), reader.summary(chunk).aborts());
            }
            return reader.pieces(partition, chunk);
        });
        return all.stream()
                .filter(piece -> piece.endOffset() > from
                        && piece.startOffset() < to
                        && piece.extent().sizeInBytes() > 0)
                .toList();
    }

    private List<AbortedTxn> aborts(ChunkRef chunk) throws BucketException {
        return load(new Aborts(chunk.object().key()), chunk.startOffset(), chunk.endOffset(), reader -> {
            reads.index.put(chunk, reader.pieces(partition, chunk));
            return reader.summary(chunk).aborts();
        });
    }

    private <T> T load(Object key, long from, long to, Load<T> load) throws BucketException {
        T value = reads.index.<T>get(key).orElse(null);
        if (value == null) {
            value = download(from, to, load);
            reads.index.put(key, value);
        }
        return value;
    }

    private <T> T download(long from, long to, Load<T> load) throws BucketException {
        if (!blocks) {
            throw new Miss(to);
        }
        try {
            return load.run(new BucketReader(reads.store));
        } catch (BucketException e) {
            throw reads.reported(partition, from, to, e);
        }
    }
}
