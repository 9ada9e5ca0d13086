package io.kagami.broker.metadata.core;

import io.kagami.log.core.BatchHeader;
import java.nio.ByteBuffer;
import java.util.List;

/** Identifies all batches of a chunk's object. It is kept outside the object, so that it can prove a replacement for it. */
public record ChunkDigest(long startOffset, long endOffset, long value) {
    public static final ChunkDigest NONE = new ChunkDigest(0, 0, 0);

    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

    /** The value depends only on the batches, and not on how the buffers divide them. */
    public static ChunkDigest of(long startOffset, long endOffset, List<ByteBuffer> parts) {
        long value = 1;
        for (ByteBuffer batches : parts) {
            for (int at = batches.position(); at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
                value = value * MULTIPLIER + BatchHeader.lastOffset(batches, at);
                value = value * MULTIPLIER + BatchHeader.leaderEpoch(batches, at);
                value = value * MULTIPLIER + BatchHeader.crc(batches, at);
            }
        }
        return new ChunkDigest(startOffset, endOffset, value);
    }

    void write(ByteWriter out) {
        out.int64(startOffset).int64(endOffset).int64(value);
    }

    static ChunkDigest read(ByteReader in) {
        return new ChunkDigest(in.int64(), in.int64(), in.int64());
    }
}
