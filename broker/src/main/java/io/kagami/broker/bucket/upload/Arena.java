package io.kagami.broker.bucket.upload;

import java.nio.ByteBuffer;

/** The reusable memory for one object's batches. It is outside the heap, and grows in a few steps, so a quiet node needs little. */
final class Arena {
    private static final int GROWTH = 16;

    private final int capacity;
    private ByteBuffer buffer = ByteBuffer.allocate(0);
    private int used;

    Arena(int capacity) {
        this.capacity = capacity;
    }

    int remaining() {
        return Math.max(0, capacity - used);
    }

    /** The buffer is valid until {@link #clear}. One that exceeds the capacity is not reused. */
    ByteBuffer take(int bytes) {
        int position = used;
        used = Math.addExact(used, bytes);
        if (used > capacity) {
            return ByteBuffer.allocate(bytes);
        }
        if (used > buffer.capacity()) {
            int size = capacity;
            while (size / GROWTH >= used) {
                size /= GROWTH;
            }
            buffer = ByteBuffer.allocateDirect(size);
        }
        return buffer.slice(position, bytes);
    }

    void clear() {
        used = 0;
    }
}
