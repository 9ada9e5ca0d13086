package io.kagami.log;

import io.kagami.log.core.EpochHistory;
import io.kagami.log.core.HeaderDigest;
import java.nio.ByteBuffer;

/**
 * A segment that is no longer appended to, under one lease. Any thread may use and close it.
 *
 * @param bytes all its batches, unverified; they stay readable after a deletion or an eviction, but not after a truncation
 * @param digest identifies the content, which a repair or a compaction can replace under the same base offset
 * @param producers the producer snapshot at the end offset
 */
public record SealedSegment(
        long baseOffset, long endOffset, LogSlice bytes, HeaderDigest digest, EpochHistory epochs, ByteBuffer producers)
        implements AutoCloseable {
    @Override
    public void close() {
        bytes.close();
    }
}
