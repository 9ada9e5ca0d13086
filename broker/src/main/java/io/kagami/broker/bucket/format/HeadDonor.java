package io.kagami.broker.bucket.format;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.log.Removals;
import io.kagami.log.repair.Donor;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Offers the intact batches of a head to a repair. It blocks on the bucket.
 *
 * @param prefix the cluster's
 */
public record HeadDonor(Points points, String prefix, BucketReader reader, PartitionId partition, BucketHead head)
        implements Donor {
    @Override
    public Chunk read(long from, long to) throws Unavailable {
        try {
            return from < head.endOffset() ? extentAt(from) : Chunk.NONE;
        } catch (BucketException e) {
            throw new Unavailable("the bucket: " + e.getMessage());
        }
    }

    /** Returns one extent. What is lost lies below the chunk's start offset, so that it does not pass for a gap. */
    public Chunk extentAt(long from) throws BucketException {
        if (from < head.startOffset()) {
            return lacking(head.startOffset());
        }
        long to = head.chunks().pages().stream()
                .mapToLong(ChunkList.Page::endOffset)
                .filter(end -> end > from)
                .findFirst()
                .orElse(from < head.chunkedEnd() ? head.chunkedEnd() : head.endOffset());
        BucketReader.Layout layout = reader.layout(partition, head, from, to);
        for (BucketReader.Loss loss : layout.losses()) {
            points.confirmLoss(prefix, loss.cause());
        }
        List<ChunkRef> runs = layout.runs();
        if (runs.isEmpty() || runs.get(0).startOffset() > from) {
            return lacking(runs.isEmpty() ? to : runs.get(0).startOffset());
        }
        long end = runs.get(0).endOffset();
        try {
            BucketReader.Piece piece = reader.pieces(partition, runs.get(0)).get(0);
            end = piece.endOffset();
            return new Chunk(
                    from,
                    reader.read(piece),
                    end,
                    end,
                    new Removals(head.facts().removedEnd(), head.generation()));
        } catch (BucketException e) {
            points.confirmLoss(prefix, e);
            return lacking(end);
        }
    }

    private static Chunk lacking(long belowOffset) {
        return new Chunk(belowOffset, ByteBuffer.allocate(0), belowOffset, 0, Removals.NONE);
    }
}
