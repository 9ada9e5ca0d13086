package io.kagami.log.segment;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.index.OffsetIndex;
import io.kagami.log.index.TimeIndex;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/** Decides whether the files of flushed segments are what their {@link SegmentState} says, without reading their batches. */
public final class FlushedSegments {
    private final Disk disk;
    private final Path directory;
    private final SegmentSettings settings;
    private final long nowMs;

    public FlushedSegments(Disk disk, Path directory, SegmentSettings settings, long nowMs) {
        this.disk = disk;
        this.directory = directory;
        this.settings = settings;
        this.nowMs = nowMs;
    }

    /**
     * Loads a sealed segment. With a stored state, its files stay closed until they are used. With only a checksum, its ends are read, or all its
     * headers if the indexes do not fit.
     *
     * @return empty if no checksum covers the batches and the transaction index, which then only the earlier batches can confirm
     */
    public Optional<Segment> loadSealed(long baseOffset) throws IOException {
        long bytes = size(baseOffset, FileNames.LOG);
        Optional<Segment> closed = Optional.empty();
        SegmentState state = SegmentState.read(disk, directory, baseOffset).orElse(null);
        if (state != null
                && state.bytes() == bytes
                && size(baseOffset, FileNames.INDEX) == offsetIndexBytes(state)
                && size(baseOffset, FileNames.TIME_INDEX) == timeIndexBytes(state)) {
            closed = Segment.closed(disk, directory, state, settings, nowMs);
        }
        return closed.isPresent() ? closed : loadByChecksum(baseOffset, bytes);
    }

    private Optional<Segment> loadByChecksum(long baseOffset, long bytes) throws IOException {
        SegmentChecksum checksum =
                SegmentChecksum.read(disk, directory, baseOffset).orElse(null);
        if (checksum == null
                || checksum.digest().bytes() != bytes
                || !checksum.aborts().areIn(disk, file(baseOffset, FileNames.TXN_INDEX))) {
            return Optional.empty();
        }
        TrustedLoad.Loaded probed = new TrustedLoad(disk, directory, settings, nowMs).load(baseOffset, 0, false);
        return Optional.of(
                probed != null
                        ? probed.segment()
                        : new SegmentLoad(disk, directory, settings, batch -> null, nowMs)
                                .load(baseOffset, 0, new SegmentLoad.Mode(false, false, false))
                                .segment());
    }

    /**
     * Whether a segment begins with the batches and index entries of a state. It reads the last entries, and the headers from there on.
     *
     * @param lastEpoch the leader epoch of the log at the state's end
     */
    public boolean beginsWith(SegmentState state, int lastEpoch) throws IOException {
        long base = state.baseOffset();
        if (size(base, FileNames.INDEX) < offsetIndexBytes(state)
                || size(base, FileNames.TIME_INDEX) < timeIndexBytes(state)
                || !state.checksum().aborts().areIn(disk, file(base, FileNames.TXN_INDEX))) {
            return false;
        }
        ByteBuffer time = lastEntry(base, FileNames.TIME_INDEX, state.timeEntries(), TimeIndex.ENTRY_BYTES);
        ByteBuffer offset = lastEntry(base, FileNames.INDEX, state.offsetEntries(), OffsetIndex.ENTRY_BYTES);
        int from = state.bytes() - state.bytesSinceEntry();
        return time.getLong(0) <= Math.max(0, state.latest().timestampMs())
                && offset.getInt(Integer.BYTES) == from
                && endsAt(state, from, lastEpoch);
    }

    private boolean endsAt(SegmentState state, int from, int lastEpoch) throws IOException {
        try (DiskFile log = disk.openReadOnly(file(state.baseOffset(), FileNames.LOG), false)) {
            BatchScan scan = new BatchScan(log::read, from, state.bytes(), BatchScan.threadWindow());
            long end = state.baseOffset();
            int epoch = -1;
            while (scan.next()) {
                end = scan.lastOffset() + 1;
                epoch = BatchHeader.leaderEpoch(scan.header(), scan.at());
            }
            return log.size() >= state.bytes()
                    && scan.position() == state.bytes()
                    && end == state.endOffset()
                    && (epoch == -1 || epoch == lastEpoch);
        }
    }

    /** Zeros if there is none. */
    private ByteBuffer lastEntry(long baseOffset, String suffix, int entries, int entryBytes) throws IOException {
        if (entries == 0) {
            return ByteBuffer.allocate(entryBytes);
        }
        try (DiskFile index = disk.openReadOnly(file(baseOffset, suffix), false)) {
            return index.readUpTo(entryBytes, (entries - 1L) * entryBytes);
        }
    }

    /** Removes the offset and time index entries that follow a state, because a crash may have torn them. */
    void truncateIndexes(SegmentState state) throws IOException {
        truncate(state.baseOffset(), FileNames.INDEX, offsetIndexBytes(state));
        truncate(state.baseOffset(), FileNames.TIME_INDEX, timeIndexBytes(state));
    }

    private void truncate(long baseOffset, String suffix, long bytes) throws IOException {
        if (size(baseOffset, suffix) > bytes) {
            try (DiskFile index = disk.open(file(baseOffset, suffix))) {
                index.truncate(bytes);
            }
        }
    }

    private static long offsetIndexBytes(SegmentState state) {
        return (long) state.offsetEntries() * OffsetIndex.ENTRY_BYTES;
    }

    private static long timeIndexBytes(SegmentState state) {
        return (long) state.timeEntries() * TimeIndex.ENTRY_BYTES;
    }

    private long size(long baseOffset, String suffix) throws IOException {
        Path file = file(baseOffset, suffix);
        return disk.exists(file) ? disk.size(file) : 0;
    }

    private Path file(long baseOffset, String suffix) {
        return FileNames.of(directory, baseOffset, suffix);
    }
}
