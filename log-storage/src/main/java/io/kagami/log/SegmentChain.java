package io.kagami.log;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ScarceFiles;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskAction;
import io.kagami.log.disk.FileReason;
import io.kagami.log.segment.FileNames;
import io.kagami.log.segment.Segment;
import io.kagami.log.segment.SegmentList;
import io.kagami.log.segment.SegmentLoad;
import io.kagami.log.segment.SegmentSettings;
import io.kagami.log.segment.SegmentTruncation;
import io.kagami.log.segment.SegmentTruncation.Truncated;
import io.kagami.log.segment.TrustedLoad;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The segments of one log in its directory, and every change of which ones there are. Writer only, but for {@link #forceIfChanged}. */
final class SegmentChain implements RecoveryPoint.DirectoryForce {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentChain.class);

    private static final long CROWDED_EVERY_MS = 3_600_000;

    private final Disk disk;
    private final Path directory;
    private final RemovedSegments removed;
    private final FirstSegmentMark mark;
    private SegmentSettings settings;
    private SegmentList segments;
    private Segment active;
    private long sealedBytes;
    private volatile boolean directoryChanged = true;
    private long crowdedSaidMs = Long.MIN_VALUE / 2;

    SegmentChain(Disk disk, Path directory, SegmentSettings settings, SegmentList segments, RemovedSegments removed) {
        this.disk = disk;
        this.directory = directory;
        this.removed = removed;
        this.mark = new FirstSegmentMark(disk, directory);
        this.settings = settings;
        use(segments);
    }

    Disk disk() {
        return disk;
    }

    Path directory() {
        return directory;
    }

    SegmentList list() {
        return segments;
    }

    /** The one that is appended to. */
    Segment active() {
        return active;
    }

    long sizeInBytes() {
        return sealedBytes + active.size();
    }

    SegmentSettings settings() {
        return settings;
    }

    /** Whether age ends the active segment; while segments are scarce, it may go on growing. */
    boolean isDue(long timestampMs, long nowMs, LogOptions options) {
        return active.size() > 0
                && active.ageMs(timestampMs, nowMs) > options.rollMs(active.baseOffset())
                && (ScarceFiles.endsByAge(disk.crowding(), segments.count(), sizeInBytes(), options.segmentBytes())
                        || growsOn(nowMs));
    }

    /** Whether the active segment must end before this batch, as {@link Segment#isFullFor}; while segments are scarce, it becomes larger. */
    boolean isFullFor(long pendingBytes, int pendingEntries, int bytes, long last, long nowMs, LogOptions options) {
        return active.isFullFor(pendingBytes, pendingEntries, bytes, last, options.segmentBytes())
                && (active.isFullFor(
                                pendingBytes,
                                pendingEntries,
                                bytes,
                                last,
                                ScarceFiles.bytesMax(disk.crowding(), sizeInBytes(), options.segmentBytes()))
                        || growsOn(nowMs));
    }

    /** False, and says so now and then. */
    private boolean growsOn(long nowMs) {
        if (nowMs - crowdedSaidMs >= CROWDED_EVERY_MS) {
            crowdedSaidMs = nowMs;
            LOG.atWarn()
                    .addKeyValue("log", directory)
                    .addKeyValue("segments", segments.count())
                    .log(
                            "A segment goes on growing beyond segment.ms or segment.bytes, because there are too many segments;"
                                    + " larger values need fewer, or raise the heap size");
        }
        return false;
    }

    /** Base offset of the segment that a cut at this offset falls into. */
    long baseOffsetAt(long offset) {
        return segments.get(segments.floor(offset)).baseOffset();
    }

    /** For segments made from now on. */
    void settings(SegmentSettings changed) {
        settings = changed;
    }

    private void use(SegmentList list) {
        segments = list;
        active = list.last();
        sealedBytes = list.sizeInBytes() - active.size();
    }

    void roll(long baseOffset, long nowMs) throws IOException {
        active.seal();
        rollUnsealed(baseOffset, nowMs);
    }

    /** Does not touch the files of the active segment, which may be damaged. */
    void rollUnsealed(long baseOffset, long nowMs) throws IOException {
        // a small index would end the segment early
        SegmentSettings ample =
                disk.crowding() < Disk.CROWDED ? settings : settings.withIndexBytes(LogOptions.DEFAULT.indexBytesMax());
        Segment next = Segment.create(disk, directory, baseOffset, ample, nowMs);
        directoryChanged = true;
        use(segments.plus(next));
        markFirstSegment();
    }

    /** The loss of a sole segment needs no mark, because the recovery point reveals it. */
    void markFirstSegment() throws IOException {
        if (segments.count() > 1) {
            mark.create(segments.get(0).baseOffset());
        }
    }

    /** For a log that has failed, before it is opened anew: the disk may have lost the mark together with the first segment. */
    void markFirstSegmentAgain() throws IOException {
        if (FirstSegmentMark.find(disk.list(directory)).isEmpty()) {
            markFirstSegment();
        }
    }

    /**
     * A segment begins where the one before ends, also when offsets are missing there: after a power cut a gap between two segments
     * then means lost bytes. Only an offset too far away for the index needs a gap, behind an empty segment.
     */
    void rollFor(ByteBuffer batches, int at, long endOffset, long nowMs) throws IOException {
        if (active.size() > 0) {
            roll(endOffset, nowMs);
        }
        if (BatchHeader.lastOffset(batches, at) - active.baseOffset() > Integer.MAX_VALUE) {
            roll(firstOffsetOf(batches, at, endOffset), nowMs);
        }
    }

    /** Where a segment that begins with this batch begins; a v0/v1 wrapper tells its last offset only. */
    static long firstOffsetOf(ByteBuffer batches, int at, long endOffset) {
        long base = BatchHeader.baseOffset(batches, at);
        return BatchHeader.magic(batches, at) >= 2 ? base : Math.max(endOffset, base - Integer.MAX_VALUE);
    }

    /**
     * Cuts at an offset, the last segment first: whatever a crash leaves is an older, shorter state of this log.
     *
     * @return the log end: behind the last batch that is wholly below the offset
     */
    long cutAt(long newEnd, long nowMs) throws IOException {
        int keep = segments.floor(newEnd);
        removeFrom(keep + 1);
        Segment old = segments.get(keep);
        Truncated truncated = new SegmentTruncation(disk, directory, settings, nowMs).truncate(old, newEnd);
        use(segments.first(keep).plus(truncated.segment()));
        old.close();
        directoryChanged = true;
        return truncated.endOffset();
    }

    private void removeFrom(int index) throws IOException {
        for (int i = segments.count() - 1; i >= index; i--) {
            segments.get(i).deleteFiles();
        }
        disk.forceDirectory(directory);
        List<Segment> gone = segments.without(index).all();
        segments = segments.first(index);
        for (Segment segment : gone) {
            segment.close();
        }
    }

    /** Removes all segments durably, runs the action, and begins anew at an offset. */
    void restartAt(long offset, long nowMs, DiskAction whileEmpty) throws IOException {
        mark.delete(segments.get(0).baseOffset());
        removeFrom(0);
        whileEmpty.run();
        use(SegmentList.of(List.of(Segment.create(disk, directory, offset, settings, nowMs))));
        // an empty log is not forced again, and this file's name is all that tells where it begins
        disk.forceDirectory(directory);
    }

    /**
     * Takes the segments that lie wholly below an offset out of the chain; never the active one. Their files are still there.
     *
     * @return what the caller removes with {@link #delete} once no new reader can find it
     */
    List<Segment> dropBelow(long startOffset) {
        int gone = 0;
        while (gone + 1 < segments.count() && segments.get(gone + 1).baseOffset() <= startOffset) {
            gone++;
        }
        List<Segment> dropped = segments.first(gone).all();
        use(segments.without(gone));
        return dropped;
    }

    /**
     * Gives the files of segments that left the chain other names, the oldest first, and has them removed later; readers that hold them go on.
     * Files that are missing are passed over (KAFKA-6324).
     */
    void delete(List<Segment> dropped, long nowMs, long delayMs) throws IOException {
        mark.move(dropped.get(0).baseOffset(), segments.get(0).baseOffset());
        for (Segment segment : dropped) {
            segment.detach();
            Segment.rename(disk, directory, segment.baseOffset(), "", FileNames.DELETED, false);
            directoryChanged = true;
            removed.add(segment, disk, directory, nowMs, delayMs);
        }
    }

    /** Removes the files of deleted segments that are due. */
    void removeDeleted(long nowMs) {
        removed.sweep(nowMs, directory);
    }

    /**
     * Puts one segment, whose files are complete and end in {@code .cleaned}, in the place of some neighbours. A crash at any point leaves either
     * the old ones or what {@link SwapRecovery} makes the new one of: names change on disk in the order they are changed here.
     *
     * @return false when the old ones are not all there any more
     */
    boolean replace(List<Segment> old, Segment cleaned, long nowMs, long delayMs) throws IOException {
        int from = segments.floor(old.get(0).baseOffset());
        int to = from + old.size();
        if (to >= segments.count() || !segments.all().subList(from, to).equals(old)) {
            return false; // the last one, which is appended to, is never replaced
        }
        Segment.rename(disk, directory, cleaned.baseOffset(), FileNames.CLEANED, FileNames.SWAP, true);
        for (Segment segment : old) {
            segment.detach();
            Segment.rename(disk, directory, segment.baseOffset(), "", FileNames.DELETED, false);
        }
        Segment.rename(disk, directory, cleaned.baseOffset(), FileNames.SWAP, "", true);
        cleaned.movedTo(directory);
        directoryChanged = true;
        List<Segment> all = new ArrayList<>(segments.first(from).all());
        all.add(cleaned);
        all.addAll(segments.without(to).all());
        use(SegmentList.of(all));
        old.forEach(segment -> removed.add(segment, disk, directory, nowMs, delayMs));
        return true;
    }

    /** Puts flushed segments, whose files have the suffix, before the first one. The commit runs when their names are durable. */
    void prepend(List<Segment> older, String suffix, DiskAction commit) throws IOException {
        for (Segment segment : older) {
            Segment.deleteFiles(disk, directory, segment.baseOffset());
            Segment.rename(disk, directory, segment.baseOffset(), suffix, "", true);
            segment.movedTo(directory);
        }
        mark.delete(segments.get(0).baseOffset());
        mark.create(older.get(0).baseOffset());
        disk.forceDirectory(directory);
        commit.run();
        List<Segment> all = new ArrayList<>(older);
        all.addAll(segments.all());
        use(SegmentList.of(all));
    }

    /**
     * Puts a sealed segment, whose flushed files have the suffix, in the place of the empty active one, and rolls.
     *
     * @return false if its indexes do not fit it; the active segment is then empty again
     */
    boolean adopt(String suffix, long endOffset, long nowMs) throws IOException {
        long base = active.baseOffset();
        SegmentList earlier = segments.first(segments.count() - 1);
        active.detach();
        active.close();
        Segment.deleteDerivedFiles(disk, directory, base, "");
        Segment.rename(disk, directory, base, suffix, "", true);
        directoryChanged = true;
        TrustedLoad.Loaded loaded = new TrustedLoad(disk, directory, settings, nowMs).load(base, base, false);
        if (loaded != null && loaded.endOffset() == endOffset) {
            use(earlier.plus(loaded.segment()));
            rollUnsealed(endOffset, nowMs);
            return true;
        }
        if (loaded != null) {
            loaded.segment().close();
        }
        use(earlier.plus(Segment.create(disk, directory, base, settings, nowMs)));
        return false;
    }

    /** Loads and flushes the files with these base offsets, and puts them in the place of adjacent detached segments. */
    List<Segment> reload(List<Segment> old, List<Long> baseOffsets, long nowMs, SegmentLoad.Sink sink)
            throws IOException {
        int from = segments.floor(old.get(0).baseOffset());
        SegmentSettings ample =
                settings.withIndexBytes(Math.max(settings.indexBytesMax(), LogOptions.DEFAULT.indexBytesMax()));
        SegmentLoad load = new SegmentLoad(disk, directory, ample, sink, nowMs);
        List<Segment> loaded = new ArrayList<>();
        try {
            for (long base : baseOffsets) {
                Segment segment = load.load(base, 0, new SegmentLoad.Mode(false, false, true))
                        .segment();
                loaded.add(segment);
                if (base != active.baseOffset()) {
                    segment.seal();
                }
                segment.force();
                checkpoint(segment);
            }
        } catch (IOException | RuntimeException e) {
            for (Segment segment : loaded) {
                segment.close();
            }
            throw e;
        }
        List<Segment> all = new ArrayList<>(segments.first(from).all());
        all.addAll(loaded);
        all.addAll(segments.without(from + old.size()).all());
        use(SegmentList.of(all));
        directoryChanged = true;
        old.forEach(segment -> removed.keepOpen(segment, nowMs));
        return loaded;
    }

    /** Stores the segment's checksum. The log works without that file, so a failure only waits for the next checkpoint. Any thread. */
    void checkpoint(Segment segment) {
        try {
            segment.integrity().checkpoint(disk);
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("segment", segment.path())
                    .addKeyValue("reason", FileReason.of(e))
                    .log("The checksum of a segment cannot be stored now");
        }
    }

    void onDirectoryFlushed() {
        directoryChanged = false;
    }

    /** Makes created and removed names durable. Any thread. */
    @Override
    public void forceIfChanged() throws IOException {
        if (directoryChanged) {
            directoryChanged = false;
            disk.forceDirectory(directory);
        }
    }

    /** Gives up the files; false when one could not be closed. */
    boolean release() {
        boolean clean = true;
        for (Segment segment : segments.all()) {
            try {
                segment.close();
            } catch (IOException e) {
                LOG.atError().addKeyValue("segment", segment.path()).setCause(e).log("Segment could not be closed");
                clean = false;
            }
        }
        return clean;
    }
}
