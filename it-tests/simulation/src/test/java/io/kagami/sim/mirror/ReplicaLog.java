package io.kagami.sim.mirror;

import io.kagami.log.LogSlice;
import io.kagami.log.LogView;
import io.kagami.log.StorageFault;
import io.kagami.sim.world.Evicted;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/** A copy of one replica's real log, which follows it incrementally, also across restarts. It keeps batches that retention or compaction has removed. */
public final class ReplicaLog {
    private static final int READ_BYTES_MAX = 1 << 20;

    private final TreeMap<Long, Stored> batches = new TreeMap<>();
    private LogView view;
    private Evicted evicted;
    private int truncations;

    /** One batch of a destination log. Equal bytes make equal batches. */
    public record Stored(MemoryRecords records, RecordBatch header) {
        public long base() {
            return header.baseOffset();
        }

        public long next() {
            return header.nextOffset();
        }

        public int epoch() {
            return header.partitionLeaderEpoch();
        }

        /** Whether compaction can have made one of the two from the other. */
        boolean spansSame(Stored other) {
            return base() == other.base() && next() == other.next() && epoch() == other.epoch();
        }

        @Override
        public String toString() {
            return "[" + base() + ", " + next() + ") of epoch " + epoch();
        }
    }

    /** @param previous the last batch that stayed, or null */
    public record Change(Stored previous, List<Stored> added, boolean truncated) {}

    public long start() {
        return view.startOffset();
    }

    public long end() {
        return view.endOffset();
    }

    long compactedTo() {
        return view.compactedTo();
    }

    /** How often batches were seen to leave the end, by a truncation or a power loss. */
    public int truncations() {
        return truncations;
    }

    /** By base offset, from the batch that holds the log start. */
    public NavigableMap<Long, Stored> batches() {
        Map.Entry<Long, Stored> first = batches.floorEntry(start());
        return batches.tailMap(first != null && first.getValue().next() > start() ? first.getKey() : start(), true);
    }

    boolean hasBatchBelow(long offset) {
        return batches().lowerKey(offset) != null;
    }

    Collection<Stored> from(long offset) {
        return batches.tailMap(offset).values();
    }

    /** Returns null if nothing has changed, or if the log cannot be read at this moment. */
    public Change follow(LogView now, Evicted below, boolean compacted) {
        if (now == view) {
            return null;
        }
        Map.Entry<Long, Stored> kept = batches.lastEntry();
        List<Stored> added = new ArrayList<>();
        try {
            while (kept != null && !holds(now, below, kept.getValue(), compacted)) {
                kept = batches.lowerEntry(kept.getKey());
            }
            long from = Math.max(
                    now.startOffset(), kept == null ? 0 : kept.getValue().next());
            Optional<MemoryRecords> remote = below.read(from, now.localStartOffset());
            if (remote.isEmpty()) {
                return null;
            }
            added.addAll(split(remote.get().buffer()));
            from = Math.max(from, now.localStartOffset());
            for (List<Stored> read = read(now, from, READ_BYTES_MAX);
                    !read.isEmpty();
                    read = read(now, from, READ_BYTES_MAX)) {
                added.addAll(read);
                from = read.get(read.size() - 1).next();
            }
        } catch (IOException | StorageFault | IllegalArgumentException e) {
            // The owner is in the middle of a truncation or deletion, or its disk has failed. The next audit reads
            // again.
            return null;
        }
        Map<Long, Stored> removed = batches.tailMap(kept == null ? -1 : kept.getKey(), false);
        boolean truncated = !removed.isEmpty();
        truncations += truncated ? 1 : 0;
        removed.clear();
        added.forEach(batch -> batches.put(batch.base(), batch));
        view = now;
        evicted = below;
        return new Change(kept == null ? null : kept.getValue(), added, truncated);
    }

    /** Without the batches that compaction has removed. */
    public ReplicaLog reread() {
        ReplicaLog fresh = new ReplicaLog();
        return fresh.follow(view, evicted, false) == null ? this : fresh;
    }

    /** Whether this is the view that the copy shows. */
    public boolean shows(LogView other) {
        return view == other;
    }

    boolean loaded() {
        return view != null;
    }

    private static boolean holds(LogView log, Evicted below, Stored batch, boolean compacted) throws IOException {
        if (batch.next() <= log.startOffset() || batch.next() > log.endOffset()) {
            return batch.next() <= log.startOffset();
        }
        if (batch.next() <= log.localStartOffset()) {
            return log.epochAt(batch.next() - 1) == batch.epoch()
                    && (compacted
                            || below.read(batch.next() - 1, batch.next())
                                    .map(batch.records()::equals)
                                    .orElse(true));
        }
        List<Stored> found = read(log, batch.next() - 1, 1);
        Stored first = found.isEmpty() ? null : found.get(0);
        if (compacted && (first == null || first.base() >= batch.next() || first.spansSame(batch))) {
            return log.epochAt(batch.next() - 1) == batch.epoch();
        }
        return first != null && first.records().equals(batch.records());
    }

    private static List<Stored> read(LogView log, long offset, int bytesMax) throws IOException {

        Optional<LogSlice> found =
                offset < log.endOffset() ? log.read(offset, Long.MAX_VALUE, bytesMax, true) : Optional.empty();
        if (found.isEmpty()) {
            return List.of();
        }
        try (LogSlice slice = found.get()) {
            return split(slice.read());
        }
    }

    private static List<Stored> split(ByteBuffer bytes) {
        List<Stored> read = new ArrayList<>();
        int position = 0;
        for (RecordBatch batch : MemoryRecords.readableRecords(bytes).batches()) {
            read.add(new Stored(MemoryRecords.readableRecords(bytes.slice(position, batch.sizeInBytes())), batch));
            position += batch.sizeInBytes();
        }
        return read;
    }
}
