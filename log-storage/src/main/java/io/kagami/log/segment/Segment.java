package io.kagami.log.segment;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ProducerTable.Aborted;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskAction;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.disk.FileReason;
import io.kagami.log.disk.WriteBuffer;
import io.kagami.log.index.OffsetIndex;
import io.kagami.log.index.TimeIndex;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One segment file and its indexes, append-only. One writer; readers first take a lease ({@link #retain()}), which keeps the file
 * open and the indexes mapped, also after the segment left the log. Methods that write take their own lease.
 * All errors are {@link IOException}s that name the file.
 */
public final class Segment {
    private static final Logger LOG = LoggerFactory.getLogger(Segment.class);
    public static final List<String> DERIVED =
            List.of(FileNames.CHECKSUM, FileNames.INDEX, FileNames.TIME_INDEX, FileNames.TXN_INDEX);

    private final Disk disk;
    private volatile Path directory;
    private final long baseOffset;
    private final SegmentFiles files;
    private final OffsetIndex offsets;
    private final TimeIndex times;
    private final AbortedTxnIndex aborted;
    private final SegmentSettings settings;
    private final long createdMs;
    private final SegmentIntegrity integrity = new SegmentIntegrity(this);
    private volatile int size;
    private volatile TimeMark latest = TimeMark.NONE;
    private long latestMs = -1;
    private long latestBase = -1;
    private long latestLast = -1;
    private long firstTimestampMs = -1;
    private int bytesSinceEntry;
    private long endOffset;
    private volatile boolean stateStored;

    private Segment(
            Disk disk,
            Path directory,
            long baseOffset,
            SegmentSettings settings,
            long createdMs,
            DiskFile log,
            OffsetIndex offsets,
            TimeIndex times,
            AbortedTxnIndex aborted) {
        this.disk = disk;
        this.directory = directory;
        this.baseOffset = baseOffset;
        this.settings = settings;
        this.createdMs = createdMs;
        this.endOffset = baseOffset;
        Path path = log == null ? path() : log.path();
        this.files = new SegmentFiles(disk, disk.cache(directory.getParent()), path, log, offsets, times, aborted);
        this.offsets = offsets;
        this.times = times;
        this.aborted = aborted;
    }

    /**
     * Opens the files and takes a lease for the caller. A segment that has bytes is not usable before {@link SegmentLoad} has
     * been over it.
     */
    static Segment open(
            Disk disk, Path directory, long baseOffset, SegmentSettings settings, boolean growing, long nowMs)
            throws IOException {
        return open(disk, directory, baseOffset, "", settings, growing, nowMs);
    }

    private static Segment open(
            Disk disk,
            Path directory,
            long baseOffset,
            String suffix,
            SegmentSettings settings,
            boolean growing,
            long nowMs)
            throws IOException {
        DiskFile log = null;
        OffsetIndex offsets = null;
        TimeIndex times = null;
        try {
            Path file = FileNames.of(directory, baseOffset, FileNames.LOG + suffix);
            long madeMs = disk.exists(file) ? Math.min(nowMs, disk.modifiedMs(file)) : nowMs;
            log = disk.open(file);
            int max = settings.indexBytesMax();
            offsets = OffsetIndex.open(
                    disk, FileNames.of(directory, baseOffset, FileNames.INDEX + suffix), baseOffset, max, growing);
            times = TimeIndex.open(
                    disk, FileNames.of(directory, baseOffset, FileNames.TIME_INDEX + suffix), baseOffset, max, growing);
            AbortedTxnIndex aborted =
                    AbortedTxnIndex.open(disk, FileNames.of(directory, baseOffset, FileNames.TXN_INDEX + suffix));
            Segment segment = new Segment(disk, directory, baseOffset, settings, madeMs, log, offsets, times, aborted);
            segment.files.register();
            return segment;
        } catch (IOException | RuntimeException e) {
            SegmentFiles.closeAll(e, times, offsets, log);
            throw e;
        }
    }

    /** A sealed one whose files are opened by its first lease. Empty if its transaction index is not that of the state. */
    static Optional<Segment> closed(Disk disk, Path directory, SegmentState state, SegmentSettings settings, long nowMs)
            throws IOException {
        long base = state.baseOffset();
        AbortedTxnIndex aborted = AbortedTxnIndex.open(disk, FileNames.of(directory, base, FileNames.TXN_INDEX));
        try (aborted) {
            if (!aborted.isWhole() || !state.checksum().aborts().equals(SegmentChecksum.Aborts.of(aborted.blocks()))) {
                return Optional.empty();
            }
        }
        Segment segment = new Segment(
                disk,
                directory,
                base,
                settings,
                Math.min(nowMs, disk.modifiedMs(FileNames.of(directory, base, FileNames.LOG))),
                null,
                OffsetIndex.closed(disk, FileNames.of(directory, base, FileNames.INDEX), base, state.offsetEntries()),
                TimeIndex.closed(disk, FileNames.of(directory, base, FileNames.TIME_INDEX), base, state.timeEntries()),
                aborted);
        segment.files.register();
        segment.restore(state);
        segment.integrity.onLoaded(state.checksum().digest(), Optional.of(state.checksum()));
        segment.stateStored = true;
        return Optional.of(segment);
    }

    /** A new empty one; leftovers of the same name are removed first. */
    public static Segment create(Disk disk, Path directory, long baseOffset, SegmentSettings settings, long nowMs)
            throws IOException {
        return create(disk, directory, baseOffset, "", settings, nowMs);
    }

    /** The same with something behind the names of its files; see {@link #rename}. */
    public static Segment create(
            Disk disk, Path directory, long baseOffset, String suffix, SegmentSettings settings, long nowMs)
            throws IOException {
        deleteFiles(disk, directory, baseOffset, suffix);
        Segment segment = open(disk, directory, baseOffset, suffix, settings, true, nowMs);
        segment.release();
        return segment;
    }

    /** The first segment of a directory that was just created. */
    public static Segment createFirst(Disk disk, Path directory, SegmentSettings settings, long nowMs)
            throws IOException {
        Segment segment = open(disk, directory, 0, settings, true, nowMs);
        segment.release();
        return segment;
    }

    /** Removes the files of a segment; the log first, so that what a crash leaves behind is an orphaned index at most. */
    public static void deleteFiles(Disk disk, Path directory, long baseOffset) throws IOException {
        deleteFiles(disk, directory, baseOffset, "");
    }

    /** The same with something behind the names of its files. */
    public static void deleteFiles(Disk disk, Path directory, long baseOffset, String suffix) throws IOException {
        disk.delete(FileNames.of(directory, baseOffset, FileNames.LOG + suffix));
        deleteDerivedFiles(disk, directory, baseOffset, suffix);
    }

    public static void deleteDerivedFiles(Disk disk, Path directory, long baseOffset, String suffix)
            throws IOException {
        for (String index : DERIVED) {
            disk.delete(FileNames.of(directory, baseOffset, index + suffix));
        }
    }

    /**
     * Gives the files of a segment other names; those that are not there are passed over, so it can be repeated. Leases stay valid.
     * The segment must be {@link #detach detached} before, or told {@link #movedTo} before its next use.
     *
     * @param logLast whether the log file is renamed after its indexes: its name then says that all are there
     */
    public static void rename(
            Disk disk, Path directory, long baseOffset, String fromSuffix, String toSuffix, boolean logLast)
            throws IOException {
        if (!logLast) {
            renameFile(disk, directory, baseOffset, FileNames.LOG, fromSuffix, toSuffix);
        }
        for (String index : DERIVED) {
            renameFile(disk, directory, baseOffset, index, fromSuffix, toSuffix);
        }
        if (logLast) {
            renameFile(disk, directory, baseOffset, FileNames.LOG, fromSuffix, toSuffix);
        }
    }

    private static void renameFile(Disk disk, Path directory, long baseOffset, String kind, String from, String to)
            throws IOException {
        Path old = FileNames.of(directory, baseOffset, kind + from);
        if (disk.exists(old)) {
            disk.rename(old, FileNames.of(directory, baseOffset, kind + to));
        }
    }

    static void deleteIndexes(Disk disk, Path directory, long baseOffset) throws IOException {
        disk.delete(FileNames.of(directory, baseOffset, FileNames.INDEX));
        disk.delete(FileNames.of(directory, baseOffset, FileNames.TIME_INDEX));
    }

    public static void deleteAllIndexes(Disk disk, Path directory, long baseOffset) throws IOException {
        deleteIndexes(disk, directory, baseOffset);
        disk.delete(FileNames.of(directory, baseOffset, FileNames.TXN_INDEX));
    }

    public SegmentIntegrity integrity() {
        return integrity;
    }

    public SegmentPages pages() {
        return files;
    }

    void ifAttached(DiskAction action) throws IOException {
        files.ifAttached(action);
    }

    public long baseOffset() {
        return baseOffset;
    }

    /** Bytes of whole batches written. */
    public int size() {
        return size;
    }

    /** Valid while the caller holds a lease. */
    public FileChannel channel() {
        return log().channel();
    }

    /** A positional read under a lease of its own. */
    public int read(ByteBuffer target, long position) throws IOException {
        try {
            return files.read(target, position);
        } catch (IOException e) {
            integrity.onFailure(e);
            throw e;
        }
    }

    public Path path() {
        return FileNames.of(directory, baseOffset, FileNames.LOG);
    }

    long modifiedMs() throws IOException {
        return disk.modifiedMs(path());
    }

    /** The files are in this directory now, without a suffix. Writer only. */
    public void movedTo(Path home) {
        directory = home;
        files.movedTo(path());
        offsets.movedTo(FileNames.of(home, baseOffset, FileNames.INDEX));
        times.movedTo(FileNames.of(home, baseOffset, FileNames.TIME_INDEX));
        aborted.movedTo(FileNames.of(home, baseOffset, FileNames.TXN_INDEX));
    }

    /** Largest timestamp as of the last {@link #publish}. */
    public TimeMark latest() {
        return latest;
    }

    /** Timestamp of the first batch in ms; -1 when there is none. */
    public long firstTimestampMs() {
        return firstTimestampMs;
    }

    /** When the segment was made in ms, or last written to before the log was opened. */
    public long createdMs() {
        return createdMs;
    }

    /** Entries of the larger index. */
    public int indexEntries() {
        return Math.max(offsets.count(), times.count());
    }

    public AbortedTxnIndex aborted() {
        return aborted;
    }

    OffsetIndex offsets() {
        return offsets;
    }

    TimeIndex times() {
        return times;
    }

    public SegmentSettings settings() {
        return settings;
    }

    DiskFile log() {
        return files.log();
    }

    /**
     * Whether the segment must end before this batch.
     *
     * @param pendingBytes bytes accepted after {@link #size()} that are not written yet
     * @param pendingEntries index entries those will need
     */
    public boolean isFullFor(long pendingBytes, int pendingEntries, int batchBytes, long lastOffset, int segmentBytes) {
        long used = size + pendingBytes;
        if (lastOffset - baseOffset > Integer.MAX_VALUE) {
            return true;
        }
        return used > 0
                && (used + batchBytes > segmentBytes
                        || offsets.free() <= pendingEntries
                        // the last slot is for the entry that closes the segment
                        || times.free() - 1 <= pendingEntries);
    }

    /** How long the segment has been filling, in ms: by the timestamp of its first batch, or by the clock if that has none. */
    public long ageMs(long timestampMs, long nowMs) {
        return firstTimestampMs >= 0 ? timestampMs - firstTimestampMs : nowMs - createdMs;
    }

    public int bytesSinceEntry() {
        return bytesSinceEntry;
    }

    public int indexIntervalBytes() {
        return settings.indexIntervalBytes();
    }

    /** Writes whole batches behind the others. They count once {@link #learn} and {@link #publish} have been called for them. */
    public void write(ByteBuffer batches) throws IOException {
        write(batches, true);
    }

    /** @param cached if false, see {@link DiskFile#writeUncached} */
    public Optional<WriteBuffer> write(ByteBuffer batches, boolean cached) throws IOException {
        try {
            return files.write(batches, size, cached);
        } catch (IOException e) {
            throw new IOException(
                    "cannot write " + batches.remaining() + " bytes at " + size + " of " + path() + ": "
                            + FileReason.of(e),
                    e);
        }
    }

    /** Indexes one written batch; batches come in order of position. */
    public void learn(ByteBuffer buf, int at, int position) throws IOException {
        int bytes = BatchHeader.sizeInBytes(buf, at);
        integrity.add(buf, at, position);
        note(
                BatchHeader.baseOffset(buf, at),
                BatchHeader.lastOffset(buf, at),
                BatchHeader.maxTimestamp(buf, at),
                position,
                bytes);
    }

    void note(long batchBase, long batchLast, long maxTimestamp, int position, int bytes) throws IOException {
        noteTime(batchBase, batchLast, maxTimestamp, position);
        if (bytesSinceEntry > settings.indexIntervalBytes()) {
            files.withLease(() -> {
                offsets.append(batchLast, position);
                times.appendIfLater(latestMs, latestLast);
            });
            bytesSinceEntry = 0;
        }
        bytesSinceEntry = (int) Math.min(Integer.MAX_VALUE, (long) bytesSinceEntry + bytes);
    }

    /** What {@link #note} does for a batch whose index entry is there already. */
    void noteIndexed(long batchBase, long batchLast, long maxTimestamp, int position, int bytes, boolean hasEntry) {
        noteTime(batchBase, batchLast, maxTimestamp, position);
        if (hasEntry) {
            bytesSinceEntry = 0;
        }
        bytesSinceEntry = (int) Math.min(Integer.MAX_VALUE, (long) bytesSinceEntry + bytes);
    }

    /** Takes over what a walk over all its batches would have found; see {@link TrustedLoad}. */
    void restore(long firstMs, TimeMark latestMark, int tailBytes, int bytes, long end) {
        endOffset = end;
        firstTimestampMs = firstMs;
        latestMs = latestMark.timestampMs();
        latestBase = latestMark.baseOffset();
        latestLast = latestMark.lastOffset();
        bytesSinceEntry = tailBytes;
        loaded(bytes, bytes);
    }

    void restore(SegmentState state) {
        restore(state.firstTimestampMs(), state.latest(), state.bytesSinceEntry(), state.bytes(), state.endOffset());
    }

    /** After the last batch, or the base offset. Writer only, unless the segment is sealed. */
    public long endOffset() {
        return endOffset;
    }

    /** Needs a digest. Between two appends on the writer, or on any thread if the segment is sealed. */
    public SegmentState state() {
        return new SegmentState(
                new SegmentChecksum(integrity.digest().orElseThrow(), integrity.aborts()),
                baseOffset,
                endOffset,
                firstTimestampMs,
                latest,
                bytesSinceEntry,
                offsets.count(),
                times.count());
    }

    /** Lets a start load this sealed and flushed segment without opening it. Any thread. */
    public void storeState() throws IOException {
        if (!stateStored) {
            forceIndexes();
            files.force(FileNames.of(directory, baseOffset, FileNames.CHECKSUM), Optional.of(state().encode()));
            stateStored = true;
        }
    }

    public boolean hasStoredState() {
        return stateStored;
    }

    /** Flushes the offset and time indexes, which {@link #force} leaves to the kernel. Any thread. */
    public void forceIndexes() throws IOException {
        if (offsets.count() > 0) {
            files.force(FileNames.of(directory, baseOffset, FileNames.INDEX), Optional.empty());
        }
        if (times.count() > 0) {
            files.force(FileNames.of(directory, baseOffset, FileNames.TIME_INDEX), Optional.empty());
        }
    }

    /** Publishes the batches found in the file, of which {@code flushedBytes} are known to be on disk. */
    void loaded(int bytes, int flushedBytes) {
        files.loaded(bytes, flushedBytes);
        publish(bytes);
    }

    int flushedBytes() {
        return files.flushedBytes();
    }

    public void appendAborted(Aborted entry) throws IOException {
        files.withLease(() -> aborted.append(List.of(entry)));
    }

    /** Appends the entries of the original's transaction index that this copy lacks. */
    public void copyAbortedFrom(Segment original) throws IOException {
        AbortedBlocks blocks = original.aborted.blocks();
        while (aborted.count() < blocks.entries()) {
            int copied = aborted.count();
            List<Aborted> block =
                    original.readAborted(blocks.get(copied / AbortedBlocks.BLOCK_ENTRIES), 0, Long.MAX_VALUE);
            files.withLease(() -> aborted.append(block.subList(copied % AbortedBlocks.BLOCK_ENTRIES, block.size())));
        }
    }

    /** {@link AbortedTxnIndex#read} under a lease of its own. */
    List<Aborted> readAborted(AbortedBlocks.Block block, long fromOffset, long toOffset) throws IOException {
        try {
            files.requireLease();
            try {
                return aborted.read(block, fromOffset, toOffset);
            } finally {
                release();
            }
        } catch (IOException e) {
            integrity.onFailure(e);
            throw e;
        }
    }

    private void noteTime(long batchBase, long batchLast, long maxTimestamp, int position) {
        endOffset = batchLast + 1;
        if (position == 0) {
            firstTimestampMs = maxTimestamp;
        }
        if (maxTimestamp > latestMs) {
            latestMs = maxTimestamp;
            latestBase = batchBase;
            latestLast = batchLast;
        }
    }

    long latestMs() {
        return latestMs;
    }

    /** Lets readers see the segment up to this size. */
    public void publish(int newSize) {
        if (latestMs != latest.timestampMs()) {
            latest = new TimeMark(latestMs, latestBase, latestLast);
        }
        integrity.publish();
        size = newSize;
    }

    /** Ends the segment, or closes it with the log: the time index gets its last entry, unused index space is given back. */
    public void seal() throws IOException {
        files.withLease(() -> {
            if (latestMs >= 0 && times.free() > 0) {
                times.appendIfLater(latestMs, latestLast);
            }
            offsets.trim();
            times.trim();
        });
    }

    /** Does nothing if the segment is gone. Any thread. */
    public void force() throws IOException {
        files.force();
    }

    /** Whether it has so many unflushed bytes that it should be flushed, now that it is idle or was evicted. Any thread. */
    public boolean needsFlush() {
        return files.needsFlush();
    }

    /** Truncates the file durably, but not the indexes. Readers of this object find less from now on, and a new one must take its place. */
    void cutTo(int bytes) throws IOException {
        files.withLease(() -> {
            if (files.wasEvictedUnflushed()) {
                files.force();
            }
            files.detached(true);
            SegmentChecksum.delete(disk, directory, baseOffset);
            aborted.supersede();
            size = bytes;
            if (disk.exists(path()) && disk.isShared(path())) {
                unshare(bytes);
            } else {
                log().truncate(bytes);
                log().force();
            }
        });
    }

    /** Another log has the same file, and must keep all of it. So this one's name goes to a copy of the first bytes. */
    private void unshare(int bytes) throws IOException {
        Path copy = FileNames.of(directory, baseOffset, FileNames.LOG + Checkpoint.TEMPORARY);
        disk.delete(copy);
        try (DiskFile out = disk.open(copy)) {
            log().copyTo(out, bytes);
            out.force();
        }
        disk.rename(copy, path());
        disk.forceDirectory(directory);
    }

    /**
     * After {@link #cutTo}, opens the same files with the first index entries and the aborts below an offset. The caller holds a lease on this
     * segment, gets one on the new one, and must {@link #restore} it.
     */
    Segment reopenWith(int offsetEntries, int timeEntries, long endOffset, SegmentSettings newSettings, long nowMs)
            throws IOException {
        DiskFile log = null;
        OffsetIndex keptOffsets = null;
        TimeIndex keptTimes = null;
        try {
            long madeMs = Math.min(nowMs, modifiedMs());
            log = disk.open(path());
            keptOffsets = offsets.truncated(offsetEntries, newSettings.indexBytesMax());
            keptTimes = times.truncated(timeEntries, newSettings.indexBytesMax());
            AbortedTxnIndex keptAborts = aborted.truncated(endOffset);
            Segment segment = new Segment(
                    disk, directory, baseOffset, newSettings, madeMs, log, keptOffsets, keptTimes, keptAborts);
            segment.files.register();
            return segment;
        } catch (IOException | RuntimeException e) {
            SegmentFiles.closeAll(e, keptTimes, keptOffsets, log);
            throw e;
        }
    }

    /** Takes the files off the directory; leases keep them readable. */
    public void deleteFiles() throws IOException {
        files.detached(true);
        deleteFiles(disk, directory, baseOffset);
    }

    /**
     * Finds the first batch whose last offset is not below the offset. The writer needs no lease for this.
     *
     * @param limit end of the bytes that the reader may see
     * @return a scan that stands on the batch, or null when there is none
     */
    public BatchScan find(long offset, int limit, ByteBuffer window) throws IOException {
        return find(offset, limit, window, ScanStart.SEGMENT);
    }

    /** The same for an offset that does not lie before the start. */
    public BatchScan find(long offset, int limit, ByteBuffer window, ScanStart start) throws IOException {
        BatchScan scan;
        files.requireLease();
        try {
            scan = scanFrom(offsets.entryAtOrBelow(offset, start.entry()), start.position(), limit, window);
        } finally {
            release();
        }
        while (scan.next()) {
            if (scan.lastOffset() >= offset) {
                return scan;
            }
        }
        checkWhole(scan, limit);
        return null;
    }

    /** Stands before an indexed batch that lies wholly below the offset, or at the start. Needs a lease. */
    BatchScan scanBelow(long offset, int limit, ByteBuffer window) throws IOException {
        return scanBelow(offset, limit, window, ScanStart.SEGMENT);
    }

    BatchScan scanBelow(long offset, int limit, ByteBuffer window, ScanStart start) throws IOException {
        return scanFrom(offsets.entryAtOrBelow(offset - 1, start.entry()), start.position(), limit, window);
    }

    /** The position at which a search for the offset begins, from the index alone. Needs a lease. */
    public int below(long offset) {
        int entry = offsets.entryAtOrBelow(offset - 1);
        return entry < 0 ? 0 : offsets.position(entry);
    }

    /** A position by which the batches that start below the offset have ended, from the index alone. Needs a lease. */
    public int above(long offset) {
        int entry = offsets.entryAtOrBelow(offset) + 2;
        return entry < offsets.count() ? offsets.position(entry) : size;
    }

    /** Behind the last batch that lies wholly below the offset; the base offset when there is none. */
    public long endBelow(long offset, int limit, ByteBuffer window) throws IOException {
        BatchScan scan = scanBelow(offset, limit, window);
        long end = baseOffset;
        while (scan.next()) {
            if (scan.lastOffset() >= offset) {
                return end;
            }
            end = scan.lastOffset() + 1;
        }
        checkWhole(scan, limit);
        return end;
    }

    /**
     * Stands before the batch of an index entry. A start does not check the flushed entries: one that
     * does not describe a batch is passed over here.
     *
     * @param fallback position of a batch, to begin at when there is no such entry or a later one when it is not right
     */
    private BatchScan scanFrom(int entry, int fallback, int limit, ByteBuffer window) throws IOException {
        int from = entry < 0 ? fallback : offsets.position(entry);
        if (from > fallback && from < limit) {
            BatchScan scan = new BatchScan(files::read, from, limit, window);
            if (scan.next() && scan.lastOffset() == offsets.offset(entry)) {
                scan.again();
                return scan;
            }
            if (limit <= size) { // else it was cut meanwhile
                integrity.suspect(true);
            }
        }
        return new BatchScan(files::read, fallback, limit, window);
    }

    /** Finds the first batch at or above {@code fromOffset} whose largest timestamp is not below {@code timestampMs}; null if none. */
    public BatchScan findTime(long timestampMs, long fromOffset, int limit, ByteBuffer window) throws IOException {
        int entry = times.entryAtOrBelow(timestampMs);
        long indexed = entry < 0 ? baseOffset : times.offset(entry);
        BatchScan scan = find(Math.max(fromOffset, indexed), limit, window);
        if (entry >= 0 && indexed > fromOffset && !isAt(scan, entry)) {
            scan = find(fromOffset, limit, window);
        }
        if (scan == null || scan.maxTimestamp() >= timestampMs) {
            return scan;
        }
        while (scan.next()) {
            if (scan.maxTimestamp() >= timestampMs) {
                return scan;
            }
        }
        checkWhole(scan, limit);
        return null;
    }

    boolean isAt(BatchScan scan, int timeEntry) {
        return scan != null
                && scan.lastOffset() == times.offset(timeEntry)
                && scan.maxTimestamp() == times.timestamp(timeEntry);
    }

    /**
     * End position of the whole batches from {@code from} on that start below {@code upperOffset} and fit in {@code bytesMax};
     * {@code from} itself when not even the first does.
     */
    public int endOfRange(int from, long upperOffset, int bytesMax, int limit, ByteBuffer window, ScanStart start)
            throws IOException {
        long furthest = Math.min((long) from + bytesMax, limit);
        int known = offsets.entryAtOrBelowPosition(furthest, start.entry());
        if (upperOffset != Long.MAX_VALUE) {
            known = Math.min(known, offsets.entryAtOrBelow(upperOffset, start.entry()));
        }
        BatchScan scan = scanFrom(known, from, limit, window);
        while (scan.next()) {
            if (scan.baseOffset() >= upperOffset || scan.position() + scan.sizeInBytes() > furthest) {
                return (int) scan.position();
            }
        }
        checkWhole(scan, limit);
        return (int) scan.position();
    }

    /** The offset after the whole batches between two positions. Needs a lease. */
    public long endOffsetOf(int from, int to, ByteBuffer window, ScanStart start) throws IOException {
        BatchScan scan = scanFrom(offsets.entryAtOrBelowPosition(to - 1L, start.entry()), from, to, window);
        long end = baseOffset;
        while (scan.next()) {
            end = Math.max(end, scan.lastOffset() + 1);
        }
        if (to > size) {
            throw new SegmentGone(path());
        }
        checkWhole(scan, to);
        if (scan.position() < to) {
            throw new Damage(path() + ": the batch at position " + scan.position() + " is incomplete");
        }
        return end;
    }

    private void checkWhole(BatchScan scan, int limit) throws IOException {
        // a segment that was cut meanwhile ends early; that is no fault
        if (scan.fault() != null && limit <= size) {
            throw new Damage(path() + ": " + scan.fault());
        }
    }

    /** Takes a lease, and reopens the files if they were evicted; false when the segment is gone. */
    public boolean retain() throws IOException {
        return files.retain();
    }

    /** As {@link #retain}, but throws {@link SegmentGone}. */
    public void requireLease() throws IOException {
        files.requireLease();
    }

    /** Always succeeds for a caller that holds a lease already. */
    public boolean retainIfOpen() {
        return files.retainIfOpen();
    }

    public void release() throws IOException {
        files.release();
    }

    /** False if the files are closed, and leases on other segments have used up the descriptors. */
    public boolean hasDescriptor() {
        return files.hasDescriptor();
    }

    /** Must precede a rename of the files. They are opened a last time, and serve older views until their descriptors are needed. */
    public void detach() {
        try {
            if (hasDescriptor() && retain()) {
                release();
            }
        } catch (IOException e) {
            // A segment whose files are missing must still be deletable (KAFKA-6324).
            LOG.atWarn()
                    .addKeyValue("segment", path())
                    .setCause(e)
                    .log("A segment that is leaving its log cannot be opened");
        }
        files.detached(true);
    }

    /** Undoes {@link #detach}, once the files have their names again. */
    public void reattach() {
        files.detached(false);
    }

    /** The owner gives up the segment. The files are closed with the last lease. */
    public void close() throws IOException {
        files.discard();
    }
}
