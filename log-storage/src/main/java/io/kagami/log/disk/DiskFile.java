package io.kagami.log.disk;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Optional;

/** One open file. One writer; {@link #channel()} is for readers of any thread. */
public interface DiskFile extends Closeable {
    /** The name it was opened under. */
    Path path();

    /** For positional reads and sendfile only: writes go through this interface. */
    FileChannel channel();

    long size() throws IOException;

    /** A positional read, as {@link FileChannel#read(ByteBuffer, long)}. Any thread. */
    default int read(ByteBuffer target, long position) throws IOException {
        return channel().read(target, position);
    }

    /** Returns when the bytes that exist are in the page cache. That costs little if they were there already. Any thread that is never interrupted. */
    default void load(long position, long bytes) throws IOException {
        for (long done = 0, step = 1; step > 0 && done < bytes; done += step) {
            step = channel().transferTo(position + done, bytes - done, Discard.CHANNEL);
        }
    }

    /** Memory for fast direct reads, which the caller must release. Empty unless the file is large and mostly outside the page cache. */
    default Optional<WriteBuffer> bufferIfCold(int bytes) throws IOException {
        return Optional.empty();
    }

    /** Returns a new buffer, with fewer bytes if the file ends. */
    default ByteBuffer readUpTo(int bytes, long position) throws IOException {
        ByteBuffer target = ByteBuffer.allocate(bytes);
        int read = 1;
        while (read > 0 && target.hasRemaining()) {
            read = read(target, position + target.position());
        }
        return target.flip();
    }

    /** Writes all bytes between position and limit at a byte position of the file, or throws. */
    void write(ByteBuffer source, long position) throws IOException;

    /**
     * As {@link #write}, at the end of a segment file, but the bytes may bypass the page cache.
     *
     * @return if they did, the copy from which they were written, which the caller must release
     */
    default Optional<WriteBuffer> writeUncached(ByteBuffer source, long position) throws IOException {
        write(source, position);
        return Optional.empty();
    }

    /** Writes this file's first bytes to the same positions of another one. */
    default void copyTo(DiskFile target, long bytes) throws IOException {
        for (long at = 0; at < bytes; ) {
            ByteBuffer chunk = readUpTo((int) Math.min(1 << 20, bytes - at), at);
            int size = chunk.remaining();
            if (size == 0) {
                throw new EOFException(path() + " ends at position " + at);
            }
            target.write(chunk, at);
            at += size;
        }
    }

    /** Cuts the file to a size; never extends it. */
    void truncate(long size) throws IOException;

    /** Data and size are on disk on return, those written through a mapping included. */
    void force() throws IOException;
}
