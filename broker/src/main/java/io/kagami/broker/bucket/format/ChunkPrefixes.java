package io.kagami.broker.bucket.format;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.log.EvictedRange;
import io.kagami.log.LogPrefix;
import java.util.Optional;
import java.util.stream.LongStream;

/** Tells the state of a log at any offset of its chunks. At the end of a chunk, that takes no batch. It blocks on the bucket. */
public final class ChunkPrefixes {
    private ChunkPrefixes() {}

    /**
     * The log that consists of the batches whose last offsets lie in {@code [from, to)}. It ends after the last one, and is empty if there is none.
     *
     * @throws BucketException also if the head's chunks lack the end of the range
     */
    public static Optional<LogPrefix> prefix(
            BucketReader reader, PartitionId partition, BucketHead head, long from, long to) throws BucketException {
        for (long end = to; end > from; ) {
            ChunkRef chunk = chunkAt(reader, partition, head, end - 1);
            ChunkSummary summary = below(reader, partition, chunk, end);
            if (summary.batchesEnd() > Math.max(from, chunk.startOffset())) {
                ChunkList chunks = head.chunks().within(from, summary.batchesEnd());
                long maxTimestampMs = LongStream.concat(
                                chunks.pages().stream().mapToLong(ChunkList.Page::maxTimestampMs),
                                chunks.recent().stream().mapToLong(ChunkRef::maxTimestampMs))
                        .max()
                        .orElse(-1);
                return Optional.of(new LogPrefix(
                        new EvictedRange(
                                from, summary.batchesEnd(), chunks.sizeInBytes(), maxTimestampMs, summary.epochs()),
                        summary.producersAfter().duplicate()));
            }
            end = chunk.startOffset();
        }
        return Optional.empty();
    }

    /** The chunk with the offset, as the head has it. */
    public static ChunkRef chunkAt(BucketReader reader, PartitionId partition, BucketHead head, long offset)
            throws BucketException {
        long from = head.chunks().pages().stream()
                .map(page -> page.endOffset() <= offset ? page.endOffset() : 0)
                .reduce(0L, Math::max);
        long to = head.chunks().pages().stream()
                .map(ChunkList.Page::endOffset)
                .filter(end -> end > offset)
                .reduce(head.chunkedEnd(), Math::min);
        BucketReader.Layout layout = reader.layout(partition, head, from, to);
        if (!layout.losses().isEmpty()) {
            throw layout.losses().get(0).cause();
        }
        return layout.runs().stream()
                .filter(chunk -> chunk.startOffset() <= offset && offset < chunk.endOffset())
                .findFirst()
                .orElseThrow(() -> new BucketException(
                        BucketException.Kind.DAMAGED, "", "no chunk has offset " + offset + " of " + partition));
    }

    /** The summary of those batches in the chunk's object whose last offsets lie below the offset. */
    public static ChunkSummary below(BucketReader reader, PartitionId partition, ChunkRef chunk, long offset)
            throws BucketException {
        ChunkSummary whole = reader.summary(chunk);
        if (whole.batchesEnd() <= offset) {
            return whole;
        }
        long start = reader.entry(chunk.object(), partition).startOffset();
        ChunkSummary.Builder part =
                new ChunkSummary.Builder(whole.epochs().truncateFromEnd(start), whole.producersBefore());
        for (BucketReader.Piece piece : reader.pieces(partition, new ChunkRef(chunk.object(), start, offset, -1))) {
            part.add(reader.read(piece));
        }
        return part.build();
    }
}
