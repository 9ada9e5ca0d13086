package io.kagami.log.segment;

import io.kagami.log.core.HeaderDigest;
import io.kagami.log.disk.Disk;
import io.kagami.log.index.OffsetIndex;
import io.kagami.log.index.Search;
import io.kagami.log.index.TimeIndex;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Shortens a segment, and opens it again as the one to append to. It reads the headers that it removes and a few index intervals, and keeps
 * the rest of the indexes. If anything that it reads does not fit, it rebuilds them from all headers.
 */
public final class SegmentTruncation {
    private final Disk disk;
    private final Path directory;
    private final SegmentSettings settings;
    private final long nowMs;
    private final ByteBuffer window = BatchScan.threadWindow();

    /** @param endOffset after the last batch that stays, or the base offset */
    public record Truncated(Segment segment, long endOffset) {}

    /** What appending only the remaining batches would have produced. */
    private record Kept(
            int offsetEntries, int timeEntries, long firstMs, TimeMark latest, int bytesSinceEntry, long endOffset) {}

    public SegmentTruncation(Disk disk, Path directory, SegmentSettings settings, long nowMs) {
        this.disk = disk;
        this.directory = directory;
        this.settings = settings;
        this.nowMs = nowMs;
    }

    /** Keeps the batches that lie wholly below the offset. The caller closes the old segment. */
    public Truncated truncate(Segment old, long offset) throws IOException {
        old.requireLease(); // A truncated segment could not be reopened.
        try {
            BatchScan found = old.find(offset, old.size(), window);
            int bytes = found == null ? old.size() : (int) found.position();
            Optional<HeaderDigest> digest = old.integrity().digestBelow(bytes);
            boolean tailFits = digest.isPresent() || old.integrity().digest().isEmpty();
            Optional<Kept> kept = tailFits && isInPlace(old) ? probe(old, bytes) : Optional.empty();
            // The probe can make the segment suspect.
            return kept.isPresent() && !old.integrity().isSuspect()
                    ? keepIndexes(old, bytes, kept.get(), digest)
                    : rebuildIndexes(old, bytes, digest);
        } finally {
            old.release();
        }
    }

    private boolean isInPlace(Segment old) throws IOException {
        return disk.exists(old.path())
                && disk.size(old.path()) == old.size()
                && old.offsets().isWhole()
                && old.times().isWhole()
                && old.aborted().isInPlace();
    }

    /** Empty if an index entry next to the new end does not describe its batch. */
    private Optional<Kept> probe(Segment old, int bytes) throws IOException {
        if (bytes == 0) {
            return Optional.of(new Kept(0, 0, -1, TimeMark.NONE, 0, old.baseOffset()));
        }
        OffsetIndex offsets = old.offsets();
        TimeIndex times = old.times();
        int entry = offsets.entryAtOrBelowPosition(bytes - 1L);
        // A time entry is written with an offset entry, so one for a later batch goes with the next offset entry.
        int timeEntries = entry < 0 ? 0 : Search.firstAbove(times.count(), times::offset, offsets.offset(entry));
        Optional<TimeMark> indexed = timeEntries == 0 ? Optional.of(TimeMark.NONE) : markOf(old, timeEntries - 1);
        int from = entry < 0 ? 0 : offsets.position(entry);
        if (from < 0
                || indexed.isEmpty()
                || (timeEntries < times.count() && markOf(old, timeEntries).isEmpty())) {
            return Optional.empty();
        }
        TimeMark latest = indexed.get();
        long end = old.baseOffset();
        BatchScan tail = new BatchScan(old::read, from, bytes, window);
        while (tail.next()) {
            boolean later = tail.maxTimestamp() > latest.timestampMs();
            boolean fits = (tail.position() == from && entry >= 0)
                    ? tail.lastOffset() == offsets.offset(entry) && !later
                    : tail.position() - from <= settings.indexIntervalBytes();
            if (!fits || tail.baseOffset() < end) {
                return Optional.empty();
            }
            latest = later ? new TimeMark(tail.maxTimestamp(), tail.baseOffset(), tail.lastOffset()) : latest;
            end = tail.lastOffset() + 1;
        }
        return tail.position() == bytes
                ? Optional.of(new Kept(entry + 1, timeEntries, old.firstTimestampMs(), latest, bytes - from, end))
                : Optional.empty();
    }

    private Optional<TimeMark> markOf(Segment old, int timeEntry) throws IOException {
        BatchScan batch = old.find(old.times().offset(timeEntry), old.size(), window);
        return old.isAt(batch, timeEntry)
                ? Optional.of(new TimeMark(batch.maxTimestamp(), batch.baseOffset(), batch.lastOffset()))
                : Optional.empty();
    }

    private Truncated keepIndexes(Segment old, int bytes, Kept kept, Optional<HeaderDigest> digest) throws IOException {
        old.cutTo(bytes);
        Segment segment = old.reopenWith(kept.offsetEntries(), kept.timeEntries(), kept.endOffset(), settings, nowMs);
        segment.restore(kept.firstMs(), kept.latest(), kept.bytesSinceEntry(), bytes, kept.endOffset());
        segment.integrity().onLoaded(bytes == 0 ? HeaderDigest.EMPTY : digest.orElse(null), Optional.empty());
        segment.release();
        return new Truncated(segment, kept.endOffset());
    }

    /** Readers of the old segment keep its deleted indexes mapped. */
    private Truncated rebuildIndexes(Segment old, int bytes, Optional<HeaderDigest> digest) throws IOException {
        AbortedCursor byMarker = new AbortedCursor(old);
        SegmentLoad load = new SegmentLoad(disk, directory, settings, batch -> byMarker.at(batch.lastOffset()), nowMs);
        old.cutTo(bytes);
        Segment.deleteIndexes(disk, directory, old.baseOffset());
        SegmentLoad.Loaded loaded = load.load(old.baseOffset(), 0, new SegmentLoad.Mode(false, false, true));
        Segment segment = loaded.segment();
        if (segment.size() != bytes) {
            // The file was deleted or replaced while it was open, so its name no longer leads to the kept batches.
            segment.close();
            throw new Damage(old.path() + " has " + segment.size() + " bytes after a truncation to " + bytes);
        }
        digest.ifPresent(segment.integrity()::inherit);
        if (old.integrity().isSuspect()) {
            segment.integrity().suspect(true);
        }
        return new Truncated(segment, loaded.endOffset());
    }
}
