package io.kagami.log;

import io.kagami.log.core.ProducerSnapshot;
import io.kagami.log.core.ProducerTable;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Producer snapshots from within the segments, kept in memory so that a truncation need not replay a whole segment. They are dense at the
 * log's end and thin out behind it, so that the replay is a small multiple of what is removed. The writer adds them; any thread can drop them.
 */
final class RecentSnapshots {
    static final int INTERVAL_BYTES = 256 << 10;

    /** Many producers widen the interval, so that a snapshot stays below 2% of the bytes before it. */
    private static final int INTERVAL_BYTES_PER_PRODUCER = 10 << 10;

    /** The gap between two snapshots is at most this multiple of the later one's distance from the end. */
    private static final int GAP_FACTOR = 3;

    private static final int COUNT_MAX = 16;

    /** Of all logs, which share the heap of the process. */
    private static final AtomicLong PROCESS_BYTES = new AtomicLong();

    /** Oldest first. */
    private final List<Snapshot> snapshots = new ArrayList<>();

    /** Writer only. */
    private long appendedBytes;

    private long lastPosition;

    /** @param position the bytes that were appended before it */
    record Snapshot(long offset, long position, ByteBuffer bytes) {}

    /** The table has just learned a batch of this size, which ends at this offset. */
    void onBatch(int bytes, long endOffset, ProducerTable table) {
        appendedBytes += bytes;
        long since = appendedBytes - lastPosition;
        if (since >= INTERVAL_BYTES && since >= (long) INTERVAL_BYTES_PER_PRODUCER * table.idleCount()) {
            lastPosition = appendedBytes;
            add(new Snapshot(endOffset, appendedBytes, ProducerSnapshot.write(table)));
        }
    }

    private synchronized void add(Snapshot snapshot) {
        snapshots.add(snapshot);
        PROCESS_BYTES.addAndGet(snapshot.bytes().remaining());
        for (int i = snapshots.size() - 2; i > 0; i--) {
            long next = snapshots.get(i + 1).position();
            if (next - snapshots.get(i - 1).position() <= GAP_FACTOR * (appendedBytes - next)) {
                remove(i);
            }
        }
        while (snapshots.size() > COUNT_MAX
                || (!snapshots.isEmpty() && PROCESS_BYTES.get() > ProducerMemory.PROCESS.snapshotBytesMax() / 2)) {
            remove(0);
        }
    }

    private void remove(int index) {
        PROCESS_BYTES.addAndGet(-snapshots.remove(index).bytes().remaining());
    }

    private void removeIf(Predicate<Snapshot> which) {
        for (int i = snapshots.size() - 1; i >= 0; i--) {
            if (which.test(snapshots.get(i))) {
                remove(i);
            }
        }
    }

    synchronized Optional<Snapshot> floor(long offset) {
        return snapshots.stream().filter(each -> each.offset() <= offset).reduce((older, newer) -> newer);
    }

    /**
     * Those of the active segment, and one of the table at the log's end, with positions that count back from there. Compaction could outdate
     * an earlier one. Writer only.
     */
    synchronized List<Snapshot> within(long baseOffset, long endOffset, ProducerTable table) {
        List<Snapshot> all = new ArrayList<>();
        for (Snapshot each : snapshots) {
            if (baseOffset < each.offset() && each.offset() < endOffset) {
                all.add(new Snapshot(each.offset(), each.position() - appendedBytes, each.bytes()));
            }
        }
        all.add(new Snapshot(endOffset, 0, ProducerSnapshot.write(table)));
        return all;
    }

    /** Takes over the result of {@link #within}, before the first batch. */
    void restore(List<Snapshot> stored) {
        stored.forEach(this::add);
    }

    /** Writer only. */
    synchronized void removeAbove(long offset) {
        for (Snapshot snapshot : snapshots) {
            if (snapshot.offset() > offset) {
                appendedBytes = Math.min(appendedBytes, snapshot.position());
            }
        }
        removeIf(snapshot -> snapshot.offset() > offset);
        lastPosition = snapshots.isEmpty()
                ? Math.min(lastPosition, appendedBytes)
                : snapshots.get(snapshots.size() - 1).position();
    }

    synchronized void removeBelow(long offset) {
        removeIf(snapshot -> snapshot.offset() < offset);
    }

    void clear() {
        removeBelow(Long.MAX_VALUE);
    }
}
