package io.kagami.log.segment;

import io.kagami.log.core.ProducerTable.Aborted;
import io.kagami.log.disk.Disk;
import io.kagami.log.index.OffsetIndex;
import io.kagami.log.index.TimeIndex;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a segment that may have bytes: walks its batch headers (with their checksums when the last stop was not clean), tells them to
 * a {@link Sink}, cuts what does not belong, and checks every index entry against the batches. An index that does not fit is built anew.
 */
public final class SegmentLoad {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentLoad.class);

    /** A shorter scan would spend more on sampling the page cache than direct reads save. */
    private static final int DIRECT_BYTES_MIN = 16 << 20;

    private final Disk disk;
    private final Path directory;
    private final SegmentSettings settings;
    private final Sink sink;
    private final long nowMs;

    /** Learns from every batch in order; returns the transaction a batch aborted, or null. */
    public interface Sink {
        Aborted onBatch(BatchScan batch) throws IOException;

        /** Whether a crash explains the invalid bytes at this offset. It is asked before they are truncated. */
        default boolean mayBeTornAt(long offset, Verified verified) throws IOException {
            return true;
        }

        /** The segment is about to lose its bytes from this position on, where the log has this offset. */
        default void beforeTruncation(long baseOffset, long position, long offset) throws IOException {}
    }

    /** The intact start of a segment. It ends before the last valid batch, which the bytes after it can still reveal as misplaced. */
    public record Verified(long baseOffset, long bytes, long endOffset) {
        public static final Verified NOTHING = new Verified(-1, 0, -1);
    }

    /**
     * What is to be done.
     *
     * @param checkCrc read every byte and check it
     * @param cut shorten the file behind the last good batch; otherwise bytes that cannot be right fail the load
     * @param growing whether the segment will be appended to
     * @param forcedTo everything below this offset was on disk: what cannot be right there is not cut but fails the load
     */
    public record Mode(boolean checkCrc, boolean cut, boolean growing, long forcedTo) {
        /** Nothing is known to have been forced. */
        public Mode(boolean checkCrc, boolean cut, boolean growing) {
            this(checkCrc, cut, growing, 0);
        }
    }

    /**
     * @param endOffset last offset of the last batch plus 1, or what the segment was told to begin at
     * @param faultyBytes bytes behind the last good batch
     * @param fault what is wrong with them, null when they are only torn or there are none
     */
    public record Loaded(Segment segment, long endOffset, long faultyBytes, String fault) {}

    public SegmentLoad(Disk disk, Path directory, SegmentSettings settings, Sink sink, long nowMs) {
        this.disk = disk;
        this.directory = directory;
        this.settings = settings;
        this.sink = sink;
        this.nowMs = nowMs;
    }

    /** @param nextOffset least offset the first batch may have */
    public Loaded load(long baseOffset, long nextOffset, Mode mode) throws IOException {
        return load(SegmentState.empty(baseOffset), nextOffset, mode);
    }

    /** Scans only the batches after a state that the segment {@linkplain FlushedSegments#beginsWith begins with}. The mode must be growing. */
    public Loaded resume(SegmentState from, Mode mode) throws IOException {
        new FlushedSegments(disk, directory, settings, nowMs).truncateIndexes(from);
        return load(from, from.endOffset(), mode);
    }

    private Loaded load(SegmentState from, long nextOffset, Mode mode) throws IOException {
        long baseOffset = from.baseOffset();
        ChecksumRecovery checksum = new ChecksumRecovery(disk, directory, baseOffset, from.checksum());
        Segment segment = Segment.open(disk, directory, baseOffset, settings, mode.growing(), nowMs);
        segment.restore(from);
        try (AbortedRecovery aborted = new AbortedRecovery(
                        disk, directory, segment, from.checksum().aborts().entries());
                SegmentReader direct = mode.checkCrc() && segment.log().size() - from.bytes() >= DIRECT_BYTES_MIN
                        ? SegmentReader.ifCold(disk, segment.log()).orElse(null)
                        : null) {
            IndexCheck check = new IndexCheck(segment, mode.growing(), from);
            BatchScan.Source file = direct == null ? segment.log()::read : direct::readOrFail;
            Loaded scanned = scan(segment, file, Math.max(baseOffset, nextOffset), mode, check, aborted, checksum);
            if (!check.fits()) {
                Segment stale = segment;
                segment = null; // The rebuild releases it, also if it fails.
                segment = rebuildIndexes(stale, stale.size(), mode);
            }
            aborted.applyTo(segment.aborted());
            checksum.applyTo(segment.integrity());
            return new Loaded(segment, scanned.endOffset(), scanned.faultyBytes(), scanned.fault());
        } catch (IOException | RuntimeException e) {
            if (segment != null) {
                segment.close();
            }
            throw e;
        } finally {
            if (segment != null) {
                segment.release();
            }
        }
    }

    private Loaded scan(
            Segment segment,
            BatchScan.Source file,
            long nextOffset,
            Mode mode,
            IndexCheck check,
            AbortedRecovery aborted,
            ChecksumRecovery checksum)
            throws IOException {
        long fileBytes = segment.log().size();
        int from = segment.size();
        BatchScan scan = new BatchScan(file, from, Math.min(fileBytes, Integer.MAX_VALUE), BatchScan.threadWindow());
        long end = nextOffset;
        int flushed = from;
        long gap = 0;
        AbortedCursor verified = checksum.coversAborts() ? new AbortedCursor(segment) : null;
        Verified intact = from == 0 ? Verified.NOTHING : new Verified(segment.baseOffset(), from, end);
        String fault = null;
        while (scan.next()) {
            fault = fault(segment, scan, end, mode);
            if (fault != null && scan.baseOffset() < end && scan.baseOffset() >= end - gap) {
                throw new Damage(segment.path() + " is damaged at or before the " + fault);
            }
            if (fault != null) {
                break;
            }
            intact = new Verified(segment.baseOffset(), scan.position(), end);
            gap = scan.baseOffset() - end;
            checksum.onBatch(scan);
            Aborted ended = sink.onBatch(scan);
            // An entry with a checksum is better evidence than batches whose CRCs were not read.
            Aborted indexed = verified == null || !checksum.covers(scan) ? null : verified.at(scan.lastOffset());
            ended = indexed == null ? ended : indexed;
            if (ended != null) {
                aborted.onAborted(ended);
            }
            check.onBatch(scan);
            end = scan.lastOffset() + 1;
            if (!mode.checkCrc() || end <= mode.forcedTo()) {
                flushed += scan.sizeInBytes();
            }
        }
        fault = fault == null ? scan.fault() : fault;
        int valid = Math.toIntExact(scan.position());
        if (valid < fileBytes
                && (!mode.cut() || end < mode.forcedTo() || (mode.checkCrc() && !sink.mayBeTornAt(end, intact)))) {
            throw new Damage(segment.path() + " is damaged at position " + valid + ", offset " + end + ": "
                    + (fault == null ? "torn batch" : fault));
        }
        checksum.compare(segment, mode.checkCrc() && end >= mode.forcedTo());
        if (valid < fileBytes) {
            sink.beforeTruncation(segment.baseOffset(), valid, end);
            segment.log().truncate(valid);
            segment.log().force(); // or another power cut could bring the bytes back, behind batches appended meanwhile
        }
        segment.loaded(valid, flushed);
        return new Loaded(segment, end, fileBytes - valid, fault);
    }

    private static String fault(Segment segment, BatchScan scan, long nextOffset, Mode mode) throws IOException {
        if (scan.baseOffset() < nextOffset) {
            return at(scan) + "it should start at or above offset " + nextOffset;
        }
        if (scan.lastOffset() - segment.baseOffset() > Integer.MAX_VALUE) {
            return at(scan) + "it lies more than 2^31-1 offsets above the segment's base offset";
        }
        if (mode.checkCrc() && !scan.crcValid()) {
            return at(scan) + "its checksum does not fit its bytes";
        }
        return null;
    }

    private static String at(BatchScan scan) {
        return "batch with base offset " + scan.baseOffset() + " at position " + scan.position() + ": ";
    }

    private Segment rebuildIndexes(Segment old, int valid, Mode mode) throws IOException {
        LOG.atInfo()
                .addKeyValue("segment", old.path())
                .addKeyValue("bytes", valid)
                .log("Indexes do not fit the segment or are missing; they are rebuilt from its batches");
        old.release();
        old.close();
        Segment.deleteIndexes(disk, directory, old.baseOffset());
        Segment segment = Segment.open(disk, directory, old.baseOffset(), settings, true, nowMs);
        try {
            BatchScan scan = new BatchScan(segment.log()::read, 0, valid, BatchScan.threadWindow());
            while (scan.next()) {
                segment.note(
                        scan.baseOffset(),
                        scan.lastOffset(),
                        scan.maxTimestamp(),
                        (int) scan.position(),
                        scan.sizeInBytes());
            }
            segment.loaded(valid, old.flushedBytes());
            if (!mode.growing()) {
                segment.seal();
            }
            return segment;
        } catch (IOException | RuntimeException e) {
            segment.release();
            segment.close();
            throw e;
        }
    }

    /** Follows both indexes while the batches go by: they must be what appending these batches would have written. */
    private static final class IndexCheck {
        private final Segment segment;
        private final OffsetIndex offsets;
        private final TimeIndex times;
        private final int interval;
        private final boolean growing;
        private int offsetEntry;
        private int timeEntry;
        private long lastEntryPosition;
        private long lastTimeEntryMs = -1;
        private boolean fits = true;

        IndexCheck(Segment segment, boolean growing, SegmentState from) {
            this.offsetEntry = from.offsetEntries();
            this.timeEntry = from.timeEntries();
            this.growing = growing;
            this.segment = segment;
            this.offsets = segment.offsets();
            this.times = segment.times();
            this.interval = segment.settings().indexIntervalBytes();
        }

        void onBatch(BatchScan scan) throws IOException {
            long position = scan.position();
            if (growing && fits()) {
                // A kill leaves batches that are not indexed yet, and a rebuild would read the whole segment again.
                segment.note(
                        scan.baseOffset(), scan.lastOffset(), scan.maxTimestamp(), (int) position, scan.sizeInBytes());
                offsetEntry = offsets.count();
                timeEntry = times.count();
                return;
            }
            boolean entry = offsetEntry < offsets.count() && offsets.position(offsetEntry) == position;
            segment.noteIndexed(
                    scan.baseOffset(),
                    scan.lastOffset(),
                    scan.maxTimestamp(),
                    (int) position,
                    scan.sizeInBytes(),
                    entry);
            while (timeEntry < times.count() && times.offset(timeEntry) <= scan.lastOffset()) {
                boolean right = times.offset(timeEntry) == scan.lastOffset()
                        && times.timestamp(timeEntry) == segment.latestMs();
                fits &= right && times.timestamp(timeEntry) > lastTimeEntryMs;
                lastTimeEntryMs = times.timestamp(timeEntry);
                timeEntry++;
            }
            if (entry) {
                fits &= offsets.offset(offsetEntry) == scan.lastOffset() && lastTimeEntryMs == segment.latestMs();
                lastEntryPosition = position;
                offsetEntry++;
            } else {
                fits &= position - lastEntryPosition <= interval;
            }
        }

        boolean fits() {
            return fits && offsetEntry == offsets.count() && timeEntry == times.count();
        }
    }
}
