package io.kagami.mirror.push.leader;

import io.kagami.log.core.ControlRecord;
import io.kagami.protocol.records.BatchView;
import java.util.List;
import java.util.function.Predicate;

/** The offsets without a visible record in one read: markers, aborted records and gaps. */
record Holes(long count, long runs) {
    /** The last offset of the range that has no visible record, or -1. */
    static long last(Batches batches, long from, long to) {
        return lastUncovered(batches, from, to, LogCursor::isRecord);
    }

    /** The last offset of the range that compaction has removed, or -1. The offset gap of a failover does not show that the cleaner has come so far. */
    static long lastGap(Batches batches, long from, long to) {
        long end = Math.min(to, batches.nextOffset());
        for (int index = batches.all().size() - 1; index >= 0 && end > from; index--) {
            Batches.Batch batch = batches.all().get(index);
            long start = Math.max(
                    from,
                    index == 0 ? from : batches.all().get(index - 1).view().lastOffset() + 1);
            Batches one = new Batches(List.of(batch), end);
            boolean dense = LazyRecords.hasNoGaps(batch.view())
                    && batch.view().baseOffset() <= start
                    && batch.view().lastOffset() + 1 >= end;
            long gap = start < end && !dense && !endsOffsetGap(batches, index)
                    ? lastUncovered(one, start, end, cursor -> true)
                    : -1;
            if (gap >= 0) {
                return gap;
            }
            end = Math.min(end, start);
        }
        return batches.all().isEmpty() && end > from ? end - 1 : -1;
    }

    /** Two copies of the stop's control record enclose it. */
    private static boolean endsOffsetGap(Batches batches, int index) {
        return isStop(batches.all().get(index).view())
                && (index == 0 || isStop(batches.all().get(index - 1).view()));
    }

    static boolean isStop(BatchView batch) {
        return batch.control() && ControlRecord.of(batch.bytes(), 0).type() == ControlRecord.MIRROR_PID_RESET;
    }

    private static long lastUncovered(Batches batches, long from, long to, Predicate<LogCursor> covers) {
        long last = -1;
        long expected = from;
        try (Decompression decompression = new Decompression()) {
            for (LogCursor cursor = new LogCursor(decompression, offset -> batches, from, to);
                    cursor.offset() < to;
                    cursor.next()) {
                if (covers.test(cursor)) {
                    last = cursor.offset() > expected ? cursor.offset() - 1 : last;
                    expected = cursor.lastOffset() + 1;
                }
            }
        }
        return expected < to ? to - 1 : last;
    }

    /** Counts the offsets without a visible record from this one on. */
    static Holes exact(Batches batches, long from) {
        long count = 0;
        long runs = 0;
        long expected = from;
        long to = batches.nextOffset();
        try (Decompression decompression = new Decompression()) {
            for (LogCursor cursor = new LogCursor(decompression, offset -> batches, from, to);
                    cursor.offset() < to;
                    cursor.next()) {
                if (cursor.isRecord()) {
                    count += cursor.offset() - expected;
                    runs += cursor.offset() > expected ? 1 : 0;
                    expected = cursor.offset() + 1;
                }
            }
        }
        return new Holes(count + to - expected, runs + (expected < to ? 1 : 0));
    }

    /**
     * Whether the log from this offset on had transactions, and has a record only at its last offset. That record must roll the segment of a sweep, which
     * would then be left empty. Kafka's search by time finds nothing behind such a segment, so the holes become markers.
     */
    static boolean needsMarkers(Batches batches, long from, long end) {
        if (batches.nextOffset() < end
                || batches.all().stream().noneMatch(batch -> batch.view().control())) {
            return false;
        }
        Neighbor first = firstRecord(batches, from, end);
        return first != null && first.offset() > from && first.offset() == end - 1;
    }

    /** A visible record beside a run of holes. */
    record Neighbor(long offset, int contentBytes) {}

    /** The first visible record of the range, or null. */
    static Neighbor firstRecord(Batches batches, long from, long to) {
        try (Decompression decompression = new Decompression()) {
            LogCursor cursor = new LogCursor(decompression, offset -> batches, from, to);
            while (cursor.offset() < to && !cursor.isRecord()) {
                cursor.next();
            }
            return cursor.offset() < to
                    ? new Neighbor(cursor.offset(), cursor.record().contentBytes())
                    : null;
        }
    }

    /** The last visible record of the range, or null. It decompresses no earlier batch. */
    static Neighbor lastRecord(Batches batches, long from, long to) {
        Neighbor last = null;
        for (int index = batches.all().size() - 1; index >= 0 && last == null; index--) {
            Batches.Batch batch = batches.all().get(index);
            long end = Math.min(to, batch.view().lastOffset() + 1);
            // The header of an old format has only the last offset.
            if (batch.visible()
                    && from < end
                    && (batch.view().baseOffset() < to || batch.view().magic() < 2)) {
                Batches one = new Batches(List.of(batch), end);
                try (Decompression decompression = new Decompression()) {
                    for (LogCursor cursor = new LogCursor(decompression, offset -> one, from, end);
                            cursor.offset() < end;
                            cursor.next()) {
                        last = new Neighbor(cursor.offset(), cursor.record().contentBytes());
                    }
                }
            }
        }
        return last;
    }
}
