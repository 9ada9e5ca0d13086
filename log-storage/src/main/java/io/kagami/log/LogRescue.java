package io.kagami.log;

import io.kagami.log.clean.Pace;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.EpochHistory;
import io.kagami.log.core.ProducerTable;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.repair.EpochOrder;
import io.kagami.log.repair.LostOutcomes;
import io.kagami.log.repair.Patch;
import io.kagami.log.repair.Refill;
import io.kagami.log.repair.Staging;
import io.kagami.log.repair.Survey;
import io.kagami.log.repair.Survey.Kind;
import io.kagami.log.repair.Survey.Part;
import io.kagami.log.segment.BatchScan;
import io.kagami.log.segment.FileNames;
import io.kagami.log.segment.HeaderCorrection;
import io.kagami.log.segment.SegmentChecksum;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a damaged log loadable: placeholders take the place of the batches that were once on disk, and their ranges become pending. The repair
 * then treats them like damage that was found in an open log. What a crash may have torn is left to recovery. Used once.
 */
final class LogRescue {
    private static final Logger LOG = LoggerFactory.getLogger(LogRescue.class);
    static final long INDEXABLE_OFFSETS = 1L << 31;
    private static final BatchScan.Source NO_FILE = (target, position) -> -1;

    private final Disk disk;
    private final Path directory;
    private final LogLoader.Before before;
    private final RecoverySalvage salvage;
    private ProducerTable producers = ProducerMemory.PROCESS.newTable();
    private EpochHistory epochs = EpochHistory.EMPTY;
    private long knownEnd;

    /** @param knownEnd the log had all offsets below it; at least the recovery point */
    LogRescue(Disk disk, Path directory, LogLoader.Before before, long knownEnd, RecoverySalvage salvage) {
        this.salvage = salvage;
        this.disk = disk;
        this.directory = directory;
        this.before = before;
        this.knownEnd = knownEnd;
    }

    void run() throws IOException {
        try {
            ResumeCheckpoint.delete(disk, directory);
            rescueAll(new SwapRecovery(disk, directory).run());
        } catch (Pace.Stopped e) {
            throw new InterruptedIOException("the rescue of " + directory + " was stopped");
        } finally {
            producers.discard();
        }
    }

    private void rescueAll(List<Path> listing) throws IOException, Pace.Stopped {
        if (EvictionCheckpoint.isIn(directory, listing)) {
            resumeAfter(EvictionCheckpoint.read(disk, directory));
        }
        NavigableSet<Long> bases = LogLoader.segmentBases(listing);
        if (bases.isEmpty()) {
            long base = Math.max(
                    before.startOffset(), FirstSegmentMark.find(listing).orElse(before.unbrokenFrom()));
            // The log start may lie within a batch, which fits only into a segment with the original base offset.
            long original = LogLoader.checksumBases(listing)
                    .filter(each -> each <= base && base < knownEnd)
                    .max()
                    .orElse(base);
            fillGap(original, Math.max(base, knownEnd), true);
            return;
        }
        if (before.clean()) {
            knownEnd = Math.max(knownEnd, bases.last());
        } else {
            knownEnd = UnflushedDamage.endOffset(disk, directory, knownEnd);
        }
        OptionalLong missing = LogLoader.missingFirstSegment(directory, listing, bases.first(), before);
        if (missing.isPresent()) {
            fillGap(missing.getAsLong(), bases.first(), false);
        }
        for (long base : bases) {
            long next = Optional.ofNullable(bases.higher(base)).orElse(Long.MAX_VALUE);
            boolean last = next == Long.MAX_VALUE;
            long end = rescue(base, next, bases.tailSet(base, false));
            if (before.recoveryPoint() < next && next < knownEnd) {
                // Otherwise a power failure could end the log below a range that is stored for a later segment.
                try (DiskFile file = disk.open(FileNames.of(directory, base, FileNames.LOG))) {
                    file.force();
                }
            }
            boolean contiguous =
                    before.forbidsGap(disk, directory, end, next) && !(end == base && next - end > LogLoader.FAR);
            if ((last || contiguous) && end < Math.min(next, knownEnd)) {
                fillGap(end, Math.min(next, knownEnd), last);
            }
            if (end < next && next > knownEnd) {
                return;
            }
        }
    }

    /** The placeholders must continue the epochs of the evicted batches, and end their transactions. */
    private void resumeAfter(EvictedRange evicted) throws IOException {
        epochs = evicted.epochs();
        ProducerSnapshots.Loaded first = ProducerSnapshots.open(disk, directory).load(evicted.endOffset());
        if (first != null) {
            producers.discard();
            producers = first.table();
        }
    }

    /** Returns the end offset of the segment. */
    private long rescue(long base, long next, NavigableSet<Long> later) throws IOException, Pace.Stopped {
        Path path = FileNames.of(directory, base, FileNames.LOG);
        Optional<SegmentChecksum> checksum = SegmentChecksum.read(disk, directory, base);
        try (DiskFile file = disk.openReadOnly(path, false)) {
            long size = Math.max(
                    file.size(), checksum.map(known -> known.digest().bytes()).orElse(0));
            boolean doubtful = size > file.size() || (!before.clean() && next > before.recoveryPoint());
            Survey survey = survey(file, size, base, next, doubtful);
            if (checksum.isPresent() && !checksum.get().digest().equals(survey.digest())) {
                Optional<HeaderCorrection> correction =
                        HeaderCorrection.find(file::read, checksum.get().digest());
                if (correction.isPresent()) {
                    correction.get().apply(disk, path);
                }
                survey = survey(file, size, base, next, true);
            } else if (survey.has(Kind.DAMAGED)) {
                survey = survey(file, size, base, next, true);
            }
            // Staging splits a segment that has more offsets than an index can hold (KAFKA-6264).
            if (!survey.has(Kind.DAMAGED) && survey.nextOffset() - base <= INDEXABLE_OFFSETS) {
                if (checksum.isPresent() && !covers(checksum.get(), file, base, next)) {
                    // Every batch is valid, so another program has rewritten the segment.
                    SegmentChecksum.delete(disk, directory, base);
                }
                replay(file);
                return survey.nextOffset();
            }
            if (checksum.isPresent() && survey.has(Kind.DAMAGED)) {
                EpochOrder order = new EpochOrder(epochs.lastEpoch());
                survey(file, size, base, next, true, order);
                for (HeaderCorrection correction : order.finish(epochAfter(later))) {
                    correction.apply(disk, path);
                }
            }
            List<Part> parts = flushedParts(survey.parts());
            boolean endUnknown = before.clean() && before.recoveryPoint() == 0;
            if (endUnknown && parts.size() < survey.parts().size()) {
                return survey.nextOffset();
            }
            Optional<Part> torn =
                    survey.parts().stream().filter(this::mayBeTorn).findFirst();
            if (torn.isPresent() && !isKnownTail(file, torn.get())) {
                salvage.save(List.of(base), torn.get().position(), torn.get().startOffset());
            }
            patch(file::read, base, parts, next == Long.MAX_VALUE);
            return parts.isEmpty() ? base : parts.get(parts.size() - 1).endOffset();
        }
    }

    /** The epoch of the first valid batch in these segments. Without one, it is the log's last epoch, or -1 if that is unknown. */
    private int epochAfter(NavigableSet<Long> bases) throws IOException, Pace.Stopped {
        List<Integer> first = new ArrayList<>(1);
        for (long base : bases) {
            try (DiskFile file = disk.openReadOnly(FileNames.of(directory, base, FileNames.LOG), false)) {
                survey(file, file.size(), base, Long.MAX_VALUE, true, batch -> {
                    if (first.isEmpty()) {
                        first.add(BatchHeader.leaderEpoch(batch.header(), batch.at()));
                    }
                });
            }
            if (!first.isEmpty()) {
                return first.get(0);
            }
        }
        // Only a clean shutdown writes the checkpoint, so after a crash it may lack the latest epochs.
        return before.clean()
                ? EpochCheckpoint.read(disk, directory)
                        .flatMap(EpochCheckpoint::parse)
                        .map(EpochHistory::lastEpoch)
                        .orElse(-1)
                : -1;
    }

    private Survey survey(DiskFile file, long size, long base, long next, boolean checkCrc)
            throws IOException, Pace.Stopped {
        return survey(file, size, base, next, checkCrc, batch -> {});
    }

    private Survey survey(DiskFile file, long size, long base, long next, boolean checkCrc, Survey.Visitor visitor)
            throws IOException, Pace.Stopped {
        long endOffset = Math.min(next, Math.max(knownEnd, base + INDEXABLE_OFFSETS));
        return new Survey(file::read, size, base, endOffset).run(checkCrc, visitor, Pace.UNLIMITED);
    }

    private boolean covers(SegmentChecksum checksum, DiskFile file, long base, long next)
            throws IOException, Pace.Stopped {
        return survey(file, checksum.digest().bytes(), base, next, false)
                .digest()
                .hasSameBatches(checksum.digest());
    }

    private void replay(DiskFile file) throws IOException {
        BatchScan scan = new BatchScan(file::read, 0, file.size(), BatchScan.threadWindow());
        while (scan.next()) {
            ControlRecord control = scan.control();
            epochs = epochs.assign(BatchHeader.leaderEpoch(scan.header(), scan.at()), scan.baseOffset());
            producers.onBatch(scan.header(), scan.at(), control);
        }
    }

    /** Ends the segment at the first damage that reaches offsets which may never have been written. */
    private List<Part> flushedParts(List<Part> all) {
        List<Part> parts = new ArrayList<>();
        for (Part part : all) {
            if (mayBeTorn(part)) {
                if (part.startOffset() < knownEnd) {
                    parts.add(new Part(part.kind(), part.position(), part.endPosition(), part.startOffset(), knownEnd));
                }
                break;
            }
            parts.add(part);
        }
        return parts;
    }

    private boolean mayBeTorn(Part part) {
        return part.kind() == Kind.DAMAGED && part.endOffset() > knownEnd;
    }

    /** Whether placeholders stand for everything from this part on, so that nothing is truncated. */
    private boolean isKnownTail(DiskFile file, Part part) throws IOException {
        BatchScan scan = new BatchScan(file::read, part.position(), file.size(), BatchScan.threadWindow());
        return part.startOffset() < knownEnd
                && part.endPosition() >= file.size()
                && (before.clean() || (scan.next() && part.position() + scan.sizeInBytes() == file.size()));
    }

    private void fillGap(long from, long to, boolean last) throws IOException, Pace.Stopped {
        patch(NO_FILE, from, List.of(new Part(Kind.DAMAGED, 0, 0, from, to)), last);
    }

    private void patch(BatchScan.Source file, long base, List<Part> parts, boolean last)
            throws IOException, Pace.Stopped {
        long end = parts.isEmpty() ? base : parts.get(parts.size() - 1).endOffset();
        Path index = FileNames.of(directory, base, FileNames.TXN_INDEX);
        Optional<SegmentChecksum> checksum = SegmentChecksum.read(disk, directory, base);
        boolean indexIntact = checksum.isPresent() ? checksum.get().aborts().areIn(disk, index) : !file.equals(NO_FILE);
        LostOutcomes outcomes = new LostOutcomes(
                disk,
                file,
                parts,
                Optional.of(index).filter(path -> indexIntact),
                ProducerSnapshots.open(disk, directory).openAt(end));
        try (Staging staging = new Staging(disk, directory)) {
            Refill nothing = new Refill(List.of(), epochs, 0, epochs::epochAt, Pace.UNLIMITED);
            List<DamagedRange> missing =
                    new Patch(staging, epochs, producers, outcomes).run(file, base, parts, nothing, Pace.UNLIMITED);
            if (last && !missing.isEmpty()) {
                // Recovery takes the producers from the snapshot before the last segment, which then covers the missing
                // batches.
                staging.begin(end);
            }
            DamageCheckpoint damage = new DamageCheckpoint(disk, directory, DamageCheckpoint.read(disk, directory));
            damage.keepBytes(file, parts, missing);
            List<DamagedRange> ranges = missing.stream().map(damage::knownAs).toList();
            damage.replace(base, end, ranges);
            staging.commit();
            epochs = epochs.assign(staging.lastEpoch(), end - 1);
            if (!missing.isEmpty()) {
                LOG.atError()
                        .addKeyValue("directory", directory)
                        .addKeyValue("ranges", ranges)
                        .log("Batches are damaged or missing; the log opens without them until they are repaired");
            }
        }
    }
}
