package io.kagami.mirror.coordinator.cut.core;

import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.cut.Piece;
import io.kagami.mirror.ports.InternalRecords;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/** The pieces of one log that the cut has yet to decide. The log is a mirror partition, or a partition of the source's {@code __consumer_offsets}. */
final class TrackedLog {
    private final PartitionName at;
    private final int index;
    private final boolean offsetsLog;
    /** By producer ID. */
    private final Map<Long, TrackedPiece> open = new HashMap<>(0);
    /** By first offset, the pieces that are neither kept nor aborted. */
    private final TreeMap<Long, TrackedPiece> undecided = new TreeMap<>();
    /** The COMMIT markers of those pieces. */
    private final TreeSet<Long> markers = new TreeSet<>();
    /** By marker offset, the producers of the kept pieces whose marker a failover would truncate. */
    private final TreeMap<Long, Long> committed = new TreeMap<>();

    private long scannedOffset = -1;
    private long startOffset;
    /** The number of the last barrier before the commits that preceded {@link #startOffset} were known. */
    private long startBarrier;

    private long reportedSourceStart;
    private long sourceStart;

    private Cuts truncations;

    TrackedLog(PartitionName at, int index) {
        this.at = at;
        this.index = index;
        this.offsetsLog = at.topic().equals(InternalRecords.OFFSETS_TOPIC);
    }

    PartitionName at() {
        return at;
    }

    int index() {
        return index;
    }

    boolean isOffsetsLog() {
        return offsetsLog;
    }

    /** -1 before the first scan. */
    long scannedOffset() {
        return scannedOffset;
    }

    void onScanned(long toOffset) {
        scannedOffset = Math.max(scannedOffset, toOffset);
    }

    /** Where a failover truncates: at the first COMMIT marker that is not kept. */
    long end() {
        return markers.isEmpty() ? scannedOffset : markers.first();
    }

    /** Below it, a read_committed consumer sees nothing that a failover would undo. */
    long stable() {
        return undecided.isEmpty() ? scannedOffset : undecided.firstKey();
    }

    /** Whether a transaction that began below the offset has no marker yet. */
    boolean isOpenBelow(long offset) {
        return open.values().stream().anyMatch(piece -> piece.firstOffset() < offset);
    }

    TrackedPiece onRecords(Piece piece) {
        TrackedPiece tracked =
                open.computeIfAbsent(piece.producerId(), id -> new TrackedPiece(this, id, piece.firstOffset()));
        undecided.put(tracked.firstOffset(), tracked);
        tracked.onRecords(piece.endOffset());
        return tracked;
    }

    /** Returns the piece that the marker ends, or null if the producer has no records before it. */
    TrackedPiece onMarker(Piece marker) {
        TrackedPiece tracked = open.remove(marker.producerId());
        if (tracked != null && marker.committed()) {
            tracked.onMarker(marker.markerOffset());
            markers.add(marker.markerOffset());
        } else if (tracked != null) {
            undecided.remove(tracked.firstOffset());
        }
        return tracked;
    }

    void keep(TrackedPiece piece) {
        undecided.remove(piece.firstOffset());
        markers.remove(piece.markerOffset());
        if (markers.isEmpty()) {
            committed.clear();
        } else {
            committed.put(piece.markerOffset(), piece.producerId());
            committed.headMap(markers.first()).clear();
        }
    }

    /** Returns false if the log has been truncated since the last report. */
    boolean onTruncations(Cuts all) {
        boolean same = truncations == null || scannedOffset < 0 || truncations.equals(all);
        truncations = all;
        return same;
    }

    void onStart(long offset) {
        if (offset != startOffset) {
            startOffset = offset;
            startBarrier = Long.MAX_VALUE;
        }
    }

    long startOffset() {
        return startOffset;
    }

    long startBarrier() {
        return startBarrier;
    }

    void onSourceStart(long offset) {
        reportedSourceStart = Math.max(reportedSourceStart, offset);
    }

    /** The commits that preceded the reported deletion are known now. */
    void onCommitsKnown(long lastBarrier) {
        startBarrier = Math.min(startBarrier, lastBarrier);
        sourceStart = reportedSourceStart;
    }

    long sourceStart() {
        return sourceStart;
    }

    PartitionCut cut() {
        List<Cuts.Cut> earlier = truncations.all();
        return new PartitionCut(
                startOffset,
                stable(),
                end(),
                committed.isEmpty() ? List.of() : List.copyOf(committed.values()),
                undecided.isEmpty()
                        ? List.of()
                        : undecided.headMap(end()).values().stream()
                                .map(TrackedPiece::producerId)
                                .toList(),
                earlier.isEmpty() ? null : earlier.get(earlier.size() - 1));
    }

    @Override
    public String toString() {
        return at.topic() + "-" + at.partition();
    }
}
