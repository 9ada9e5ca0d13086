package io.kagami.log.segment;

import io.kagami.log.index.Search;
import java.util.ArrayList;
import java.util.List;

/** What the heap holds of a transaction index: the offset range and the checksum of each block of its file. Immutable. */
final class AbortedBlocks {
    /** A block takes 34 KiB on disk, and about 44 bytes of heap. */
    static final int BLOCK_ENTRIES = 1024;

    static final AbortedBlocks EMPTY = new AbortedBlocks(List.of(), null, Long.MAX_VALUE);

    private final List<Block> full;
    /** Null if there is no entry. It is not in the list, so that an append copies nothing. */
    private final Block last;

    private final long firstOffset;

    /**
     * @param number its place in the file, from 0
     * @param firstOffset the lowest offset at which one of its transactions began
     * @param lastOffset the offset of its last marker
     */
    record Block(int number, int entries, long firstOffset, long lastOffset, int checksum) {}

    private AbortedBlocks(List<Block> full, Block last, long firstOffset) {
        this.full = full;
        this.last = last;
        this.firstOffset = firstOffset;
    }

    /** Adds the next block, or replaces the last one with a longer version. */
    AbortedBlocks with(Block block) {
        List<Block> before = full;
        if (block.number() > full.size()) {
            before = new ArrayList<>(block.number());
            before.addAll(full);
            before.add(last);
        }
        return new AbortedBlocks(before, block, Math.min(firstOffset, block.firstOffset()));
    }

    AbortedBlocks first(int count) {
        long lowest = Long.MAX_VALUE;
        for (int i = 0; i < count; i++) {
            lowest = Math.min(lowest, get(i).firstOffset());
        }
        return count == 0 ? EMPTY : new AbortedBlocks(List.copyOf(full.subList(0, count - 1)), get(count - 1), lowest);
    }

    int count() {
        return last == null ? 0 : full.size() + 1;
    }

    Block get(int number) {
        return number == full.size() ? last : full.get(number);
    }

    int entries() {
        return last == null ? 0 : full.size() * BLOCK_ENTRIES + last.entries();
    }

    /** The lowest offset at which a transaction began, or {@link Long#MAX_VALUE} if there is none. */
    long firstOffset() {
        return firstOffset;
    }

    /** The first block with a marker at or above the offset, or {@link #count} if there is none. */
    int ceiling(long markerOffset) {
        return Search.firstAbove(count(), number -> get(number).lastOffset(), markerOffset - 1);
    }
}
