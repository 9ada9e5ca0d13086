package io.kagami.broker.bucket.read;

import io.kagami.broker.bucket.format.BucketReader.Piece;
import io.kagami.broker.bucket.format.ExtentBuffers;
import io.kagami.broker.bucket.format.ObjectBuilder;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.PartitionId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** Downloads an extent into the cache. A read-ahead takes adjacent ones along, because each request costs CPU and is billed. */
final class ExtentDownload implements Downloads.Job {
    private final BucketReads reads;
    private final PartitionId partition;
    private final Piece piece;
    private final boolean isReadAhead;
    private final List<Piece> later;

    /** This one and its followers, until they have arrived. */
    private final Deque<ExtentDownload> due = new ArrayDeque<>(1);

    private ExtentCache.Entry room;

    /** @param later the next pieces of the log, which it may take along */
    ExtentDownload(BucketReads reads, PartitionId partition, Piece piece, boolean isReadAhead, List<Piece> later) {
        this.reads = reads;
        this.partition = partition;
        this.piece = piece;
        this.isReadAhead = isReadAhead;
        this.later = later;
    }

    @Override
    public ExtentCache.Key key() {
        return ExtentCache.Key.of(piece);
    }

    @Override
    public PartitionId partition() {
        return partition;
    }

    @Override
    public boolean isCached() {
        return reads.extents.contains(key());
    }

    @Override
    public int bytes() {
        return piece.extent().sizeInBytes();
    }

    @Override
    public boolean reserve() {
        room = reads.extents.reserve(piece, isReadAhead);
        if (room == null) {
            return false;
        }
        due.add(this);
        for (Piece each : later) {
            ExtentDownload next = new ExtentDownload(reads, partition, each, true, List.of());
            if (!due.getLast().precedes(next) || reads.downloads.has(next) || !next.reserve()) {
                break;
            }
            due.add(next);
        }
        return true;
    }

    private boolean precedes(ExtentDownload next) {
        return ExtentBuffers.isPooled(bytes())
                && next.bytes() <= ObjectBuilder.EXTENT_BYTES
                && next.key().equals(new ExtentCache.Key(key().object(), key().position() + bytes()));
    }

    @Override
    public List<ExtentDownload> followers() {
        return due.stream().skip(1).toList();
    }

    @Override
    public void run() throws BucketException {
        int[] lengths = due.stream().mapToInt(ExtentDownload::bytes).toArray();
        try (ExtentBuffers.Lease lease = reads.buffers.new Lease(bytes())) {
            reads.store.readEach(key().object().path(), key().position(), lengths, lease::buffer, (index, bytes) -> {
                ExtentDownload next = due.element();
                next.piece.batchesIn(bytes);
                if (!reads.extents.store(next.room, bytes, lease)) {
                    reads.extents.remove(next.room);
                }
                reads.downloads.onArrival(due.remove());
            });
        } catch (BucketException e) {
            Piece failed = due.isEmpty() ? piece : due.element().piece;
            throw reads.reported(partition, failed.startOffset(), failed.endOffset(), e);
        } finally {
            due.forEach(each -> reads.extents.remove(each.room));
        }
    }
}
