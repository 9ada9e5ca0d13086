package io.kagami.broker.bucket.format;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.PartitionId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Reads the one head of a {@linkplain Points#pinHeads pin}. A lost chunk is taken from another point. It blocks on the bucket. */
public final class PinnedLog {
    private final BucketReader reader;
    private final Substitutes substitutes;
    private final PartitionId partition;
    private final BucketHead head;

    public PinnedLog(ObjectStore store, String pin) throws BucketException {
        Points points = new Points(store);
        Point point = points.pinned(pin);
        if (point.heads().size() != 1) {
            throw new BucketException(
                    BucketException.Kind.DAMAGED, "", "the pin " + pin + " is not that of one partition");
        }
        this.reader = new BucketReader(store);
        this.substitutes = new Substitutes(points, reader, point);
        this.partition = point.heads().keySet().iterator().next();
        this.head = point.head(partition);
    }

    public long startOffset() {
        return head.startOffset();
    }

    /** Passes on the batches whose last offsets lie in the range. */
    public void forEach(long from, long to, Consumer<ByteBuffer> sink) throws IOException {
        for (long offset = from; offset < to; ) {
            offset = readExtent(offset, to, sink);
        }
    }

    /** The first of them. The buffer is empty only if there is none. */
    public ByteBuffer first(long from, long to) throws IOException {
        List<ByteBuffer> read = new ArrayList<>();
        for (long offset = from; offset < to && read.isEmpty(); ) {
            offset = readExtent(offset, to, read::add);
            read.removeIf(batches -> !batches.hasRemaining());
        }
        return read.isEmpty() ? ByteBuffer.allocate(0) : read.get(0);
    }

    /** Returns the offset at which the next read begins. */
    private long readExtent(long from, long to, Consumer<ByteBuffer> sink) throws IOException {
        ChunkRef chunk = ChunkRef.within(List.of(ChunkPrefixes.chunkAt(reader, partition, head, from)), from, to)
                .get(0);
        try {
            List<BucketReader.Piece> pieces = reader.pieces(partition, chunk);
            if (pieces.isEmpty()) {
                return chunk.endOffset();
            }
            sink.accept(reader.read(pieces.get(0)));
            return pieces.get(0).endOffset();
        } catch (BucketException e) {
            long reached = substitutes.read(
                    partition,
                    BucketReader.Loss.of(from, chunk.endOffset(), e),
                    (piece, batches) -> sink.accept(batches));
            if (reached == from) {
                throw e;
            }
            return reached;
        }
    }
}
