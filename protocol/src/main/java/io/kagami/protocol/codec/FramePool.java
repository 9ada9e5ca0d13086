package io.kagami.protocol.codec;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Large receive buffers that the connections of one event loop share. Memory thus follows the frames in use, not the number of
 * connections. Event loop only; the buffers may be released by any thread.
 */
final class FramePool {
    private static final int ROUND_UP = 1 << 20;
    private static final ThreadLocal<FramePool> POOLS = ThreadLocal.withInitial(FramePool::new);

    /** The pool holds one reference to each, so a buffer with no other is free. */
    private final List<ByteBuf> buffers = new ArrayList<>();

    private int users;

    private FramePool() {}

    static FramePool join() {
        FramePool pool = POOLS.get();
        pool.users++;
        return pool;
    }

    /** The last user frees the buffers, or leaves that to their readers. */
    void leave() {
        if (--users == 0) {
            buffers.forEach(ByteBuf::release);
            buffers.clear();
        }
    }

    /** The smallest free buffer that fits. One of more than twice the size is left for a larger frame. */
    Optional<ByteBuf> reuse(int length) {
        return free().filter(buffer -> buffer.capacity() >= length && buffer.capacity() / 2 <= roundUp(length))
                .min(Comparator.comparingInt(ByteBuf::capacity))
                .map(buffer -> buffer.clear().retain());
    }

    /** A new buffer. It replaces a free one, or is added while the pool has fewer than {@code buffersMax}. */
    ByteBuf allocate(ByteBufAllocator alloc, int length, int buffersMax) {
        free().min(Comparator.comparingInt(ByteBuf::capacity)).ifPresent(this::discard);
        ByteBuf fresh = alloc.directBuffer(roundUp(length), roundUp(length));
        if (buffers.size() < buffersMax) {
            buffers.add(fresh.retain());
        }
        return fresh;
    }

    @SuppressWarnings("ReferenceEquality") // equals compares the content
    private void discard(ByteBuf unfit) {
        buffers.removeIf(buffer -> buffer == unfit);
        unfit.release();
    }

    private Stream<ByteBuf> free() {
        return buffers.stream().filter(buffer -> buffer.refCnt() == 1);
    }

    static int roundUp(int bytes) {
        return (int) Math.min(Integer.MAX_VALUE, ((long) bytes + ROUND_UP - 1) / ROUND_UP * ROUND_UP);
    }
}
