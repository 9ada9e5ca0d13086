package io.kagami.broker.bucket.format;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.LastBatch;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.log.core.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Finds and reads the batches of a head. It returns no byte that it has not verified, and skips no offset. Thread-safe. */
public final class BucketReader {
    /** All partitions walk the same packs. */
    private static final long CACHED_DIRECTORY_BYTES = 16 << 20;

    private final ObjectStore store;
    private final Map<ObjectRef, Directory> directories = new LinkedHashMap<>(16, 0.75f, true);
    private long cachedBytes;

    /** The batches of an extent whose last offsets lie in {@code [startOffset, endOffset)}. */
    public record Piece(ObjectRef object, Directory.Extent extent, long startOffset, long endOffset) {
        /** Verifies the bytes of the whole extent, and returns this piece's. */
        public ByteBuffer batchesIn(ByteBuffer bytes) throws BucketException {
            if (Directory.Extent.checksumOf(bytes) != extent.checksum()) {
                throw new BucketException(
                        BucketException.Kind.DAMAGED,
                        object.key().path(),
                        "the checksum of offsets " + extent.startOffset() + " to " + (extent.endOffset() - 1)
                                + " is wrong");
            }
            int first = positionOf(bytes, bytes.position(), startOffset);
            return bytes.slice(
                    first,
                    (endOffset == extent.endOffset() ? bytes.limit() : positionOf(bytes, first, endOffset)) - first);
        }

        private static int positionOf(ByteBuffer bytes, int from, long offset) {
            int at = from;
            while (at < bytes.limit() && BatchHeader.lastOffset(bytes, at) < offset) {
                at += BatchHeader.sizeInBytes(bytes, at);
            }
            return at;
        }
    }

    /** Offsets that cannot be read, because an object is missing or damaged. */
    public record Loss(long startOffset, long endOffset, BucketException cause) {
        /** Throws the failure if it is the bucket's, and not an object's. */
        public static Loss of(long from, long to, BucketException cause) throws BucketException {
            cause.requireLoss();
            return new Loss(from, to, cause);
        }
    }

    /**
     * Where a range is stored. Each of its offsets lies in one run or loss.
     *
     * @param runs the chunks and then the packs, ascending
     */
    public record Layout(List<ChunkRef> runs, List<Loss> losses) {}

    /** Receives batches in the order of their offsets. */
    public interface Sink {
        void accept(Piece piece, ByteBuffer batches) throws IOException;
    }

    public BucketReader(ObjectStore store) {
        this.store = store;
    }

    /** Reads the index pages and pack directories for the part of the range that the head has. It throws only if the bucket fails. */
    public Layout layout(PartitionId partition, BucketHead head, long from, long to) throws BucketException {
        Layout layout = new Layout(new ArrayList<>(), new ArrayList<>());
        ChunkList chunks = head.chunks().within(from, to);
        for (ChunkList.Page page : chunks.pages()) {
            try {
                layout.runs.addAll(ChunkPages.read(store, page));
            } catch (BucketException e) {
                layout.losses.add(Loss.of(page.startOffset(), page.endOffset(), e));
            }
        }
        layout.runs.addAll(chunks.recent());
        addTail(layout, partition, head, Math.max(from, head.chunkedEnd()), to);
        return layout;
    }

    private void addTail(Layout layout, PartitionId partition, BucketHead head, long from, long to)
            throws BucketException {
        List<ChunkRef> packs = new ArrayList<>();
        long end = head.endOffset();
        try {
            for (Optional<ObjectRef> next = head.tail(); from < Math.min(end, to); ) {
                ObjectRef pack = next.orElseThrow(BucketReader::brokenTail);
                Directory.Entry entry = entry(pack, partition);
                packs.add(new ChunkRef(pack, entry.startOffset(), end, entry.maxTimestampMs()));
                end = Math.min(end, entry.startOffset());
                next = entry.previous();
            }
        } catch (BucketException e) {
            layout.losses.add(Loss.of(from, Math.min(end, to), e));
        }
        Collections.reverse(packs);
        layout.runs.addAll(ChunkRef.within(packs, from, to));
    }

    public static BucketException brokenTail() {
        return new BucketException(BucketException.Kind.DAMAGED, "", "a tail lacks its first packs");
    }

    /** Reads the directory of a run. */
    public List<Piece> pieces(PartitionId partition, ChunkRef run) throws BucketException {
        Directory.Entry entry = entry(run.object(), partition);
        if (entry.startOffset() > run.startOffset() || entry.endOffset() < run.endOffset()) {
            throw lacks(run.object(), partition);
        }
        return entry.extents().stream()
                .map(extent -> new Piece(
                        run.object(),
                        extent,
                        Math.max(run.startOffset(), extent.startOffset()),
                        Math.min(run.endOffset(), extent.endOffset())))
                .filter(piece -> piece.startOffset < piece.endOffset)
                .toList();
    }

    public ByteBuffer read(Piece piece) throws BucketException {
        return piece.batchesIn(bytes(piece.object, piece.extent.position(), piece.extent.sizeInBytes()));
    }

    /** Reads a range of the head one extent at a time, and fails at the first loss. */
    public void read(PartitionId partition, BucketHead head, long from, long to, Sink sink) throws IOException {
        Layout layout = layout(partition, head, from, to);
        if (!layout.losses.isEmpty()) {
            throw layout.losses.get(0).cause();
        }
        for (ChunkRef run : layout.runs) {
            for (Piece piece : pieces(partition, run)) {
                sink.accept(piece, read(piece));
            }
        }
    }

    /** The last batch that ends below the offset, or {@link LastBatch#UNKNOWN} if the head has none. It skips no loss. */
    public LastBatch lastBatchBelow(PartitionId partition, BucketHead head, long offset) throws BucketException {
        Layout layout = layout(partition, head, head.startOffset(), offset);
        long readableFrom =
                layout.losses.stream().mapToLong(Loss::endOffset).max().orElse(0);
        for (int i = layout.runs.size() - 1; i >= 0 && layout.runs.get(i).startOffset() >= readableFrom; i--) {
            LastBatch last = lastBatch(partition, layout.runs.get(i));
            if (last.offset() >= 0) {
                return last;
            }
        }
        if (!layout.losses.isEmpty()) {
            throw layout.losses.get(layout.losses.size() - 1).cause();
        }
        return LastBatch.UNKNOWN;
    }

    /** Returns {@link LastBatch#UNKNOWN} if the run has no batch. */
    public LastBatch lastBatch(PartitionId partition, ChunkRef run) throws BucketException {
        List<Piece> pieces = pieces(partition, run);
        LastBatch last = LastBatch.UNKNOWN;
        for (int i = pieces.size() - 1; i >= 0 && last.offset() < 0; i--) {
            last = LastBatch.among(read(pieces.get(i)));
        }
        return last;
    }

    public Directory.Entry entry(ObjectRef object, PartitionId partition) throws BucketException {
        Directory.Entry entry = directory(object).entries().get(partition);
        if (entry == null) {
            throw lacks(object, partition);
        }
        return entry;
    }

    public ChunkSummary summary(ChunkRef chunk) throws BucketException {
        return directory(chunk.object())
                .summary()
                .orElseThrow(() -> new BucketException(
                        BucketException.Kind.DAMAGED, chunk.object().key().path(), "it is no chunk"));
    }

    private static BucketException lacks(ObjectRef object, PartitionId partition) {
        return new BucketException(
                BucketException.Kind.DAMAGED, object.key().path(), "it lacks offsets of " + partition);
    }

    public Directory directory(ObjectRef object) throws BucketException {
        Directory directory = cached(object);
        if (directory == null) {
            directory = Envelope.unwrap(
                    object.key().path(), bytes(object, object.batchBytes(), object.directoryBytes()), Directory::read);
            cache(object, directory);
        }
        return directory;
    }

    private synchronized Directory cached(ObjectRef object) {
        return directories.get(object);
    }

    private synchronized void cache(ObjectRef object, Directory directory) {
        cachedBytes += directories.put(object, directory) == null ? object.directoryBytes() : 0;
        while (cachedBytes > CACHED_DIRECTORY_BYTES) {
            ObjectRef eldest = directories.keySet().iterator().next();
            directories.remove(eldest);
            cachedBytes -= eldest.directoryBytes();
        }
    }

    private ByteBuffer bytes(ObjectRef object, int position, int length) throws BucketException {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        if (length > 0) {
            store.read(object.key().path(), position, bytes);
        }
        return bytes.clear();
    }
}
