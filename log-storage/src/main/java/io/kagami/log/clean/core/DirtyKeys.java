package io.kagami.log.clean.core;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * The keys of a round's dirty records, and the segments in which they may replace a record.
 *
 * <p>A round ends when the {@link OffsetMap} is full, and each round reads the log from its start. A log with many keys would thus be read many
 * times. But a key needs an entry only if it has an earlier record. A round that fills the map therefore collects all keys that it meets in a
 * {@link KeyFilter}, and the next round enters only those that the filter knows. The filter has half of the map's size, which the map also needs
 * while it grows. One thread.
 */
public final class DirtyKeys {
    private final OffsetMap last;
    private final long filterBytes;
    private final BitSet replaced = new BitSet();
    private long[] baseOffsets = {};
    /** Null until the map has been full. */
    private KeyFilter filter;

    private boolean filtering;

    public DirtyKeys(long mapBytes, double loadFactor) {
        last = new OffsetMap(mapBytes, loadFactor);
        filterBytes = mapBytes / 2;
    }

    /** @param continues whether the previous round has looked up or noted every key that precedes this one's dirty records */
    public void beginRound(List<SegmentFacts> segments, boolean continues) {
        baseOffsets = segments.stream().mapToLong(SegmentFacts::baseOffset).toArray();
        replaced.clear();
        last.clear();
        filtering = continues && filter != null;
    }

    /** Takes the dirty records in order. Returns false if the map has no room for this one. */
    public boolean note(ByteBuffer key, long offset) {
        last.select(key);
        long earlier = last.get();
        if (earlier < 0 && filtering && last.addTo(filter)) {
            return true;
        }
        if (!last.put(offset)) {
            if (filter == null) {
                filter = new KeyFilter(filterBytes);
                last.addAllTo(filter);
            }
            return false;
        }
        if (earlier >= 0) {
            replaced.set(segmentOf(earlier));
        } else if (filtering) {
            replaced.set(0, segmentOf(offset) + 1);
        }
        return true;
    }

    private int segmentOf(long offset) {
        int found = Arrays.binarySearch(baseOffsets, offset);
        return Math.max(0, found >= 0 ? found : -found - 2);
    }

    /** Valid for a segment whose records were all noted, by this round or the one that it continues. */
    public boolean mayReplaceIn(int segment) {
        return replaced.get(segment);
    }

    /** An offset above that of each record of the key but its last. It can be -1 if the key has only one. */
    public long lastOffset(ByteBuffer key) {
        last.select(key);
        if (filter != null && !filtering) {
            last.addTo(filter);
        }
        return last.get();
    }

    /** The entries of the map. */
    public int count() {
        return last.count();
    }
}
