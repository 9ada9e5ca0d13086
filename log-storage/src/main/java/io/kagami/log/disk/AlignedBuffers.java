package io.kagami.log.disk;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * The buffers from which all log directories write with direct I/O. They are allocated at the first use. Thread-safe.
 *
 * <p>A buffer of huge pages reaches the disk as a few large segments instead of one per block, which can be several times as fast.
 */
final class AlignedBuffers {
    private static final int BUFFER_BYTES = 4 << 20;

    /** glibc requests huge pages only for an allocation with its own mapping, which is certain from 32 MiB on. The launcher enables that. */
    static final int COUNT = 8;

    private static final int HUGE_PAGE_BYTES = 2 << 20;

    private Deque<ByteBuffer> free;

    /** Empty if all are in use. */
    synchronized Optional<ByteBuffer> take() {
        if (free == null) {
            ByteBuffer all = ByteBuffer.allocateDirect(COUNT * BUFFER_BYTES + HUGE_PAGE_BYTES)
                    .alignedSlice(HUGE_PAGE_BYTES);
            free = new ArrayDeque<>();
            for (int i = 0; i < COUNT; i++) {
                free.add(all.slice(i * BUFFER_BYTES, BUFFER_BYTES));
            }
        }
        return Optional.ofNullable(free.poll());
    }

    synchronized void giveBack(ByteBuffer buffer) {
        free.push(buffer);
    }
}
