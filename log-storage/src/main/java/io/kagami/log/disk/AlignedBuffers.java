package io.kagami.log.disk;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.function.IntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The buffers from which all log directories write with direct I/O. They are allocated at the first use. Thread-safe.
 *
 * <p>A buffer of huge pages reaches the disk as a few large segments instead of one per block, which can be several times as fast.
 */
final class AlignedBuffers {
    private static final Logger LOG = LoggerFactory.getLogger(AlignedBuffers.class);

    private static final int BUFFER_BYTES = 4 << 20;

    /** glibc requests huge pages only for an allocation with its own mapping, which is certain from 32 MiB on. The launcher enables that. */
    static final int COUNT = 8;

    private static final int HUGE_PAGE_BYTES = 2 << 20;

    private final IntFunction<ByteBuffer> allocator;
    private Deque<ByteBuffer> free;

    AlignedBuffers() {
        this(ByteBuffer::allocateDirect);
    }

    AlignedBuffers(IntFunction<ByteBuffer> allocator) {
        this.allocator = allocator;
    }

    /** Empty if all are in use, or if they did not fit into direct memory. */
    synchronized Optional<ByteBuffer> take() {
        if (free == null) {
            free = new ArrayDeque<>();
            allocate();
        }
        return Optional.ofNullable(free.poll());
    }

    /** Not retried, because a failed allocation blocks for a full garbage collection. */
    private void allocate() {
        try {
            ByteBuffer all =
                    allocator.apply(COUNT * BUFFER_BYTES + HUGE_PAGE_BYTES).alignedSlice(HUGE_PAGE_BYTES);
            for (int i = 0; i < COUNT; i++) {
                free.add(all.slice(i * BUFFER_BYTES, BUFFER_BYTES));
            }
        } catch (OutOfMemoryError e) {
            LOG.warn(
                    "Direct I/O is off until the next start, so a catch-up is slower. Raise -XX:MaxDirectMemorySize: {}",
                    e.getMessage());
        }
    }

    synchronized void giveBack(ByteBuffer buffer) {
        free.push(buffer);
    }
}
