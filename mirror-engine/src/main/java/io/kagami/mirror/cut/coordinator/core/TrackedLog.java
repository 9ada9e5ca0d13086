package io.kagami.mirror.cut.coordinator.core;

import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.cut.Piece;
import io.kagami.mirror.ports.InternalRecords;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The pieces of one log that the cut has yet to decide. The log is a mirror partition, or a partition of the source's {@code __consumer_offsets}. */
final class TrackedLog {
    enum Origin {
        /** It is followed from the tracker's start, and so has the tracker's floor. */
        FOUNDING,
        /** The source created it after that start. It is followed from offset 0, and every commit that lists it has waited for it. */
        NEW,
        /** Commits may have been kept regardless of it. */
        LATE
    }

    /** A log has caught up when it reaches a barrier before so many more are read. */
    private static final int CATCH_UP_BARRIERS = 4;

    private final TrackedTopic topic;
    private final Origin origin;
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

    private long scannedOffset;
    private long startOffset;
    /** The number of the last barrier before the commits that preceded {@link #startOffset} were known. */
    private long startBarrier;

    private long reportedSourceStart;
    private long sourceStart;

    private Cuts truncations = Cuts.NONE;

    private long firstBarrier = Long.MAX_VALUE;
    /** The last that was read, or -1. */
    private long sourceEnd = -1;

    private boolean caughtUp;
    private long targetOffset = -1;
    private long targetBarrier;

    /** Its part of the cut from before an {@link Assumption}, or null. No commit that lists or consumes it is kept meanwhile. */
    private PartitionCut frozen;
    /** Whether a commit that is read now may have its marker where no scan finds it. */
    private boolean waiving;
    /** Whether markers of such commits may still be found. */
    private boolean waived;

    private long firstAnchor;

    TrackedLog(TrackedTopic topic, int partition, int index, Origin origin) {
        this.topic = topic;
        this.origin = origin;
        this.caughtUp = origin == Origin.FOUNDING;
        this.scannedOffset = origin == Origin.NEW ? 0 : -1;
        this.at = new PartitionName(topic.name, partition);
        this.index = index;
        this.offsetsLog = at.topic().equals(InternalRecords.OFFSETS_TOPIC);
    }

    PartitionName at() {
        return at;
    }

    TrackedTopic topic() {
        return topic;
    }

    Origin origin() {
        return origin;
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

    /** @param end -1 if it was not read */
    void onBarrier(long number, long end) {
        firstBarrier = Math.min(firstBarrier, number);
        sourceEnd = end < 0 ? sourceEnd : end;
        if (!caughtUp && scannedOffset >= targetOffset) {
            caughtUp = targetOffset >= 0 && number <= targetBarrier + CATCH_UP_BARRIERS;
            targetOffset = end;
            targetBarrier = number;
        }
    }

    long firstBarrier() {
        return firstBarrier;
    }

    boolean isCaughtUp() {
        return caughtUp && topic.copying() == Copying.ACTIVE;
    }

    void onResumed() {
        caughtUp = false;
        targetOffset = -1;
    }

    /** Whether barriers wait for it. */
    boolean isAwaited() {
        return isCaughtUp() && topic.isInside();
    }

    /** Whether its part of the cut may lack something that it had at the barrier. */
    boolean isBehind(Barrier barrier) {
        long required = topic.copying() == Copying.GONE ? sourceEnd : barrier.end(this);
        return required < 0 || end() < required;
    }

    void freeze() {
        frozen = cut();
    }

    /** For a log of which the cut has nothing, and which begins at this offset. */
    void freezeEmpty(long offset) {
        frozen = new PartitionCut(offset, offset, offset, List.of(), List.of(), lastTruncation());
    }

    void thaw() {
        frozen = null;
    }

    boolean isFrozen() {
        return frozen != null;
    }

    /** The count of its markers begins again in mid-stream. */
    void waive() {
        waiving = true;
        waived = true;
        firstAnchor = Long.MAX_VALUE;
    }

    boolean expectsMarkers() {
        return !waiving && !topic.isOutside();
    }

    boolean hasWaivedMarkers() {
        return waived;
    }

    /** All waived commits have their markers below it. */
    void onFloor(Barrier floor) {
        firstAnchor = Math.min(firstAnchor, floor.number());
    }

    void onFloorPassed() {
        waived = false;
    }

    boolean isAnchor(Barrier barrier) {
        return barrier.number() >= firstAnchor && barrier.end(this) >= 0;
    }

    /** Where a failover truncates: at the first COMMIT marker that is not kept. */
    long end() {
        if (frozen != null) {
            return frozen.endOffset();
        }
        return markers.isEmpty() ? scannedOffset : markers.first();
    }

    /** As {@link #end}, if the pieces with these markers were kept. Requires that it is not frozen. */
    long endWithout(Set<Long> ignored) {
        return markers.stream()
                .filter(marker -> !ignored.contains(marker))
                .findFirst()
                .orElse(scannedOffset);
    }

    /** Below it, a read_committed consumer sees nothing that a failover would undo. */
    long stable() {
        if (frozen != null) {
            return frozen.stableOffset();
        }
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
        boolean same = scannedOffset <= 0 || truncations.equals(all);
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
        waiving = false;
    }

    long sourceStart() {
        return sourceStart;
    }

    private Cuts.Cut lastTruncation() {
        List<Cuts.Cut> all = truncations.all();
        return all.isEmpty() ? null : all.get(all.size() - 1);
    }

    PartitionCut cut() {
        if (frozen != null) {
            return frozen;
        }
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
                lastTruncation());
    }

    @Override
    public String toString() {
        return at.topic() + "-" + at.partition();
    }
}
