package io.kagami.broker.metadata.core;

import java.util.Optional;

/**
 * The copy of one log in the bucket: chunks from the start offset on, and then a tail in packs.
 *
 * @param revision the metadata index of its last change
 * @param generation the metadata index at which it was last lowered or replaced
 * @param tail the newest pack; empty if the chunks reach the end offset
 * @param tailSinceMs when the oldest pack of the tail was uploaded
 */
public record BucketHead(
        long revision,
        long generation,
        long startOffset,
        long endOffset,
        ChunkList chunks,
        Optional<ObjectRef> tail,
        long tailSinceMs,
        Facts facts) {
    /** The head of a partition that has never been uploaded. */
    public static final BucketHead NONE = new BucketHead(0, 0, 0, 0, ChunkList.EMPTY, Optional.empty(), 0, Facts.NONE);

    /**
     * What a log knows beside its batches.
     *
     * @param startDigest of the record before the start offset, or -1
     * @param compactedTo below it, the copy may lack records that compaction had removed
     * @param removedEnd below it, those may include tombstones and transaction markers
     */
    public record Facts(int startDigest, long compactedTo, long removedEnd) {
        public static final Facts NONE = new Facts(-1, 0, 0);
    }

    public BucketHead {
        chunks = chunks.within(startOffset, endOffset);
        tail = Math.max(startOffset, chunks.endOffset()) < endOffset ? tail : Optional.empty();
    }

    public long chunkedEnd() {
        return Math.max(startOffset, chunks.endOffset());
    }

    public BucketHead withRevision(long index) {
        return new BucketHead(index, generation, startOffset, endOffset, chunks, tail, tailSinceMs, facts);
    }

    /** The head after a truncation at this metadata index. Its revision changes in any case, which refuses the uploads in flight. */
    public BucketHead truncated(Truncation truncation, long index) {
        long offset = truncation.offset();
        if (truncation.restarts() || offset < startOffset) {
            return new BucketHead(index, index, offset, offset, ChunkList.EMPTY, Optional.empty(), 0, Facts.NONE);
        }
        return new BucketHead(index, index, startOffset, Math.min(offset, endOffset), chunks, tail, tailSinceMs, facts);
    }

    /** Whether this copy has the batches that an older head of its partition has in the range. */
    public boolean substitutes(BucketHead older, long from, long to) {
        return generation == older.generation
                && startOffset <= from
                && to <= endOffset
                && facts.removedEnd <= from
                && facts.compactedTo <= Math.max(from, older.facts.compactedTo);
    }

    public void write(ByteWriter out) {
        out.int64(revision).int64(generation).int64(startOffset).int64(endOffset);
        chunks.write(out);
        ObjectRef.writeOptional(tail, out);
        out.int64(tailSinceMs).int32(facts.startDigest).int64(facts.compactedTo).int64(facts.removedEnd);
    }

    public static BucketHead read(ByteReader in) {
        return new BucketHead(
                in.int64(),
                in.int64(),
                in.int64(),
                in.int64(),
                ChunkList.read(in),
                ObjectRef.readOptional(in),
                in.int64(),
                new Facts(in.int32(), in.int64(), in.int64()));
    }
}
