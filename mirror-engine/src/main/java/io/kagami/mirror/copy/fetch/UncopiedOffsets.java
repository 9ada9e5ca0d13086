package io.kagami.mirror.copy.fetch;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The offsets that a leader has passed without copying them, because of a quarantine or a retention gap. The high watermark passes them like any
 * others. Not thread-safe.
 */
final class UncopiedOffsets {
    /** Above this, the oldest ranges are joined, together with the offsets between them. */
    static final int RANGES_MAX = 64;

    /** From the first offset to the end offset of each range. */
    private final NavigableMap<Long, Long> ranges = new TreeMap<>();

    void add(long firstOffset, long endOffset) {
        if (firstOffset < endOffset) {
            forgetFrom(firstOffset);
            ranges.put(firstOffset, endOffset);
        }
        if (ranges.size() > RANGES_MAX) {
            long oldest = ranges.pollFirstEntry().getKey();
            ranges.put(oldest, ranges.pollFirstEntry().getValue());
        }
    }

    /** The log continues at this offset, so later ones are fetched again. */
    void forgetFrom(long offset) {
        while (!ranges.isEmpty() && ranges.lastEntry().getValue() > offset) {
            long firstOffset = ranges.pollLastEntry().getKey();
            if (firstOffset < offset) {
                ranges.put(firstOffset, offset);
            }
        }
    }

    boolean overlap(long firstOffset, long lastOffset) {
        Map.Entry<Long, Long> range = ranges.floorEntry(lastOffset);
        return range != null && range.getValue() > firstOffset;
    }
}
