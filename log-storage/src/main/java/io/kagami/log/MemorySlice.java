package io.kagami.log;

import java.nio.ByteBuffer;

/**
 * Whole batches of a log in memory, possibly none.
 *
 * @param release must run exactly once, on any thread; the bytes are invalid afterwards
 */
public record MemorySlice(ByteBuffer bytes, Runnable release) {}
