package io.kagami.broker.bucket.format;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/** The direct buffers that a node's uploads and downloads share. Spare ones can stay with the cache, which saves a fast reader the way through a file. Thread-safe. */
public final class ExtentBuffers {
    public static final int UNPOOLED_BYTES_MAX = 256 << 10;

    private final Deque<ByteBuffer> idle = new ArrayDeque<>();
    private final long spareMax;
    private long keepable;
    private int inUse;

    /** The cache keeps up to twice the memory of the downloads in flight, and nothing while three times that memory is in use. */
    public ExtentBuffers(long downloadBytesMax) {
        keepable = 2 * downloadBytesMax / ObjectBuilder.EXTENT_BYTES;
        spareMax = 3 * downloadBytesMax / ObjectBuilder.EXTENT_BYTES;
    }

    /** Whether such a download gets a buffer that fits any ordinary extent. */
    public static boolean isPooled(int bytes) {
        return bytes > UNPOOLED_BYTES_MAX && bytes <= ObjectBuilder.EXTENT_BYTES;
    }

    public static int memoryFor(int bytes) {
        return isPooled(bytes) ? ObjectBuilder.EXTENT_BYTES : bytes;
    }

    /** The caller limits how many it takes. */
    public synchronized ByteBuffer take() {
        ByteBuffer buffer = idle.isEmpty() ? ByteBuffer.allocateDirect(ObjectBuilder.EXTENT_BYTES) : idle.pop();
        inUse++;
        return buffer;
    }

    /** Null if too many are kept. */
    private synchronized ByteBuffer replacement() {
        ByteBuffer next = keepable > 0 && inUse < spareMax ? take() : null;
        keepable -= next == null ? 0 : 1;
        return next;
    }

    public synchronized void release(ByteBuffer buffer) {
        idle.push(buffer.clear());
        inUse--;
    }

    private synchronized void releaseKept(ByteBuffer buffer) {
        release(buffer);
        keepable++;
    }

    /** The buffer of one download. */
    public final class Lease implements AutoCloseable {
        private volatile ByteBuffer current;

        public Lease(int bytes) {
            current = isPooled(bytes) ? take() : ByteBuffer.allocate(bytes);
        }

        public ByteBuffer buffer() {
            return current;
        }

        /** Continues with another buffer if it can. The last one is then valid until the result has run. */
        public Optional<Runnable> keep() {
            ByteBuffer filled = current;
            ByteBuffer next = filled.isDirect() ? replacement() : null;
            if (next == null) {
                return Optional.empty();
            }
            current = next;
            return Optional.of(() -> releaseKept(filled));
        }

        @Override
        public void close() {
            if (current.isDirect()) {
                release(current);
            }
        }
    }
}
