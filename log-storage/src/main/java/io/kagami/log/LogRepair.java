package io.kagami.log;

import static io.kagami.log.LogCleaning.onWriter;

import io.kagami.log.DamagedRange.State;
import io.kagami.log.clean.Pace;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.BatchWalker;
import io.kagami.log.core.ProducerTable;
import io.kagami.log.disk.Disk;
import io.kagami.log.repair.Donor;
import io.kagami.log.repair.IntactBatches;
import io.kagami.log.repair.LostOutcomes;
import io.kagami.log.repair.Patch;
import io.kagami.log.repair.Refill;
import io.kagami.log.repair.Staging;
import io.kagami.log.repair.Survey;
import io.kagami.log.repair.Survey.Kind;
import io.kagami.log.repair.Survey.Part;
import io.kagami.log.segment.FileNames;
import io.kagami.log.segment.HeaderCorrection;
import io.kagami.log.segment.Segment;
import io.kagami.log.segment.SegmentReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt at the damage of a log. For each segment it takes the cheapest remedy that is safe: it corrects a header, rebuilds the derived
 * files, patches the damaged batches, or copies whole segments from one donor.
 *
 * <p>Replicas compact at their own times. A patch could therefore bring back a record whose tombstone this log has removed, or lack a tombstone
 * whose record this log still has. A patch that does not reproduce the segment's checksum is therefore the last resort, after a copy of
 * everything that either removal affects.
 *
 * <p>A copy also drops the intact records that the donor's compaction has removed, so it needs a donor whose compaction this log
 * {@linkplain Donor#mayAdoptCompaction may adopt}, and a source also needs a {@link ReplacementProof}.
 * Any other donor only patches the damaged batches, and what it lacks of them is reported as lost.
 */
final class LogRepair {
    private static final Logger LOG = LoggerFactory.getLogger(LogRepair.class);

    private final SegmentedLog log;
    private final Disk disk;
    private final Path directory;
    private final Supplier<List<Donor>> donors;
    private final Pace pace;
    private final Executor writer;
    private final RepairCommit commit;
    private int rebuilt;
    private int repaired;
    private Optional<String> obstacle = Optional.empty();

    LogRepair(SegmentedLog log, Supplier<List<Donor>> donors, Pace pace, Executor writer) {
        this.log = log;
        this.disk = log.chain().disk();
        this.directory = log.chain().directory();
        this.donors = donors;
        this.pace = pace;
        this.writer = writer;
        this.commit = new RepairCommit(log, writer, pace);
    }

    LogIntegrity.Result result() {
        return new LogIntegrity.Result(rebuilt, repaired, obstacle);
    }

    void onObstacle(String reason) {
        obstacle = obstacle.or(() -> Optional.of(reason));
    }

    /** Whether the ranges can be filled or given up now. It spares a retry the read of their segment. */
    boolean canAdvance(List<DamagedRange> ranges) throws Pace.Stopped {
        if (ranges.isEmpty()) {
            return false;
        }
        Refill refill = refill(reliableDonors());
        return offersAny(refill, ranges)
                || (!mustWait(refill) && ranges.stream().anyMatch(DamagedRange::isPending));
    }

    void run(long offset) throws IOException, Pace.Stopped {
        Examination exam = examine(offset);
        boolean corrected = exam.digestDiffers() && correctHeader(exam);
        if (corrected) {
            repaired++;
            exam = examine(offset);
        }
        List<DamagedRange> holes = exam.ranges(Kind.PLACEHOLDER);
        Refill probe = refill(holes.isEmpty() ? List.of() : reliableDonors());
        boolean fillable = offersAny(probe, holes);
        // A crash after a swap leaves a pending range without placeholders, and snapshots that predate the swap.
        boolean stale =
                holes.isEmpty() && (corrected || exam.knownRanges().stream().anyMatch(DamagedRange::isPending));
        if (exam.isIntact() && !fillable && !stale) {
            commit.keep(exam, unchanged(exam, mustWait(probe)));
            return;
        }
        if (commit.prepare(exam)) {
            exam = examine(offset);
        }
        if (exam.batchesIntact() && !fillable) {
            commit.rebuild(exam, unchanged(exam, mustWait(probe)), stale);
            rebuilt += corrected ? 0 : 1;
            LOG.atWarn().addKeyValue("segment", exam.segment().path()).log("Rebuilt the derived files of a segment");
        } else {
            replaceBatches(exam);
        }
    }

    private Examination examine(long offset) throws IOException, Pace.Stopped {
        return onWriter(writer, () -> new Examination(log, offset)).run(pace);
    }

    private boolean correctHeader(Examination exam) throws IOException, Pace.Stopped {
        try (SegmentReader file = exam.open()) {
            Optional<HeaderCorrection> correction =
                    HeaderCorrection.find(file, exam.expected().digest().orElseThrow());
            if (correction.isPresent()) {
                commit.correct(exam, correction.get());
            }
            return correction.isPresent();
        }
    }

    private void replaceBatches(Examination exam) throws IOException, Pace.Stopped {
        if (mayBeExact(exam) && patchExactly(exam, donors.get())) {
            return;
        }
        List<Donor> reliable = new ArrayList<>();
        for (Donor donor : reliableDonors()) {
            reliable.add(audited(exam, donor));
        }
        boolean copyMayFollow = false;
        for (Donor donor : reliable) {
            Refill refill = refill(List.of(donor));
            if (copy(exam, refill, donor.audit())) {
                return;
            }
            copyMayFollow |= mustWait(refill);
        }
        boolean hasHoles = exam.survey().has(Kind.DAMAGED) || exam.survey().has(Kind.PLACEHOLDER);
        if (hasHoles || !exam.digestDiffers() || !copyMayFollow) {
            reliable.removeIf(
                    donor -> donor.keepsDeletedKeys() && exam.view().removals().endOffset() > exam.baseOffset());
            Refill.Gaps gaps = (donor, chunk) -> isConsistent(exam, chunk.removals()) && acceptsGaps(donor, chunk);
            if (!patch(exam, refill(reliable).with(gaps), copyMayFollow)
                    && exam.survey().has(Kind.DAMAGED)) {
                // Another replica may be waiting for this one, which can respond only once it has placeholders.
                Donor awaited = (from, to) -> {
                    throw new Donor.Unavailable(obstacle.orElseThrow());
                };
                patch(exam, refill(List.of(awaited)), true);
            }
        }
    }

    /** A recreated source can have other records at the same offsets and epochs. It supplies nothing if it contradicts the segment's first intact batch. */
    private Donor audited(Examination exam, Donor donor) throws IOException {
        if (donor.audit().isEmpty() || exam.headersInDoubt()) {
            return donor;
        }
        try (SegmentReader file = exam.open()) {
            Optional<ByteBuffer> intact =
                    new IntactBatches(file, exam.survey().parts(), exam.view().startOffset()).nextUpTo(Long.MAX_VALUE);
            if (intact.isEmpty()) {
                return donor;
            }
            ByteBuffer other = donor.read(BatchHeader.lastOffset(intact.get(), 0), exam.endOffset())
                    .batches()
                    .slice();
            boolean valid =
                    other.hasRemaining() && BatchWalker.faultOrTorn(other, 0) == null && BatchHeader.crcValid(other, 0);
            return valid
                            && donor.audit()
                                    .get()
                                    .contradicts(intact.get(), other.limit(BatchHeader.sizeInBytes(other, 0)))
                    ? (from, to) -> Donor.Chunk.NONE
                    : donor;
        } catch (Donor.Unavailable e) {
            return (from, to) -> {
                throw e;
            };
        }
    }

    private boolean acceptsGaps(Donor donor, Donor.Chunk chunk) throws Donor.Unavailable {
        return isCompacted()
                ? donor.mayAdoptCompaction(chunk, log.view().endOffset())
                : chunk.removals().endOffset() == 0;
    }

    /** Whether neither log has removed a tombstone or marker that the other's batches of this segment depend on. */
    private boolean isConsistent(Examination exam, Removals other) {
        long ownRemovedEnd = exam.view().removals().endOffset();
        return !isCompacted()
                || other.endOffset() == ownRemovedEnd
                || Math.max(other.endOffset(), ownRemovedEnd) <= exam.baseOffset();
    }

    private static boolean mayBeExact(Examination exam) {
        return exam.expected().digest().isPresent()
                && exam.survey().has(Kind.DAMAGED)
                && !exam.survey().has(Kind.PLACEHOLDER);
    }

    private boolean isCompacted() {
        return log.options().compaction().enabled()
                || log.cleanedTo() > 0
                || log.view().removals().endOffset() > 0;
    }

    private boolean patchExactly(Examination exam, List<Donor> from) throws IOException, Pace.Stopped {
        Refill refill = refill(from).with((donor, chunk) -> true);
        if (!offersAny(refill, exam.ranges(Kind.DAMAGED))) {
            return false;
        }
        try (Staging staging = new Staging(disk, directory)) {
            // The checksum also tells whether the offsets that no donor has were gaps.
            stage(exam, staging, refill, Patch::withGaps);
            if (!exam.expected().digest().equals(Optional.of(staging.digest()))) {
                return false;
            }
            install(exam, exam.index(), exam.index() + 1, staging, List.of(), RepairCommit.SAME_COMPACTION);
            return true;
        }
    }

    /**
     * Returns false, without a change, if the donors' batches would settle a loss that can still be avoided.
     *
     * @param copyMayFollow whether a donor that is unavailable now may supply a consistent copy later
     */
    private boolean patch(Examination exam, Refill refill, boolean copyMayFollow) throws IOException, Pace.Stopped {
        try (Staging staging = new Staging(disk, directory)) {
            List<DamagedRange> missing = stage(exam, staging, refill, UnaryOperator.identity());
            if (exam.readFailure().isPresent() && refill.missedAny()) {
                throw exam.readFailure().get();
            }
            if (exam.batchesIntact() && staging.digest().equals(exam.survey().digest())) {
                commit.rebuild(exam, unchanged(exam, mustWait(refill) || copyMayFollow), false);
                return true;
            }
            boolean consistent = refill.removals().stream().allMatch(other -> isConsistent(exam, other));
            List<DamagedRange> lost = new ArrayList<>(refill.incomplete());
            if (!consistent) {
                // The donor's records may belong to keys whose tombstones this log has removed.
                Stream.concat(exam.ranges(Kind.DAMAGED).stream(), exam.ranges(Kind.PLACEHOLDER).stream())
                        .filter(hole ->
                                hole.startOffset() < exam.view().removals().endOffset())
                        .forEach(hole -> lost.add(hole.in(State.LOST)));
            }
            boolean wait = mustWait(refill) || (copyMayFollow && (!lost.isEmpty() || refill.missedAny()));
            if (wait && !lost.isEmpty() && !refill.removals().isEmpty()) {
                return false;
            }
            List<DamagedRange> ranges =
                    merge(settle(exam, missing, wait), wait ? List.of() : settle(exam, lost, false));
            long removedEnd = consistent || !lost.isEmpty() ? removedEnd(refill) : 0;
            boolean shouldBeExact = exam.headersInDoubt()
                    ? exam.digestDiffers()
                    : mayBeExact(exam) && !isCompacted() && missing.isEmpty();
            boolean doubtful = shouldBeExact && !exam.expected().digest().equals(Optional.of(staging.digest()));
            if (doubtful && ranges.isEmpty()) {
                // These are the best batches that exist, but clients may get something else than before.
                ranges = List.of(DamagedRange.pending(exam.baseOffset(), exam.endOffset())
                        .in(State.LOST));
            }
            refill.beforeInexactUse();
            try (SegmentReader file = exam.open()) {
                log.damage().keepBytes(file, exam.survey().parts(), ranges);
            }
            install(exam, exam.index(), exam.index() + 1, staging, ranges, removedEnd);
            return true;
        }
    }

    private List<DamagedRange> stage(Examination exam, Staging staging, Refill refill, UnaryOperator<Patch> options)
            throws IOException, Pace.Stopped {
        List<Part> parts = exam.survey().parts();
        ProducerTable producers = commit.producersAt(exam.view(), exam.index());
        try (SegmentReader file = exam.open()) {
            Optional<Path> index = Optional.of(FileNames.of(directory, exam.baseOffset(), FileNames.TXN_INDEX))
                    .filter(path -> exam.abortsUnchanged());
            LostOutcomes outcomes =
                    new LostOutcomes(disk, file, parts, index, log.snapshots().openAt(exam.endOffset()));
            Patch patch = new Patch(staging, exam.view().epochs(), producers, outcomes);
            return options.apply(patch).run(file, exam.baseOffset(), parts, refill, pace);
        } finally {
            producers.discard();
        }
    }

    /** Replaces the segment by one donor's batches, and with it the segments that the removals of either log affect. */
    private boolean copy(Examination exam, Refill refill, Optional<Donor.Audit> audit)
            throws IOException, Pace.Stopped {
        if (!refill.offersAnyOf(exam.baseOffset(), exam.endOffset())) {
            return false;
        }
        if (!isCompacted() && refill.removals().stream().anyMatch(other -> other.endOffset() > 0)) {
            return false; // The donor may lack records that are intact here.
        }
        long ownRemovedEnd = exam.view().removals().endOffset();
        boolean alone = removedEnd(refill) <= exam.baseOffset() && ownRemovedEnd <= exam.endOffset();
        if (!exam.view().evicted().isEmpty() && removedEnd(refill) > Math.max(ownRemovedEnd, exam.baseOffset())) {
            return false; // The donor may have removed the tombstones of evicted records.
        }
        Examination now = commit.sealBelow(exam, ownRemovedEnd);
        SegmentedView view = now.view();
        int from = alone ? now.index() : 0;
        int to = Math.max(now.index(), view.segments().floor(ownRemovedEnd - 1)) + 1;
        Optional<ReplacementProof> proof = audit.map(each -> new ReplacementProof(each, log::view));
        try (Staging staging = new Staging(disk, directory)) {
            boolean usable = true;
            for (int i = from; usable && i < to; i++) {
                usable = copySegment(view, i, staging, refill, proof);
            }
            if (refill.missedAny() || (proof.isPresent() && !completeProof(proof.get(), view.endOffsetOf(to - 1)))) {
                return false;
            }
            if (refill.removals().size() > 1) {
                throw new IOException("the other copy was compacted during the repair");
            }
            refill.beforeInexactUse();
            install(now, from, to, staging, List.of(), removedEnd(refill));
            return true;
        }
    }

    /** Returns whether the staged segment may replace the stored one. */
    private boolean copySegment(
            SegmentedView view, int index, Staging staging, Refill refill, Optional<ReplacementProof> proof)
            throws IOException, Pace.Stopped {
        Segment segment = view.segments().get(index);
        long endOffset = view.endOffsetOf(index);
        staging.begin(segment.baseOffset());
        try (SegmentReader file = new SegmentReader(disk, segment.path())) {
            List<Part> parts = proof.isEmpty() ? List.of() : survey(file, view, index);
            proof.ifPresent(each -> each.onSegment(parts, true));
            SegmentCopy copy = new SegmentCopy(staging, new IntactBatches(file, parts, view.startOffset()), proof);
            if (segment.size() > 0) {
                refill.copy(segment.baseOffset(), endOffset, copy);
                staging.padTo(endOffset, view.epochAt(endOffset - 1));
            }
            staging.finish();
            return !refill.missedAny() && copy.finish();
        }
    }

    /** Reads the segments after the copy, including what the mirror has appended meanwhile, and returns whether the proof holds. */
    private boolean completeProof(ReplacementProof proof, long copiedEnd) throws IOException, Pace.Stopped {
        SegmentedView view = log.view();
        for (int i = view.segments().floor(copiedEnd); i < view.segments().count() && proof.needsMore(); i++) {
            try (SegmentReader file =
                    new SegmentReader(disk, view.segments().get(i).path())) {
                List<Part> parts = survey(file, view, i);
                proof.onSegment(parts, false);
                IntactBatches intact = new IntactBatches(file, parts, copiedEnd);
                for (Optional<ByteBuffer> batch = intact.nextUpTo(Long.MAX_VALUE);
                        batch.isPresent() && proof.needsMore();
                        batch = intact.nextUpTo(Long.MAX_VALUE)) {
                    proof.onIntact(batch.get(), batch.get());
                    pace.spent(batch.get().limit());
                }
            }
        }
        proof.objection().ifPresent(reason -> LOG.atWarn()
                .addKeyValue("directory", directory)
                .addKeyValue("reason", reason)
                .log("A repair keeps the intact batches instead of taking the source's copy"));
        return proof.objection().isEmpty();
    }

    private List<Part> survey(SegmentReader file, SegmentedView view, int index) throws IOException, Pace.Stopped {
        Segment segment = view.segments().get(index);
        return new Survey(file, segment.size(), segment.baseOffset(), view.endOffsetOf(index))
                .run(true, batch -> {}, pace)
                .parts();
    }

    private long removedEnd(Refill refill) {
        return refill.removals().stream()
                .filter(removals -> isCompacted())
                .mapToLong(Removals::endOffset)
                .max()
                .orElse(RepairCommit.SAME_COMPACTION);
    }

    private void install(
            Examination exam, int from, int to, Staging staging, List<DamagedRange> ranges, long removedEnd)
            throws IOException, Pace.Stopped {
        commit.replace(exam.view(), from, to, staging, ranges, removedEnd);
        repaired += ranges.isEmpty() ? 1 : 0;
        (ranges.isEmpty() ? LOG.atWarn() : LOG.atError().addKeyValue("ranges", ranges))
                .addKeyValue("segment", exam.segment().path())
                .log(ranges.isEmpty() ? "Repaired a damaged segment" : "A damaged segment is not fully repaired");
    }

    /** The ranges of a segment that keeps its batches. A loss may extend beyond its placeholders, and stays at least until the ledger has it. */
    private static List<DamagedRange> unchanged(Examination exam, boolean wait) {
        List<DamagedRange> holes = exam.ranges(Kind.PLACEHOLDER);
        List<DamagedRange> losses = exam.knownRanges().stream()
                .filter(known -> known.state() == State.LOST
                        || (!known.isPending()
                                && holes.stream()
                                        .anyMatch(hole -> known.overlaps(hole.startOffset(), hole.endOffset()))))
                .toList();
        return merge(settle(exam, holes, wait), losses);
    }

    /** Joins the ranges that overlap, so that the many gaps of a compacted donor are one loss. */
    private static List<DamagedRange> merge(List<DamagedRange> holes, List<DamagedRange> losses) {
        List<DamagedRange> merged = new ArrayList<>();
        for (DamagedRange next : Stream.concat(holes.stream(), losses.stream())
                .sorted(Comparator.comparingLong(DamagedRange::startOffset))
                .toList()) {
            int last = merged.size() - 1;
            if (last >= 0 && merged.get(last).overlaps(next.startOffset(), next.endOffset())) {
                merged.set(last, merged.get(last).joinedWith(next));
            } else {
                merged.add(next);
            }
        }
        return merged;
    }

    /** Gives each hole its state. Placeholders that were copied from a leader stand for a loss that the leader had established. */
    private static List<DamagedRange> settle(Examination exam, List<DamagedRange> holes, boolean wait) {
        List<DamagedRange> earlier = new ArrayList<>(exam.knownRanges());
        earlier.addAll(exam.ranges(Kind.DAMAGED));
        List<DamagedRange> settled = new ArrayList<>();
        for (DamagedRange hole : holes) {
            long affectedOffset = hole.affectedOffset();
            State state = State.COPIED;
            boolean undecided = false;
            for (DamagedRange known : earlier) {
                if (known.overlaps(hole.startOffset(), hole.endOffset())) {
                    undecided |= known.isPending();
                    state = known.state();
                    if (known.affectedOffset() < known.startOffset()) {
                        affectedOffset = Math.min(affectedOffset, known.affectedOffset());
                    }
                }
            }
            if (undecided) {
                state = wait ? State.PENDING : State.LOST;
            }
            if (hole.endOffset() > exam.view().startOffset()) {
                settled.add(new DamagedRange(hole.startOffset(), hole.endOffset(), affectedOffset, state));
            }
        }
        return settled;
    }

    private static boolean offersAny(Refill refill, List<DamagedRange> ranges) throws Pace.Stopped {
        for (DamagedRange range : ranges) {
            if (refill.offersAnyOf(range.startOffset(), range.endOffset())) {
                return true;
            }
        }
        return false;
    }

    private boolean mustWait(Refill refill) {
        refill.obstacle().ifPresent(this::onObstacle);
        return refill.obstacle().isPresent();
    }

    private List<Donor> reliableDonors() {
        return donors.get().stream().filter(donor -> !donor.mayHaveDiverged()).toList();
    }

    private Refill refill(List<Donor> from) {
        SegmentedView view = log.view();
        return new Refill(from, view.epochs(), view.startOffset(), offset -> epochAfter(view, offset), pace)
                .with(this::acceptsGaps);
    }

    private static int epochAfter(SegmentedView view, long offset) {
        try {
            Optional<LogSlice> batch = view.readForRepair(Math.min(offset, view.endOffset()), Long.MAX_VALUE, 1);
            if (batch.isEmpty()) {
                return Integer.MAX_VALUE;
            }
            batch.get().close();
            long found = batch.get().firstBatchOffset();
            List<DamagedRange> hole = view.damageIn(found, found + 1);
            return hole.isEmpty()
                    ? view.epochAt(found)
                    : epochAfter(view, hole.get(0).endOffset());
        } catch (StorageFault alsoDamaged) {
            return view.lastEpoch();
        }
    }
}
