package io.kagami.log;

import java.nio.ByteBuffer;

/**
 * Whole batches of a log in memory, possibly none.
 *
 * @param release must run exactly once, on any thread; the bytes are invalid afterwards
 */
public record MemorySlice(ByteBuffer bytes, Runnable release) {
    /** Needs no release, because a fetch session leaves a partition without records out of its response. */
    static final MemorySlice EMPTY = new MemorySlice(ByteBuffer.allocate(0), () -> {});
}
