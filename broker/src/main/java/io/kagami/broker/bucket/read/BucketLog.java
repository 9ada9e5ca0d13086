package io.kagami.broker.bucket.read;

import io.kagami.broker.bucket.format.BucketReader.Piece;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.log.AbortedTxn;
import io.kagami.log.LogPrefix;
import io.kagami.log.LogView.TimestampOffset;
import io.kagami.log.NotLocalException;
import io.kagami.log.RemoteLog;
import io.kagami.log.clean.core.SegmentFacts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * One partition's chunks as a log. Each call asks for the head again, because objects are replaced and collected.
 *
 * <p>A search first runs on the cached indexes. If one is missing, a reader thread repeats it and caches its result, so it needs only one retry
 * however many objects it reads.
 */
final class BucketLog implements RemoteLog {
    private static final long ANY_TIME = Long.MIN_VALUE;

    /** The extents to read ahead of a new reader, and of one that has reached them. */
    private static final int FIRST_WINDOW = 2;

    private static final int WINDOW = 10;
    /** Extents that wait for their reader count this many times, because the bucket is then the faster one. */
    private static final int ARRIVED_WEIGHT = 2;

    private static final int CHUNK_EXTENTS = 4;

    private interface Search<T> {
        T run(ChunkSearch chunks) throws BucketException;
    }

    /** A piece has no batch for this read. Without that knowledge, passing a gap would need two extents in the cache at once. */
    private record Gap(Piece piece, long from, long to, long timestampMs) {}

    private final BucketReads reads;
    private final PartitionId partition;
    private final Supplier<BucketHead> heads;

    BucketLog(BucketReads reads, PartitionId partition, Supplier<BucketHead> heads) {
        this.reads = reads;
        this.partition = partition;
        this.heads = heads;
    }

    @Override
    public Optional<Slice> read(long from, long to, long upperOffset, int bytesMax) {
        return find(from, to, ANY_TIME, upperOffset, bytesMax);
    }

    @Override
    public Optional<Slice> batchAtOrAfter(long from, long to, long timestampMs) {
        return find(from, to, timestampMs, to, 1);
    }

    private Optional<Slice> find(long from, long to, long timestampMs, long upperOffset, int bytesMax) {
        BucketHead head = require(heads.get(), from, Math.min(to, from + 1));
        for (long offset = from; offset < to; ) {
            Piece piece = firstPiece(head, offset, to, timestampMs).get().orElse(null);
            if (piece == null) {
                break;
            }
            Gap range =
                    new Gap(piece, Math.max(offset, piece.startOffset()), Math.min(to, piece.endOffset()), timestampMs);
            if (reads.index.get(range).isEmpty()) {
                Optional<Slice> found = readCached(head, range, Math.min(to, upperOffset), bytesMax);
                if (found.isPresent()) {
                    return found;
                }
                reads.index.put(range, true);
            }
            offset = piece.endOffset();
        }
        require(head, from, to);
        return Optional.empty();
    }

    private Optional<Slice> readCached(BucketHead head, Gap range, long upperOffset, int bytesMax) {
        Piece piece = range.piece;
        ExtentCache.Leased leased = reads.extents.lease(ExtentCache.Key.of(piece));
        if (leased == null) {
            throw reads.downloads.demand(new ExtentDownload(reads, partition, piece, false, List.of()));
        }
        ExtentCache.Entry entry = leased.entry();
        try {
            boolean isProbe = bytesMax <= 1;
            if (!isProbe && !entry.hasReadAhead) {
                entry.hasReadAhead =
                        readAhead(head, piece.endOffset(), upperOffset, entry.isReadAhead ? WINDOW : FIRST_WINDOW);
            }
            Optional<Slice> found =
                    leased.extent().read(range.from, range.to, range.timestampMs, upperOffset, bytesMax);
            long reached = found.filter(slice -> slice.endOffset() < Math.min(range.to, upperOffset))
                    .map(slice -> slice.position() + slice.sizeInBytes())
                    .orElse((long) piece.extent().sizeInBytes());
            reads.extents.onRead(entry, reached, isProbe);
            reads.downloads.dispatch();
            return found;
        } catch (IOException e) {
            reads.extents.onUnreadable(entry, e);
            throw reads.downloads.demand(new ExtentDownload(reads, partition, piece, false, List.of()));
        } finally {
            leased.extent().release();
        }
    }

    /** It looks further for directories, so that they arrive before their extents are due. Returns whether the rest can wait for the next extent. */
    private boolean readAhead(BucketHead head, long from, long to, int window) {
        List<Piece> pieces = new ArrayList<>();
        boolean isKnown = true;
        long offset = from;
        for (int step = 0; step < window + window / 2 && offset < to; step++) {
            Lookup<Optional<Piece>> next = firstPiece(head, offset, to, ANY_TIME);
            try {
                Optional<Piece> piece = next.fromCache();
                if (isKnown) {
                    piece.ifPresent(pieces::add);
                }
                offset = piece.map(Piece::endOffset).orElse(to);
            } catch (ChunkSearch.Miss miss) {
                isKnown = false;
                offset = reads.downloads.offer(next) ? miss.endOffset : to;
                step += CHUNK_EXTENTS - 1;
            }
        }
        for (int i = 0, ahead = 0; i < pieces.size() && ahead < window; i++) {
            ahead += reads.extents.contains(ExtentCache.Key.of(pieces.get(i))) && window == WINDOW ? ARRIVED_WEIGHT : 1;
            List<Piece> later =
                    pieces.subList(i + 1, Math.min(pieces.size(), i + (window == WINDOW ? CHUNK_EXTENTS : 1)));
            if (!reads.downloads.offer(new ExtentDownload(reads, partition, pieces.get(i), true, later))) {
                return i >= CHUNK_EXTENTS;
            }
        }
        return pieces.size() >= Math.min(window, CHUNK_EXTENTS);
    }

    private Lookup<Optional<Piece>> firstPiece(BucketHead head, long from, long to, long timestampMs) {
        return new Lookup<>(
                head, from, to, List.of("piece", timestampMs), chunks -> chunks.firstPiece(from, to, timestampMs));
    }

    @Override
    public Optional<TimestampOffset> maxTimestamp(long from, long to) {
        return search(from, to, "maxTimestamp", chunks -> chunks.maxTimestamp(from, to));
    }

    @Override
    public List<AbortedTxn> aborted(long from, long to, long firstOffsetBound, int countMax) {
        return search(
                from,
                to,
                List.of("aborted", firstOffsetBound, countMax),
                chunks -> chunks.aborted(from, to, firstOffsetBound, countMax));
    }

    /** An estimate from the share of the offsets, which needs no download. */
    @Override
    public long sizeInBytes(long from, long to) {
        ChunkList chunks = require(heads.get(), from, to).chunks();
        double bytes = new ChunkList(chunks.pages(), List.of()).within(from, to).sizeInBytes();
        for (ChunkRef chunk : chunks.recent()) {
            double offsets = Math.max(0, Math.min(to, chunk.endOffset()) - Math.max(from, chunk.startOffset()));
            bytes += chunk.object().batchBytes() * offsets / (chunk.endOffset() - chunk.startOffset());
        }
        return Math.round(bytes);
    }

    @Override
    public long endOffset(long from, long to) {
        return findPrefix(from, to).map(prefix -> prefix.range().endOffset()).orElse(from);
    }

    @Override
    public List<SegmentFacts> parts(long from, long to) {
        return search(from, to, "parts", chunks -> chunks.parts(from, to));
    }

    @Override
    public LogPrefix prefix(long from, long to) {
        return findPrefix(from, to)
                .map(prefix -> new LogPrefix(prefix.range(), prefix.producers().duplicate()))
                .orElseThrow(() -> new IllegalArgumentException("[" + from + ", " + to + ") has no batch"));
    }

    private Optional<LogPrefix> findPrefix(long from, long to) {
        return from >= to ? Optional.empty() : search(from, to, "prefix", chunks -> chunks.prefix(from, to));
    }

    private <T> T search(long from, long to, Object request, Search<T> search) {
        return new Lookup<>(require(heads.get(), from, to), from, to, request, search).get();
    }

    /** A replica can be ahead of its metadata, or behind it. */
    private static BucketHead require(BucketHead head, long from, long to) {
        if (from < to && (from < head.startOffset() || to > head.chunkedEnd())) {
            throw NotLocalException.unavailable(
                    "offsets " + from + " to " + (to - 1)
                            + " are evicted, but this node's metadata has chunks only for [" + head.startOffset() + ", "
                            + head.chunkedEnd() + ")",
                    null);
        }
        return head;
    }

    private final class Lookup<T> implements Downloads.Job {
        private final BucketHead head;
        private final long from;
        private final long to;
        private final Object request;
        private final Search<T> search;

        /** @param request tells it from other searches of the range */
        Lookup(BucketHead head, long from, long to, Object request, Search<T> search) {
            this.head = head;
            this.from = from;
            this.to = to;
            this.request = request;
            this.search = search;
        }

        T get() {
            try {
                return fromCache();
            } catch (ChunkSearch.Miss miss) {
                throw reads.downloads.demand(this);
            }
        }

        T fromCache() {
            try {
                return search.run(new ChunkSearch(reads, partition, head, false));
            } catch (ChunkSearch.Miss miss) {
                return reads.index.<T>get(key()).orElseThrow(() -> miss);
            } catch (BucketException e) {
                throw new IllegalStateException("a search in the cache has called the bucket", e);
            }
        }

        @Override
        public Object key() {
            return List.of(partition, request, from, to, head.chunks());
        }

        @Override
        public PartitionId partition() {
            return partition;
        }

        @Override
        public boolean isCached() {
            return reads.index.get(key()).isPresent();
        }

        @Override
        public void run() throws BucketException {
            reads.index.put(key(), search.run(new ChunkSearch(reads, partition, head, true)));
            reads.downloads.onArrival(this);
        }
    }
}
