package io.kagami.log.segment;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The byte ranges of one segment file whose batches were read lately and had valid CRCs. Thread-safe. */
final class CheckedRanges {
    /** Each consumer at a position of its own needs one. */
    static final int RANGES_MAX = 8;

    /** The end of each range by its start. They neither overlap nor touch. */
    private final NavigableMap<Integer, Integer> ranges = new TreeMap<>();

    private int fileBytes = -1;
    private long modifiedMs;

    /** The end of the range that has this position, or the position itself. A write that did not append makes all ranges void. */
    synchronized int endFrom(int position, int nowFileBytes, long nowModifiedMs) {
        if (nowFileBytes == fileBytes && nowModifiedMs != modifiedMs) {
            ranges.clear();
        }
        fileBytes = nowFileBytes;
        modifiedMs = nowModifiedMs;
        Map.Entry<Integer, Integer> range = ranges.floorEntry(position);
        return range == null ? position : Math.max(position, range.getValue());
    }

    synchronized void add(int from, int to) {
        if (to <= from) {
            return;
        }
        Map.Entry<Integer, Integer> before = ranges.floorEntry(from);
        int start = before != null && before.getValue() >= from ? before.getKey() : from;
        NavigableMap<Integer, Integer> joined = ranges.subMap(start, true, to, true);
        int end = joined.isEmpty() ? to : Math.max(to, joined.lastEntry().getValue());
        joined.clear();
        if (ranges.size() == RANGES_MAX) {
            ranges.pollFirstEntry();
        }
        ranges.put(start, end);
    }
}
