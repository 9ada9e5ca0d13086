package io.kagami.broker.bucket.read;

import io.kagami.broker.bucket.format.ObjectBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/** The reusable direct buffers of the downloads. Some can stay with the cache, which saves a fast reader the way through a file. Thread-safe. */
final class ExtentBuffers {
    private static final int UNPOOLED_BYTES_MAX = 256 << 10;

    private final Deque<ByteBuffer> idle = new ArrayDeque<>();
    private long keepable;

    ExtentBuffers(long keptBytesMax) {
        keepable = keptBytesMax / ObjectBuilder.EXTENT_BYTES;
    }

    /** Whether such a download gets a buffer that fits any ordinary extent. */
    static boolean isPooled(int bytes) {
        return bytes > UNPOOLED_BYTES_MAX && bytes <= ObjectBuilder.EXTENT_BYTES;
    }

    static int memoryFor(int bytes) {
        return isPooled(bytes) ? ObjectBuilder.EXTENT_BYTES : bytes;
    }

    private synchronized ByteBuffer take() {
        return idle.isEmpty() ? ByteBuffer.allocateDirect(ObjectBuilder.EXTENT_BYTES) : idle.pop();
    }

    /** Null if too many are kept. */
    private synchronized ByteBuffer replacement() {
        ByteBuffer next = keepable > 0 ? take() : null;
        keepable -= next == null ? 0 : 1;
        return next;
    }

    private synchronized void release(ByteBuffer buffer, boolean kept) {
        idle.push(buffer);
        keepable += kept ? 1 : 0;
    }

    /** The buffer of one download. */
    final class Lease implements AutoCloseable {
        private volatile ByteBuffer current;

        Lease(int bytes) {
            current = isPooled(bytes) ? take() : ByteBuffer.allocate(bytes);
        }

        ByteBuffer buffer() {
            return current;
        }

        /** Continues with another buffer if it can. The last one is then valid until the result has run. */
        Optional<Runnable> keep() {
            ByteBuffer filled = current;
            ByteBuffer next = filled.isDirect() ? replacement() : null;
            if (next == null) {
                return Optional.empty();
            }
            current = next;
            return Optional.of(() -> release(filled, true));
        }

        @Override
        public void close() {
            if (current.isDirect()) {
                release(current, false);
            }
        }
    }
}
