package io.kagami.protocol.codec;

import io.netty.buffer.ByteBuf;
import io.netty.channel.DefaultFileRegion;
import java.io.EOFException;
import java.io.IOException;

/** A file region that returns a lease instead of closing the file, which others still read. */
final class SliceRegion extends DefaultFileRegion {
    private final SliceRecords slice;

    SliceRegion(SliceRecords slice) {
        super(slice.file(), slice.position(), slice.sizeInBytes());
        this.slice = slice;
    }

    @Override
    protected void deallocate() {
        slice.release();
    }

    /** Appends {@code length} bytes of the region, from {@code offset} on, to the buffer. */
    void copyTo(ByteBuf target, long offset, int length) throws IOException {
        for (int copied = 0; copied < length; ) {
            int read = target.writeBytes(slice.file(), slice.position() + offset + copied, length - copied);
            if (read <= 0) {
                throw new EOFException("the segment was truncated while it was being sent");
            }
            copied += read;
        }
    }
}
