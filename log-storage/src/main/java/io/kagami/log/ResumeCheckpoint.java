package io.kagami.log;

import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileCheck;
import io.kagami.log.disk.FileReason;
import io.kagami.log.segment.BatchScan;
import io.kagami.log.segment.FileNames;
import io.kagami.log.segment.Segment;
import io.kagami.log.segment.SegmentList;
import io.kagami.log.segment.SegmentState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a log's {@link ResumePoint}, so that a start reads only the later batches.
 *
 * <ol>
 *   <li>The writer {@linkplain #take takes} the point between two appends.
 *   <li>Another thread flushes the batches and their indexes, stores the states of the sealed segments, and then replaces the file.
 *   <li>Whatever changes the batches that the point describes, or the producer state that they gave, removes it durably first.
 * </ol>
 *
 * A log without the file only starts more slowly, so a failure to write it takes nothing offline.
 */
final class ResumeCheckpoint {
    private static final Logger LOG = LoggerFactory.getLogger(ResumeCheckpoint.class);
    private static final int BYTES_MAX = 1 << 30;

    /** With many producers the file is large, and is rewritten only for this many times its size in batches. */
    private static final int BYTES_PER_FILE_BYTE = 4;

    private final SegmentedLog log;
    private final Disk disk;
    private final Path directory;
    private volatile Optional<Position> stored;

    /** The point that was taken last, unless the log has changed below it. */
    private volatile Optional<Position> pending = Optional.empty();

    private volatile Described described = new Described(SegmentList.of(List.of()), 0);

    /** The first segments of a list that have stored states. They keep them, so a long log need not be walked again until it changes. */
    private record Described(SegmentList segments, int count) {}

    /** What the heap keeps of a point. */
    record Position(long baseOffset, int segmentBytes, long offset, long startOffset, int fileBytes) {
        static Position of(ResumePoint point, int fileBytes) {
            return new Position(
                    point.segment().baseOffset(),
                    point.segment().bytes(),
                    point.offset(),
                    point.startOffset(),
                    fileBytes);
        }
    }

    record Stored(ResumePoint point, Position position) {}

    /**
     * What a start would read if the node crashed now.
     *
     * @param sealed whether that includes a sealed segment
     */
    record Backlog(long bytes, boolean sealed) {
        static final Backlog NONE = new Backlog(0, false);

        boolean isEmpty() {
            return equals(NONE);
        }
    }

    ResumeCheckpoint(SegmentedLog log, Disk disk, Path directory, Optional<Position> stored) {
        this.log = log;
        this.disk = disk;
        this.directory = directory;
        this.stored = stored;
    }

    /** Empty if the file is missing or corrupt. */
    static Optional<Stored> read(Disk disk, Path directory) throws IOException {
        Path file = directory.resolve(FileNames.RESUME);
        if (!disk.exists(file)) {
            return Optional.empty();
        }
        byte[] bytes = disk.readAll(file, BYTES_MAX);
        return ResumePoint.decode(ByteBuffer.wrap(bytes))
                .map(point -> new Stored(point, Position.of(point, bytes.length)));
    }

    /** Durable on return. */
    static void delete(Disk disk, Path directory) throws IOException {
        if (disk.delete(directory.resolve(FileNames.RESUME))) {
            disk.forceDirectory(directory);
        }
    }

    /** Empty if a new point would save less than it costs, or cannot be taken now. Any thread. */
    Backlog backlog() {
        SegmentList segments = log.view().segments();
        Position point = stored.orElse(null);
        long bytes = 0;
        boolean sealed = false;
        int first = point == null ? 0 : Math.min(describedIn(segments), segments.floor(point.baseOffset()));
        for (int i = first; i < segments.count(); i++) {
            Segment segment = segments.get(i);
            boolean below = point != null && segment.baseOffset() < point.baseOffset();
            if (!below || !segment.hasStoredState()) {
                if (segment.integrity().digest().isEmpty()) {
                    return Backlog.NONE;
                }
                boolean at = point != null && segment.baseOffset() == point.baseOffset();
                bytes += segment.size() - (at ? point.segmentBytes() : 0);
                sealed |= i < segments.count() - 1;
            }
        }
        long cheapBytes =
                BatchScan.WINDOW_BYTES + (point == null ? 0L : (long) BYTES_PER_FILE_BYTE * point.fileBytes());
        return (sealed || bytes > cheapBytes) && isHealthy() ? new Backlog(bytes, sealed) : Backlog.NONE;
    }

    private int describedIn(SegmentList segments) {
        Described known = described;
        int count = known.segments.equals(segments) ? known.count : 0;
        while (count < segments.count() && segments.get(count).hasStoredState()) {
            count++;
        }
        described = new Described(segments, count);
        return count;
    }

    /** The flush of a damaged segment would take the log offline, and its repair removes the point anyway. */
    private boolean isHealthy() {
        return !log.offline() && !log.integrity().orElseThrow().needsRepair();
    }

    /** Takes a point if the log has a backlog, and returns the task that stores it. Writer only. */
    Optional<Runnable> take() {
        if (backlog().isEmpty()) {
            return Optional.empty();
        }
        SegmentedView view = log.view();
        SegmentState active = view.segments().last().state();
        ResumePoint point = new ResumePoint(
                active,
                view.startOffset(),
                view.epochs(),
                log.snapshots().recent().within(active.baseOffset(), active.endOffset(), log.producers()));
        ByteBuffer bytes = point.encode();
        Position position = Position.of(point, bytes.remaining());
        pending = Optional.of(position);
        return Optional.of(() -> store(view.segments(), position, bytes));
    }

    private void store(SegmentList segments, Position position, ByteBuffer bytes) {
        log.force();
        try {
            for (Segment sealed : segments.first(segments.count() - 1).all()) {
                sealed.storeState();
            }
            segments.last().forceIndexes();
            synchronized (log.recovery()) { // The directory must not be renamed meanwhile.
                replace(position, bytes);
            }
        } catch (IOException e) {
            LOG.warn("The resume checkpoint of {} cannot be stored now: {}", log.name(), FileReason.of(e));
        }
    }

    @SuppressWarnings("ReferenceEquality") // a point of other batches can have the same position
    private synchronized void replace(Position position, ByteBuffer bytes) throws IOException {
        if (pending.orElse(null) == position && isHealthy()) {
            Optional<Position> written = Optional.empty(); // After a failure, the file may have either point.
            try {
                Checkpoint.write(disk, directory.resolve(FileNames.RESUME), bytes);
                written = Optional.of(position);
            } finally {
                stored = written;
            }
        }
    }

    /** Before the log is truncated to an offset. Returns whether the point is gone. Writer only. */
    boolean beforeTruncation(long endOffset) throws IOException {
        pending = Optional.empty(); // The indexes of its segment can no longer be flushed.
        // A log that is truncated to its start loses the leader epoch that began there.
        return removeIf(point -> point.offset() > endOffset || point.startOffset() == endOffset);
    }

    /** Before compaction replaces the segments up to this one. The point can name a transaction whose marker goes. Writer only. */
    void beforeReplacing(long baseOffset) throws IOException {
        removeIf(point -> point.baseOffset() <= baseOffset);
    }

    /** Writer only. */
    void remove() throws IOException {
        removeIf(point -> true);
    }

    private synchronized boolean removeIf(Predicate<Position> outdated) throws IOException {
        pending = pending.filter(outdated.negate());
        boolean had = stored.isPresent();
        stored = stored.filter(outdated.negate());
        if (stored.isEmpty()) {
            delete(disk, directory);
        }
        return had && stored.isEmpty();
    }

    /** A file that is not what was written is removed, which makes a new one due. Any thread. */
    synchronized void scrub(FileCheck check) {
        Path file = directory.resolve(FileNames.RESUME);
        check.attempt(file, () -> {
            if (stored.isPresent()
                    && !read(disk, directory).map(Stored::position).equals(stored)) {
                remove();
                check.onRepaired(file);
            }
        });
    }
}
