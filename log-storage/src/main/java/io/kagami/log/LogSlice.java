package io.kagami.log;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/**
 * Whole batches of one segment file, plus a lease that keeps the file open and readable until {@link #close()},
 * also when the segment is deleted meanwhile. Any thread may close it; closing twice is a no-op.
 */
public interface LogSlice extends AutoCloseable {
    FileChannel channel();

    /** Byte position in {@link #channel()} of the first batch. */
    long position();

    /** Bytes, a whole number of batches. */
    int sizeInBytes();

    /** Base offset of the first batch (for a compressed v0/v1 wrapper its last offset). */
    long firstBatchOffset();

    /** Copies all into a buffer of its own. */
    default ByteBuffer read() throws IOException {
        return readInto(ByteBuffer.allocate(sizeInBytes()));
    }

    /** Copies all into a buffer whose position is 0 and whose limit is the size. */
    default ByteBuffer readInto(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            if (channel().read(bytes, position() + bytes.position()) < 0) {
                throw new EOFException("the segment ends " + bytes.remaining() + " bytes before its batches do");
            }
        }
        return bytes.flip();
    }

    /** Another lease on the same bytes. */
    LogSlice retain();

    @Override
    void close();
}
