package io.kagami.log;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.EpochHistory;
import io.kagami.log.core.ProducerTable;
import io.kagami.log.core.ProducerTable.Aborted;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.segment.BatchScan;
import io.kagami.log.segment.Damage;
import io.kagami.log.segment.FileNames;
import io.kagami.log.segment.FlushedSegments;
import io.kagami.log.segment.Segment;
import io.kagami.log.segment.SegmentList;
import io.kagami.log.segment.SegmentLoad;
import io.kagami.log.segment.SegmentLoad.Loaded;
import io.kagami.log.segment.SegmentLoad.Mode;
import io.kagami.log.segment.SegmentSettings;
import io.kagami.log.segment.TrustedLoad;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the segments of one directory, in the first of three ways that fits its files:
 *
 * <ol>
 *   <li>From its {@link ResumePoint}, it reads only the later batches.
 *   <li>After a clean stop, it reads the ends of the segments, the epoch checkpoint, the newest producer snapshot and the batches behind it.
 *   <li>It reads the headers of the whole log, which give epochs and indexes.
 * </ol>
 *
 * After an unclean stop, what it reads of the last segment, and of those that reach above the recovery point, is checked byte by byte and cut
 * behind the last good batch, as Apache Kafka does. Producers come from the newest snapshot below what is doubtful and the batches behind it, or
 * from all batches when there is none. What is damaged below the recovery point, or is {@link UnflushedDamage no torn write}, is {@link Damage}:
 * nothing is cut then, and the log opens only after a {@link LogRescue}.
 */
final class LogLoader implements SegmentLoad.Sink {
    private static final Logger LOG = LoggerFactory.getLogger(LogLoader.class);
    private static final List<String> LEFTOVERS =
            List.of(Checkpoint.TEMPORARY, FileNames.DELETED, FileNames.CLEANED, FileNames.SWAP);

    /** Retention may have moved the first segment since the last clean stop, so that a later start cannot know it without this. */
    private static final String FIRST_MISSING = "first-segment-missing";

    /** Less than the 2^31-1 that makes a jump necessary, since the batch behind it has a length. */
    static final long FAR = 1L << 30;

    private final Disk disk;
    private final Path directory;
    private final SegmentSettings settings;
    private final long nowMs;
    private final long producerExpiryMs;
    private final LogStart.Load progress;
    private ProducerTable seen = ProducerMemory.PROCESS.newTable();
    private EpochHistory epochs = EpochHistory.EMPTY;
    private ProducerSnapshots.Loaded snapshot;
    private RecentSnapshots recent;
    private long unbrokenFrom;
    private long removedEnd;
    private RecoverySalvage salvage;
    private boolean createdSegment;
    private Optional<StartDigest> digest;
    private EvictedRange evicted = EvictedRange.NONE;
    private List<DamagedRange> damage;
    private Optional<ResumeCheckpoint.Stored> resumed = Optional.empty();
    private long flushedEnd;

    /**
     * What is known before.
     *
     * @param clean whether the last stop was clean
     * @param recoveryPoint all bytes below were forced; 0 when not known
     * @param startOffset the log start last written down, 0 when not known
     * @param unbrokenFrom a segment that begins above this begins where the one before ends; -1 when not known
     * @param aborted transactions in all transaction indexes; 0 when not known
     */
    record Before(boolean clean, long recoveryPoint, long startOffset, long unbrokenFrom, long aborted) {
        /** Whether a gap between two segments is damage. Without the checkpoint, a checksum that has lost its segment still tells. */
        boolean forbidsGap(Disk disk, Path directory, long endOffset, long nextBase) {
            return (unbrokenFrom >= 0 && nextBase > unbrokenFrom)
                    || (disk.exists(FileNames.of(directory, endOffset, FileNames.CHECKSUM))
                            && !disk.exists(FileNames.of(directory, endOffset, FileNames.LOG)));
        }
    }

    /**
     * A log ready for use; the caller owns the segments.
     *
     * @param unbrokenFrom base offset of the last segment with a gap before it, or of the first one
     * @param removedEnd see {@link RemovalCheckpoint#read}
     * @param resumed what the {@link ResumeCheckpoint} has
     */
    record State(
            SegmentList segments,
            long unbrokenFrom,
            long startOffset,
            long endOffset,
            EpochHistory epochs,
            ProducerTable producers,
            ProducerSnapshots snapshots,
            long removedEnd,
            Optional<StartDigest> digest,
            EvictedRange evicted,
            List<DamagedRange> damage,
            Optional<ResumeCheckpoint.Position> resumed) {}

    /** @param producerExpiryMs see {@link LogOptions} */
    LogLoader(
            Disk disk,
            Path directory,
            SegmentSettings settings,
            long producerExpiryMs,
            long nowMs,
            LogStart.Load load) {
        this.progress = load;
        this.producerExpiryMs = producerExpiryMs;
        this.disk = disk;
        this.directory = directory;
        this.settings = settings;
        this.nowMs = nowMs;
    }

    /** The state of a directory that was just created, without reading it. */
    State create() throws IOException {
        SegmentList segments = SegmentList.of(List.of(Segment.createFirst(disk, directory, settings, nowMs)));
        return new State(
                segments,
                0,
                0,
                0,
                epochs,
                seen,
                new ProducerSnapshots(disk, directory),
                RemovalCheckpoint.ABSENT,
                Optional.empty(),
                evicted,
                List.of(),
                Optional.empty());
    }

    State load(Before before, RecoverySalvage salvage) throws IOException {
        this.salvage = salvage;
        List<Path> listing = new SwapRecovery(disk, directory).run();
        digest = DigestCheckpoint.read(disk, directory);
        if (EvictionCheckpoint.isIn(directory, listing)) {
            evicted = EvictionCheckpoint.recover(disk, directory, listing, startOffset(List.of(), before));
            epochs = evicted.epochs();
            createdSegment = segmentBases(listing).isEmpty();
            listing = disk.list(directory);
        }
        List<Long> bases = List.copyOf(segmentBases(listing));
        refuseIfGone(bases, listing, before);

        if (!bases.isEmpty()
                && bases.get(0) > before.startOffset()
                && FirstSegmentMark.find(listing).isEmpty()) {
            // The leftovers may be the only evidence that retention has moved the log start.
            new FirstSegmentMark(disk, directory).create(bases.get(0));
        }
        removeLeftovers(listing);
        removedEnd = RemovalCheckpoint.read(disk, directory);
        damage = DamageCheckpoint.files(directory).stream().anyMatch(listing::contains)
                ? DamageCheckpoint.read(disk, directory)
                : List.of();
        ProducerSnapshots snapshots = ProducerSnapshots.of(disk, directory, listing);

        unbrokenFrom = bases.isEmpty() ? 0 : bases.get(0);
        recent = snapshots.recent();
        State state = resume(bases, before, snapshots);
        if (state == null) {
            ResumeCheckpoint.delete(disk, directory);
            State trusted = before.clean() ? trust(bases, before, snapshots) : null;
            state = trusted == null ? walk(bases, before, snapshots) : trusted;
        }
        state.producers().expire(nowMs, producerExpiryMs);
        try {
            // Only now, because these files tell a rescue how the transactions of a missing segment ended.
            snapshots.removeStray(bases);
            removeOrphans(bases, listing);
            OptionalLong marked = FirstSegmentMark.find(listing);
            long first = state.segments().get(0).baseOffset();
            if (marked.isPresent() && marked.getAsLong() != first) {
                new FirstSegmentMark(disk, directory).move(marked.getAsLong(), first);
            }
        } catch (IOException e) {
            closeAll(state.segments().all());
            throw e;
        }
        return state;
    }

    /** Whether {@link #load} created a segment, whose name may not be durable yet. */
    boolean createdSegment() {
        return createdSegment;
    }

    /** The offset below which a resume point has shown all batches to be flushed, or 0. The stored recovery point can be much older. */
    long flushedEnd() {
        return flushedEnd;
    }

    /** Reads only the batches after the resume point; null if there is none, or the files do not fit it. */
    private State resume(List<Long> bases, Before before, ProducerSnapshots snapshots) throws IOException {
        ResumeCheckpoint.Stored stored = ResumeCheckpoint.read(disk, directory).orElse(null);
        int index = stored == null ? -1 : bases.indexOf(stored.position().baseOffset());
        if (index < 0) {
            return null;
        }
        ResumePoint point = stored.point();
        FlushedSegments flushed = new FlushedSegments(disk, directory, settings, nowMs);
        if (!flushed.beginsWith(point.segment(), point.epochs().lastEpoch())) {
            return null;
        }
        flushedEnd = point.offset();
        List<Segment> segments = new ArrayList<>();
        try {
            if (loadSealed(bases.subList(0, index + 1), before, flushed, segments)) {
                continueFrom(point, firstDoubtful(bases, before), snapshots);
                resumed = Optional.of(stored);
            }
        } finally {
            if (resumed.isEmpty()) {
                unbrokenFrom = bases.get(0);
                closeAll(segments);
            }
        }
        return resumed.isEmpty() ? null : scan(bases, before, segments, snapshots);
    }

    /** Loads the segments before the last of these base offsets; false if one of them needs the batches before it, or may be missing. */
    private boolean loadSealed(List<Long> bases, Before before, FlushedSegments flushed, List<Segment> segments)
            throws IOException {
        for (int i = 0; i < bases.size() - 1; i++) {
            Segment segment = flushed.loadSealed(bases.get(i)).orElse(null);
            if (segment == null) {
                return false;
            }
            segments.add(segment);
            long next = bases.get(i + 1);
            if (!continues(segment, segment.endOffset(), next)) {
                if (before.unbrokenFrom() < 0
                        || segment.endOffset() > next
                        || before.forbidsGap(disk, directory, segment.endOffset(), next)) {
                    return false;
                }
                unbrokenFrom = next;
            }
        }
        return true;
    }

    /** A later snapshot is better than a replay, because linked segments and placeholders do not tell all about their producers. */
    private void continueFrom(ResumePoint point, long firstDoubtful, ProducerSnapshots snapshots) throws IOException {
        ProducerTable producers =
                ProducerSnapshots.read(point.snapshots().getLast()).table();
        seen.discard();
        seen = producers;
        epochs = point.epochs();
        recent.restore(point.snapshots());
        snapshot = firstDoubtful > point.offset() ? snapshots.load(firstDoubtful) : null;
        if (snapshot != null && snapshot.offset() <= point.offset()) {
            snapshot.table().discard();
            snapshot = null;
        }
    }

    private static void closeAll(List<Segment> segments) throws IOException {
        for (Segment segment : segments) {
            segment.close();
        }
    }

    /** Reads the headers of the whole log, and the bytes of what is doubtful. */
    private State walk(List<Long> bases, Before before, ProducerSnapshots snapshots) throws IOException {
        if (!evicted.isEmpty()) {
            resumeAfterEvicted(snapshots);
        }
        snapshot = snapshots.load(firstDoubtful(bases, before));
        if (snapshot != null && !bases.isEmpty() && snapshot.offset() < bases.get(0)) {
            // it is of a log that was longer: what came between is unknown, and nobody may be refused for it
            seen.atLeast(snapshot.table().maxProducerId());
            snapshot.table().discard();
            snapshot = null;
        }
        return scan(bases, before, new ArrayList<>(), snapshots);
    }

    /** @param segments those that are loaded already */
    private State scan(List<Long> bases, Before before, List<Segment> segments, ProducerSnapshots snapshots)
            throws IOException {
        try {
            long end = loadAll(bases, before, segments, snapshots);
            // The point has no leader epochs for the offsets below its log start.
            long start = Math.max(
                    startOffset(bases, before),
                    resumed.map(stored -> stored.point().startOffset()).orElse(0L));
            ProducerTable producers = snapshot == null || snapshot.offset() > end ? seen : snapshot.table();
            producers.atLeast(seen.maxProducerId());
            if (snapshot != null) {
                (snapshot.offset() > end ? snapshot.table() : seen).discard();
            }
            if (segments.isEmpty() || end < start) {
                ResumeCheckpoint.delete(disk, directory);
                resumed = Optional.empty();
                recent.clear();
                restart(segments, start, end);
                end = start;
                producers.reset();
                snapshots.removeAbove(-1);
            }
            snapshots.removeAbove(end);
            epochs = epochs.truncateFromStart(start);
            EpochHistory known = before.clean() ? readEpochs(start, end).orElse(epochs) : epochs;
            return new State(
                    SegmentList.of(segments),
                    unbrokenFrom,
                    start,
                    end,
                    known,
                    producers,
                    snapshots,
                    removedEnd,
                    digest,
                    evicted,
                    damage,
                    resumed.map(ResumeCheckpoint.Stored::position));
        } catch (IOException | RuntimeException e) {
            snapshots.discard();
            closeAll(segments);
            throw e;
        }
    }

    /** Without these producers, the rebuilt indexes would lack the aborts of evicted records. */
    private void resumeAfterEvicted(ProducerSnapshots snapshots) throws IOException {
        ProducerSnapshots.Loaded first = snapshots.load(evicted.endOffset());
        if (first != null) {
            seen.discard();
            seen = first.table();
        }
        if (first == null || first.offset() != evicted.endOffset()) {
            seen.discard();
            throw EvictionCheckpoint.lost(
                    FileNames.of(directory, evicted.endOffset(), FileNames.SNAPSHOT),
                    "the transactions of the offloaded records are");
        }
    }

    private long startOffset(List<Long> bases, Before before) {
        long checkpointed = Math.max(
                before.startOffset(), digest.map(StartDigest::startOffset).orElse(0L));
        long firstBase = bases.isEmpty() ? 0 : bases.get(0);
        return Math.max(checkpointed, evicted.isEmpty() ? firstBase : evicted.startOffset());
    }

    /** A snapshot at or below it describes batches that are there for certain. */
    private static long firstDoubtful(List<Long> bases, Before before) {
        int first = Math.max(0, bases.size() - 1);
        while (!before.clean() && first > 0 && bases.get(first) > before.recoveryPoint()) {
            first--;
        }
        return bases.isEmpty() ? 0 : bases.get(first);
    }

    /** The short way after a clean stop; null when something does not fit. */
    private State trust(List<Long> bases, Before before, ProducerSnapshots snapshots) throws IOException {
        TrustedLoad load = new TrustedLoad(disk, directory, settings, nowMs);
        List<Segment> segments = new ArrayList<>();
        State state = null;
        try {
            long end = bases.isEmpty() ? 0 : bases.get(0);
            long start = startOffset(bases, before);
            for (int i = 0; i < bases.size(); i++) {
                TrustedLoad.Loaded loaded = load.load(bases.get(i), end, i == bases.size() - 1);
                if (loaded == null) {
                    return null;
                }
                segments.add(loaded.segment());
                end = loaded.endOffset();
                if (i < bases.size() - 1 && !continues(loaded.segment(), end, bases.get(i + 1))) {
                    if (before.forbidsGap(disk, directory, end, bases.get(i + 1))) {
                        return null;
                    }
                    unbrokenFrom = bases.get(i + 1);
                }
                if (loaded.lastBatchOffset() >= start) {
                    epochs = epochs.assign(loaded.lastEpoch(), loaded.lastBatchOffset());
                }
            }
            long aborted = segments.stream()
                    .mapToLong(segment -> segment.aborted().count())
                    .sum();
            boolean doubtful = segments.isEmpty()
                    || end < start
                    || (before.recoveryPoint() > 0 && end != before.recoveryPoint())
                    || (before.aborted() > 0 && before.aborted() != aborted);
            ProducerTable producers = doubtful ? null : replay(segments, end, snapshots);
            if (producers != null) {
                SegmentList list = SegmentList.of(segments);
                EpochHistory known = readEpochs(start, end).orElse(EpochHistory.EMPTY);
                boolean right = agree(known, list, start) && known.lastEpoch() >= epochs.lastEpoch();
                state = right
                        ? new State(
                                list,
                                unbrokenFrom,
                                start,
                                end,
                                known,
                                producers,
                                snapshots,
                                removedEnd,
                                digest,
                                evicted,
                                damage,
                                Optional.empty())
                        : null;
                if (!right) {
                    producers.discard();
                }
            }
            return state;
        } finally {
            if (state == null) {
                epochs = evicted.epochs();
                unbrokenFrom = bases.isEmpty() ? 0 : bases.get(0);
                closeAll(segments);
            }
        }
    }

    /** Whether each epoch begins with a batch of that epoch and behind one that is not. */
    private static boolean agree(EpochHistory known, SegmentList segments, long start) throws IOException {
        ByteBuffer window = BatchScan.threadWindow();
        boolean right = true;
        for (EpochHistory.Entry entry : known.entries()) {
            long offset = Math.max(start, entry.startOffset());
            right &= agreeAt(offset, known, segments, start, window)
                    && (offset == start || agreeAt(offset - 1, known, segments, start, window));
        }
        return right;
    }

    private static boolean agreeAt(long offset, EpochHistory known, SegmentList segments, long start, ByteBuffer window)
            throws IOException {
        Segment segment = segments.get(segments.floor(offset));
        BatchScan found = segment.find(offset, segment.size(), window);
        return found == null
                || found.baseOffset() < start
                || known.epochAt(found.baseOffset()) == BatchHeader.leaderEpoch(found.header(), found.at());
    }

    /** The newest snapshot and the batches behind it; null when there is none of ours, or the batches cannot be read. */
    private ProducerTable replay(List<Segment> segments, long end, ProducerSnapshots snapshots) throws IOException {
        snapshots.removeAbove(end);
        ProducerSnapshots.Loaded newest = snapshots.load(end);
        if (newest == null || !newest.complete() || newest.offset() < evicted.endOffset()) {
            if (newest != null) {
                newest.table().discard();
            }
            boolean empty = segments.stream().allMatch(segment -> segment.size() == 0);
            return empty && newest == null && evicted.isEmpty() ? ProducerMemory.PROCESS.newTable() : null;
        }
        boolean whole = ProducerRebuild.from(newest.offset(), SegmentList.of(segments), newest.table());
        return whole ? newest.table() : null;
    }

    static NavigableSet<Long> segmentBases(List<Path> listing) {
        NavigableSet<Long> bases = new TreeSet<>();
        for (Path file : listing) {
            FileNames.baseOffset(file, FileNames.LOG).ifPresent(bases::add);
        }
        return bases;
    }

    /**
     * Whatever empties a log lowers its recovery point first (and its start with it), and a new segment is there before retention takes the
     * last old one; so files that are missing against this were taken by somebody else.
     */
    private void refuseIfGone(List<Long> bases, List<Path> listing, Before before) throws IOException {
        Path mark = directory.resolve(FIRST_MISSING);
        if (bases.isEmpty()) {
            refuseIfForced(0, before);
        } else {
            OptionalLong missing = missingFirstSegment(directory, listing, bases.get(0), before);
            if (missing.isPresent()) {
                Checkpoint.writeText(disk, mark, "offset " + missing.getAsLong() + "\n");
                throw missing(missing.getAsLong(), bases.get(0));
            }
        }
        if (disk.exists(mark)) {
            disk.delete(mark);
        }
    }

    /** After a crash, the checkpoints may predate retention, so the {@link FirstSegmentMark} counts first, and then a checksum without its segment. */
    static OptionalLong missingFirstSegment(Path directory, List<Path> listing, long firstBase, Before before) {
        OptionalLong marked = FirstSegmentMark.find(listing);
        if (marked.isPresent()) {
            return firstBase > Math.max(marked.getAsLong(), before.startOffset()) ? marked : OptionalLong.empty();
        }
        OptionalLong orphan = checksumBases(listing)
                .filter(base -> base < firstBase
                        && !listing.contains(FileNames.of(directory, base, FileNames.LOG + FileNames.DELETED)))
                .min();
        if (orphan.isPresent() && firstBase > before.startOffset()) {
            return orphan;
        }
        boolean checkpointed = before.clean()
                || listing.contains(directory.resolve(FIRST_MISSING))
                || isStartCheckpointed(listing, firstBase, before);
        return checkpointed && before.unbrokenFrom() >= 0 && firstBase > before.unbrokenFrom()
                ? OptionalLong.of(before.unbrokenFrom())
                : OptionalLong.empty();
    }

    /** A release that writes checksums keeps a deleted segment's files until it has stored the log start offset. */
    private static boolean isStartCheckpointed(List<Path> listing, long firstBase, Before before) {
        return before.startOffset() < firstBase
                && firstBase <= before.recoveryPoint()
                && checksumBases(listing).findAny().isPresent()
                && listing.stream()
                        .flatMapToLong(file -> FileNames.baseOffset(file, FileNames.LOG + FileNames.DELETED).stream())
                        .noneMatch(base -> base < firstBase);
    }

    static LongStream checksumBases(List<Path> listing) {
        return listing.stream().flatMapToLong(file -> FileNames.baseOffset(file, FileNames.CHECKSUM).stream());
    }

    private Damage missing(long from, long to) {
        return new Damage("offsets " + from + " to " + (to - 1) + " are missing in " + directory);
    }

    /** Removes what a crash may leave half done. */
    private void removeLeftovers(List<Path> listing) throws IOException {
        for (Path file : listing) {
            if (LEFTOVERS.stream().anyMatch(file.getFileName().toString()::endsWith)) {
                remove(file);
            }
        }
    }

    private void removeOrphans(List<Long> bases, List<Path> listing) throws IOException {
        for (Path file : listing) {
            for (String suffix : Segment.DERIVED) {
                OptionalLong base = FileNames.baseOffset(file, suffix);
                if (base.isPresent() && Collections.binarySearch(bases, base.getAsLong()) < 0) {
                    remove(file);
                }
            }
        }
    }

    private void remove(Path file) throws IOException {
        LOG.atInfo().addKeyValue("file", file).log("Removing a file that an unfinished change left behind");
        disk.delete(file);
    }

    private long loadAll(List<Long> bases, Before before, List<Segment> segments, ProducerSnapshots snapshots)
            throws IOException {
        SegmentLoad load = new SegmentLoad(disk, directory, settings, this, nowMs);
        long end = bases.isEmpty() ? 0 : bases.get(0);
        long forcedTo = before.clean() && before.recoveryPoint() == 0 ? Long.MAX_VALUE : flushedEnd(before);
        int first = segments.size();
        for (int i = first; i < bases.size(); i++) {
            if (i > first) {
                noteProducers(bases.get(i), snapshots);
            }
            boolean last = i == bases.size() - 1;
            boolean suspect = !before.clean() && (last || bases.get(i + 1) > before.recoveryPoint());
            boolean resumes = i == first && resumed.isPresent();
            Mode mode = new Mode(suspect, suspect || last, suspect || last || resumes, forcedTo);
            Loaded loaded =
                    resumes ? load.resume(resumed.get().point().segment(), mode) : load.load(bases.get(i), end, mode);
            segments.add(loaded.segment());
            end = loaded.endOffset();
            if (!last && end > bases.get(i + 1)) {
                throw new Damage(loaded.segment().path() + " overlaps the next segment");
            }
            boolean gap = !last && !continues(loaded.segment(), end, bases.get(i + 1));
            boolean lost = suspect && gap;
            if (loaded.faultyBytes() > 0 || lost) {
                refuseIfForced(end, before);
                if (loaded.faultyBytes() == 0) {
                    beforeTruncation(bases.get(i + 1), 0, end);
                }
                logCut(loaded, before, bases.size() - 1 - i);
                for (int later = bases.size() - 1; later > i; later--) {
                    Segment.deleteFiles(disk, directory, bases.get(later));
                }
                disk.forceDirectory(directory); // or another power cut could bring them back, behind newer batches
                return end;
            }
            if (gap) {
                // of Apache Kafka's segments it may be right, and then it was there when the log was first opened
                if (before.forbidsGap(disk, directory, end, bases.get(i + 1))) {
                    throw missing(end, bases.get(i + 1));
                }
                unbrokenFrom = bases.get(i + 1);
            }
            if (mode.growing() && !last) {
                loaded.segment().seal();
            }
        }
        refuseIfForced(end, before);
        return end;
    }

    /** The snapshot of a roll may not have been written; it is all that is left once the segments before it are deleted. */
    private void noteProducers(long base, ProducerSnapshots snapshots) throws IOException {
        ProducerTable table = snapshot == null ? seen : snapshot.table();
        boolean complete = snapshot == null || snapshot.offset() <= base;
        if (complete && !table.entries().isEmpty()) {
            snapshots.takeIfAbsent(base, table);
        }
    }

    /** See the roll of {@link SegmentedLog}: segments are written without gaps, but for jumps that no index can hold. */
    private static boolean continues(Segment segment, long endOffset, long nextBase) {
        long gap = nextBase - endOffset;
        return gap == 0 || (segment.size() == 0 && gap > FAR);
    }

    /** Bytes that are missing where they were known to be on disk are not a crash's doing. */
    private void refuseIfForced(long end, Before before) throws Damage {
        if (end < flushedEnd(before)) {
            throw missing(end, flushedEnd(before));
        }
    }

    private long flushedEnd(Before before) {
        return Math.max(before.recoveryPoint(), flushedEnd);
    }

    private void logCut(Loaded loaded, Before before, int segmentsAfter) {
        LOG.atWarn()
                .addKeyValue("segment", loaded.segment().path())
                .addKeyValue("offset", loaded.endOffset())
                .addKeyValue("recoveryPoint", before.recoveryPoint())
                .addKeyValue("bytesCut", loaded.faultyBytes())
                .addKeyValue("segmentsRemoved", segmentsAfter)
                .addKeyValue("reason", loaded.fault() == null ? "torn or missing batches" : loaded.fault())
                .log("The tail of the log was not completely written; it was cut");
    }

    private void restart(List<Segment> segments, long start, long end) throws IOException {
        if (!segments.isEmpty()) {
            LOG.atWarn()
                    .addKeyValue("directory", directory)
                    .addKeyValue("startOffset", start)
                    .addKeyValue("endOffset", end)
                    .log("The log ends below its start; it is emptied and begins at its start");
        }
        createdSegment = true;
        boolean removed = !segments.isEmpty();
        // the new one first, the old one that reaches the recovery point last: a crash in between must not look like a
        // loss
        segments.add(Segment.create(disk, directory, start, settings, nowMs));
        while (segments.size() > 1) {
            segments.get(0).deleteFiles();
            segments.remove(0).close();
        }
        if (removed) { // a new log has nothing that could come back
            disk.forceDirectory(directory);
        }
        epochs = EpochHistory.EMPTY;
    }

    @Override
    public Aborted onBatch(BatchScan batch) throws IOException {
        progress.onBatch(batch.sizeInBytes());
        ControlRecord control = batch.control(); // may move the window
        int epoch = BatchHeader.leaderEpoch(batch.header(), batch.at());
        epochs = epochs.assign(epoch, batch.baseOffset());
        if (snapshot != null && batch.baseOffset() >= snapshot.offset()) {
            snapshot.table().onBatch(batch.header(), batch.at(), control);
            recent.onBatch(batch.sizeInBytes(), batch.lastOffset() + 1, snapshot.table());
        }
        Aborted aborted = seen.onBatch(batch.header(), batch.at(), control);
        if (snapshot == null) {
            recent.onBatch(batch.sizeInBytes(), batch.lastOffset() + 1, seen);
        }
        return aborted;
    }

    @Override
    public boolean mayBeTornAt(long offset, SegmentLoad.Verified verified) throws IOException {
        return UnflushedDamage.endOffset(disk, directory, offset, verified) == offset;
    }

    @Override
    public void beforeTruncation(long baseOffset, long position, long offset) throws IOException {
        salvage.save(List.copyOf(segmentBases(disk.list(directory)).tailSet(baseOffset)), position, offset);
    }

    /** The history written at the last clean stop; empty when it is missing, corrupt or contradicts the batches. */
    private Optional<EpochHistory> readEpochs(long start, long end) throws IOException {
        Optional<List<String>> lines = EpochCheckpoint.read(disk, directory);
        if (lines.isEmpty()) {
            return Optional.empty();
        }
        Optional<EpochHistory> parsed = EpochCheckpoint.parse(lines.get());
        EpochHistory history = parsed.orElse(EpochHistory.EMPTY);
        boolean right = parsed.isPresent();
        // Kafka writes down an epoch when it begins, perhaps without a batch; only that of an emptied log is its last
        // one
        history = history.truncateFromStart(start).truncateFromEnd(end > start ? end : end + 1);
        for (EpochHistory.Entry batch : epochs.entries()) {
            right &= history.epochAt(batch.startOffset()) == batch.epoch();
        }
        if (!right) {
            LOG.atWarn()
                    .addKeyValue("directory", directory)
                    .log("The leader epoch checkpoint does not fit the log; it is rebuilt from the batches");
            return Optional.empty();
        }
        return Optional.of(history);
    }

    static void writeEpochs(Disk disk, Path directory, EpochHistory epochs) throws IOException {
        EpochCheckpoint.write(disk, directory, EpochCheckpoint.entries(epochs));
    }
}
