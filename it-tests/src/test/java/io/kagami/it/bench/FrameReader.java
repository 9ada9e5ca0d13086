package io.kagami.it.bench;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/** Reads size-prefixed frames from a blocking socket into one direct buffer. */
final class FrameReader {
    private static final int FRAME_BYTES_MAX = 64 << 20;

    private final SocketChannel socket;
    private ByteBuffer buffer = ByteBuffer.allocateDirect(Integer.BYTES);

    FrameReader(SocketChannel socket) {
        this.socket = socket;
    }

    /** The frame is valid until the next call. */
    ByteBuffer next() throws IOException {
        int size = read(Integer.BYTES).getInt();
        if (size < 0 || size > FRAME_BYTES_MAX) {
            throw new IOException("a frame of " + size + " bytes");
        }
        if (size > buffer.capacity()) {
            buffer = ByteBuffer.allocateDirect(2 * size);
        }
        return read(size);
    }

    private ByteBuffer read(int bytes) throws IOException {
        buffer.clear().limit(bytes);
        while (buffer.hasRemaining()) {
            if (socket.read(buffer) < 0) {
                throw new EOFException();
            }
        }
        return buffer.flip();
    }
}
