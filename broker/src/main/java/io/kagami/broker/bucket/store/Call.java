package io.kagami.broker.bucket.store;

import io.kagami.protocol.platform.Platform;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/**
 * The deadline of one call, and its only access to the caller's buffers. A hung thread can wake up after the caller has reused or freed them,
 * so they are copied under a lock that {@link #end} takes too.
 */
final class Call {
    /** The most that the JDK passes to a socket at once. */
    static final int BUFFER_BYTES = 128 << 10;

    /** Progress postpones the deadline, but a transfer that moves less than this per timeout still reaches it. */
    private static final int BYTES_PER_TIMEOUT = 512 << 10;

    private final long timeoutNanos;
    private long deadline;
    private volatile boolean ended;

    /** Separate from the lock of the buffers, which a sink holds while it writes to a disk. */
    private final Object abortLock = new Object();

    private Runnable abort = () -> {};

    Call(Duration timeout) {
        timeoutNanos = timeout.toNanos();
        deadline = Platform.nanoTime() + timeoutNanos;
    }

    synchronized long remainingNanos() {
        return deadline - Platform.nanoTime();
    }

    /** Restarts the timeout after one of a finite number of steps. It fails if the call has ended. */
    void step() throws IOException {
        moved(BYTES_PER_TIMEOUT);
    }

    /** @param action closes the connection in use, without blocking */
    synchronized void onEnd(Runnable action) throws IOException {
        synchronized (abortLock) {
            moved(0);
            abort = action;
        }
    }

    /** Aborts the call. Once this returns, the caller's buffers are no longer used. */
    synchronized void end() {
        abort();
    }

    /** Closes the connection in use, once, and fails all further steps. */
    void abort() {
        synchronized (abortLock) {
            if (!ended) {
                ended = true;
                abort.run();
            }
        }
    }

    /** Copies until the stream ends or the target is full. */
    void copy(InputStream source, ByteBuffer target) throws IOException {
        byte[] buffer = new byte[Math.min(BUFFER_BYTES, target.remaining())];
        while (target.hasRemaining()) {
            int count = source.read(buffer, 0, Math.min(buffer.length, target.remaining()));
            if (count < 0) {
                return;
            }
            synchronized (this) {
                moved(count);
                target.put(buffer, 0, count);
            }
        }
    }

    synchronized void deliver(ObjectStore.RangeSink sink, int index, ByteBuffer bytes) throws IOException {
        step();
        sink.accept(index, bytes);
    }

    InputStream stream(List<ByteBuffer> parts) {
        Queue<ByteBuffer> unread = new ArrayDeque<>();
        parts.stream().filter(ByteBuffer::hasRemaining).forEach(part -> unread.add(part.duplicate()));
        return new InputStream() {
            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                return unread.isEmpty() && length > 0 ? -1 : take(unread, ByteBuffer.wrap(target, offset, length));
            }
        };
    }

    /** As {@link InputStream#transferTo}, with a sixteenth of the system calls. */
    static void transfer(InputStream source, OutputStream target) throws IOException {
        byte[] buffer = new byte[BUFFER_BYTES];
        for (int count = source.read(buffer); count >= 0; count = source.read(buffer)) {
            target.write(buffer, 0, count);
        }
    }

    private synchronized int take(Queue<ByteBuffer> unread, ByteBuffer target) throws IOException {
        int start = target.position();
        while (target.hasRemaining() && !unread.isEmpty()) {
            ByteBuffer part = unread.element();
            int count = Math.min(part.remaining(), target.remaining());
            moved(count);
            target.put(part.slice(part.position(), count));
            if (!part.position(part.position() + count).hasRemaining()) {
                unread.remove();
            }
        }
        return target.position() - start;
    }

    private synchronized void moved(int bytes) throws IOException {
        if (ended) {
            throw new InterruptedIOException("the call has ended");
        }
        deadline = Math.min(Platform.nanoTime() + timeoutNanos, deadline + timeoutNanos / BYTES_PER_TIMEOUT * bytes);
    }
}
