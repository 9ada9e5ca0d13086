package io.kagami.log.disk;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The memory from which all log directories write with direct I/O. It is allocated in arenas as they are needed. Thread-safe.
 *
 * <p>A buffer of huge pages reaches the disk as a few large segments instead of one per block, which can be several times as fast.
 */
final class AlignedBuffers {
    private static final Logger LOG = LoggerFactory.getLogger(AlignedBuffers.class);

    /** glibc requests huge pages only for an allocation with its own mapping, which is certain from 32 MiB on. The launcher enables that. */
    static final int ARENA_BYTES = 32 << 20;

    static final int ARENAS_MAX = 3;

    private static final int UNIT_BYTES = 64 << 10;
    private static final int HUGE_PAGE_BYTES = 2 << 20;

    private record Arena(ByteBuffer memory, BitSet usedUnits) {
        /** The first unit of the lowest free run of this length, or -1. */
        int find(int units) {
            int first = usedUnits.nextClearBit(0);
            int next = usedUnits.nextSetBit(first);
            while (next >= 0 && next - first < units) {
                first = usedUnits.nextClearBit(next);
                next = usedUnits.nextSetBit(first);
            }
            return first + units <= memory.capacity() / UNIT_BYTES ? first : -1;
        }
    }

    private final IntFunction<ByteBuffer> allocator;
    private final List<Arena> arenas = new ArrayList<>();
    private boolean outOfMemory;

    AlignedBuffers() {
        this(ByteBuffer::allocateDirect);
    }

    AlignedBuffers(IntFunction<ByteBuffer> allocator) {
        this.allocator = allocator;
    }

    /**
     * Copies the remaining bytes. Empty if there is no room; it never waits for any, because a hung disk or a slow follower may hold it all.
     *
     * @param skew how many bytes after an aligned address the copy begins
     */
    Optional<WriteBuffer> copyOf(ByteBuffer source, int skew) {
        Optional<WriteBuffer> copy = take(source.remaining(), skew);
        copy.ifPresent(buffer -> buffer.bytes().put(source.duplicate()));
        return copy;
    }

    synchronized Optional<WriteBuffer> take(int bytes, int skew) {
        if (bytes > ARENA_BYTES - skew) {
            return Optional.empty();
        }
        int units = (skew + bytes + UNIT_BYTES - 1) / UNIT_BYTES;
        for (int i = 0; i < arenas.size() || grow(); i++) {
            Arena arena = arenas.get(i);
            int first = arena.find(units);
            if (first >= 0) {
                arena.usedUnits().set(first, first + units);
                return Optional.of(new WriteBuffer(
                        arena.memory().slice(first * UNIT_BYTES + skew, bytes), () -> free(arena, first, units)));
            }
        }
        return Optional.empty();
    }

    private synchronized void free(Arena arena, int first, int units) {
        arena.usedUnits().clear(first, first + units);
    }

    /** A failed allocation is not retried, because it blocks for a full garbage collection. */
    private boolean grow() {
        if (outOfMemory || arenas.size() == ARENAS_MAX) {
            return false;
        }
        try {
            ByteBuffer memory = allocator.apply(Math.addExact(ARENA_BYTES, HUGE_PAGE_BYTES));
            arenas.add(new Arena(memory.alignedSlice(HUGE_PAGE_BYTES), new BitSet()));
        } catch (OutOfMemoryError e) {
            outOfMemory = true;
            LOG.warn(
                    "Direct I/O lacks memory until the next start, so a catch-up is slower. Raise -XX:MaxDirectMemorySize: {}",
                    e.getMessage());
        }
        return !outOfMemory;
    }
}
