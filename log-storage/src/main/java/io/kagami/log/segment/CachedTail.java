package io.kagami.log.segment;

import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The end of a segment that was written through the page cache so recently that reading it needs no disk. It has all appends of the last five
 * seconds, and none older than ten. One writer; any thread may ask.
 */
final class CachedTail {
    static final long AGE_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

    private record Mark(ScanStart start, long writtenNanos) {
        boolean covers(long offset, long nowNanos) {
            return start.offset() <= offset && nowNanos - writtenNanos < AGE_NANOS_MAX;
        }
    }

    /** Either may be null. */
    private volatile Mark older;

    private volatile Mark newer;

    void onCachedWrite(long baseOffset, int position, int entries, long nowNanos) {
        Mark last = newer;
        if (last == null || nowNanos - last.writtenNanos() >= AGE_NANOS_MAX / 2) {
            older = last;
            newer = new Mark(new ScanStart(baseOffset, position, entries), nowNanos);
        }
    }

    void clear() {
        older = null;
        newer = null;
    }

    /** Empty if the tail begins above the offset. */
    Optional<ScanStart> startFor(long offset, long nowNanos) {
        Mark mark = newer;
        if (mark == null || !mark.covers(offset, nowNanos)) {
            mark = older;
        }
        return mark != null && mark.covers(offset, nowNanos) ? Optional.of(mark.start()) : Optional.empty();
    }
}
