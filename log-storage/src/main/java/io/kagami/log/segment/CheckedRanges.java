package io.kagami.log.segment;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;

/** The byte ranges of one segment file whose batches were read lately and had valid CRCs. Thread-safe. */
final class CheckedRanges {
    /** Each consumer at a position of its own needs one. */
    static final int RANGES_MAX = 32;

    private record Range(int start, int end) {}

    /** They neither overlap nor touch. The least recently read comes first. */
    private final Deque<Range> ranges = new ArrayDeque<>();

    private int fileBytes = -1;
    private long modifiedMs;

    /** The end of the range that has this position, or the position itself. All ranges are dropped if the file was modified and has not grown. */
    synchronized int endFrom(int position, int nowFileBytes, long nowModifiedMs) {
        if (nowFileBytes == fileBytes && nowModifiedMs != modifiedMs) {
            ranges.clear();
        }
        fileBytes = nowFileBytes;
        modifiedMs = nowModifiedMs;
        for (Range range : ranges) {
            if (range.start() <= position && position < range.end()) {
                return range.end();
            }
        }
        return position;
    }

    synchronized void add(int from, int to) {
        if (to <= from) {
            return;
        }
        int start = from;
        int end = to;
        for (Iterator<Range> each = ranges.iterator(); each.hasNext(); ) {
            Range range = each.next();
            if (range.start() <= to && from <= range.end()) {
                start = Math.min(start, range.start());
                end = Math.max(end, range.end());
                each.remove();
            }
        }
        if (ranges.size() == RANGES_MAX) {
            ranges.removeFirst();
        }
        ranges.addLast(new Range(start, end));
    }
}
