package io.kagami.broker.bucket.upload;

import io.kagami.broker.bucket.format.ExtentBuffers;
import io.kagami.broker.bucket.format.ObjectBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** The memory for one object's batches. It borrows direct buffers as it fills, so a quiet node needs few. */
final class Arena {
    private final ExtentBuffers pool;
    private final int capacity;
    /** Each is free from its position on. */
    private final List<ByteBuffer> borrowed = new ArrayList<>();

    private int used;

    Arena(ExtentBuffers pool, int capacity) {
        this.pool = pool;
        this.capacity = capacity;
    }

    int used() {
        return used;
    }

    /** What further extents can have without heap memory. */
    int remaining() {
        int room = Math.max(0, capacity - used);
        return mayBorrow()
                ? room
                : Math.min(
                        room,
                        borrowed.stream().mapToInt(ByteBuffer::remaining).max().orElse(0));
    }

    private boolean mayBorrow() {
        return borrowed.size() * ObjectBuilder.EXTENT_BYTES < capacity;
    }

    /** The buffer is valid until {@link #clear}. It is on the heap if the object is still small, or no direct buffer has room. */
    ByteBuffer take(int bytes) {
        used = Math.addExact(used, bytes);
        for (ByteBuffer buffer : borrowed) {
            if (buffer.remaining() >= bytes) {
                return cut(buffer, bytes);
            }
        }
        if (used <= ExtentBuffers.UNPOOLED_BYTES_MAX || bytes > ObjectBuilder.EXTENT_BYTES || !mayBorrow()) {
            return ByteBuffer.allocate(bytes);
        }
        ByteBuffer buffer = pool.take();
        borrowed.add(buffer);
        return cut(buffer, bytes);
    }

    private static ByteBuffer cut(ByteBuffer buffer, int bytes) {
        int position = buffer.position();
        return buffer.position(position + bytes).slice(position, bytes);
    }

    void clear() {
        borrowed.forEach(pool::release);
        borrowed.clear();
        used = 0;
    }
}
