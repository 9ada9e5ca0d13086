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
import java.util.function.ToLongFunction;

/** Searches the chunks of one head. Its methods take ranges as a {@link RemoteLog} does, and the head must have them. */
final class ChunkSearch {
    private static final int SECTIONS_PER_PAGE = 64;

    /** Later parts grow with their distance from the log start, which keeps their number small. */
    private static final int SINGLE_PARTS = 16;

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

    private record Section(ChunkList.Page page, long startOffset) {}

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
        Filter filter = (maxTimestampMs, abortedFrom) -> maxTimestampMs >= timestampMs;
        Visitor visitor = chunk -> {
            pieces(chunk, from, to).stream()
                    .filter(piece -> piece.extent().maxTimestampMs() >= timestampMs)
                    .findFirst()
                    .ifPresent(found::add);
            return found.isEmpty();
        };
        visit(from, from + 1, from + 1, filter, visitor);
        if (found.isEmpty()) {
            visit(from, to, to, filter, visitor);
        }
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
        visit(from, to, firstOffsetBound, (maxTimestampMs, abortedFrom) -> abortedFrom < bound.getAsLong(), chunk -> {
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

    /** Retention deletes while enough remains, so no part counts bytes from beyond the range. */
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
                parts.add(part(page.startOffset(), page.endOffset(), page.sizeInBytes(), page.maxTimestampMs()));
            } else if (page.endOffset() > from && page.startOffset() < to) {
                addChunks.accept(chunks(page));
            }
        }
        addChunks.accept(head.chunks().recent());
        List<SegmentFacts> merged = new ArrayList<>();
        for (int first = 0, next; first < parts.size(); first = next) {
            next = Math.min(parts.size(), first + 1 + first / SINGLE_PARTS);
            merged.add(parts.subList(first, next).stream()
                    .reduce(ChunkSearch::merge)
                    .orElseThrow());
        }
        return List.copyOf(merged);
    }

    /** Batches without a timestamp may be the newer ones. */
    private static SegmentFacts merge(SegmentFacts older, SegmentFacts newer) {
        long olderMs = older.largestTimestampMs();
        long newerMs = newer.largestTimestampMs();
        return part(
                older.baseOffset(),
                newer.endOffset(),
                older.sizeInBytes() + newer.sizeInBytes(),
                Math.min(olderMs, newerMs) < 0 ? -1 : Math.max(olderMs, newerMs));
    }

    private static SegmentFacts part(long from, long to, long bytes, long maxTimestampMs) {
        return new SegmentFacts(from, to, bytes, 0, -1, maxTimestampMs);
    }

    Optional<LogPrefix> prefix(long from, long to) throws BucketException {
        return download(to - 1, to, reader -> ChunkPrefixes.prefix(reader, partition, head, from, to));
    }

    /** @param horizon chunks may be left out if they and their aborted transactions begin at or above it */
    private void visit(long from, long to, long horizon, Filter filter, Visitor visitor) throws BucketException {
        for (ChunkList.Page page : head.chunks().pages()) {
            if (page.endOffset() > from
                    && page.startOffset() < to
                    && filter.accepts(page.maxTimestampMs(), page.abortedFrom())
                    && !visit(overlapping(chunksNear(page, from, horizon), from, to), filter, visitor)) {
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

    /** A fetch needs only one section of a page, so the cache serves far more partitions than it has room for pages. */
    private List<ChunkRef> chunksNear(ChunkList.Page page, long from, long horizon) throws BucketException {
        long span = 1 + (page.endOffset() - page.startOffset()) / SECTIONS_PER_PAGE;
        long start = page.startOffset() + Math.max(0, from - page.startOffset()) / span * span;
        long last = start + Math.min(span, page.endOffset() - start) - 1;
        ToLongFunction<List<ChunkRef>> reach =
                chunks -> overlapping(chunks, last, last + 1).get(0).endOffset();
        Section key = new Section(page, start);
        List<ChunkRef> section = reads.index.<List<ChunkRef>>get(key).orElse(null);
        if (section == null) {
            List<ChunkRef> rest = overlapping(chunks(page), start, page.endOffset());
            long end = reach.applyAsLong(rest);
            section = rest.stream()
                    .filter(chunk -> Math.min(chunk.startOffset(), chunk.abortedFrom()) < end)
                    .toList();
            reads.index.put(key, section);
        }
        return horizon <= reach.applyAsLong(section) ? section : chunks(page);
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
