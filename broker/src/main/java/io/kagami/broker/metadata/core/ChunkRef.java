package io.kagami.broker.metadata.core;

import java.util.List;

/**
 * The batches of one partition in an object whose last offsets lie in {@code [startOffset, endOffset)}. The object may have further ones, which
 * the log has lost since.
 *
 * @param abortedFrom the lowest first offset of the transactions whose abort markers the object has
 */
public record ChunkRef(
        ObjectRef object, long startOffset, long endOffset, long maxTimestampMs, long abortedFrom, ChunkDigest digest) {
    public static final long NO_ABORTS = Long.MAX_VALUE;

    /** A run whose aborts and digest are of no interest. */
    public ChunkRef(ObjectRef object, long startOffset, long endOffset, long maxTimestampMs) {
        this(object, startOffset, endOffset, maxTimestampMs, NO_ABORTS, ChunkDigest.NONE);
    }

    /** The parts of these chunks that lie in the range. */
    public static List<ChunkRef> within(List<ChunkRef> chunks, long from, long to) {
        return chunks.stream()
                .map(chunk -> new ChunkRef(
                        chunk.object,
                        Math.max(from, chunk.startOffset),
                        Math.min(to, chunk.endOffset),
                        chunk.maxTimestampMs,
                        chunk.abortedFrom,
                        chunk.digest))
                .filter(chunk -> chunk.startOffset < chunk.endOffset)
                .toList();
    }

    public void write(ByteWriter out) {
        object.write(out);
        out.int64(startOffset).int64(endOffset).int64(maxTimestampMs).int64(abortedFrom);
        digest.write(out);
    }

    public static ChunkRef read(ByteReader in) {
        return new ChunkRef(ObjectRef.read(in), in.int64(), in.int64(), in.int64(), in.int64(), ChunkDigest.read(in));
    }
}
