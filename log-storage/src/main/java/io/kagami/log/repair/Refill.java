package io.kagami.log.repair;

import io.kagami.log.DamagedRange;
import io.kagami.log.Removals;
import io.kagami.log.clean.Pace;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.BatchWalker;
import io.kagami.log.core.EpochHistory;
import io.kagami.log.core.Placeholders;
import io.kagami.log.repair.Donor.Chunk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongToIntFunction;

/** Fetches ranges of a log from donors, each batch from the first that has it, and checks that the batches belong into the log. Not thread-safe. */
public final class Refill {
    /** Receives a range in offset order. */
    public interface Sink {
        void onBatch(ByteBuffer batch) throws IOException;

        /** No donor has supplied these offsets. */
        void onMissing(long startOffset, long endOffset) throws IOException;
    }

    /** Decides whether a donor's offsets without a record count as supplied. Otherwise they are missing, because the log may have had records there. */
    public interface Gaps {
        boolean areAccepted(Donor donor, Chunk chunk) throws Donor.Unavailable;
    }

    private final List<Donor> donors;
    private final EpochHistory epochs;
    private final long logStartOffset;
    private final LongToIntFunction epochAfter;
    private final Pace pace;
    private final Set<Removals> removals = new HashSet<>();
    private final Set<Donor> suppliers = new LinkedHashSet<>();
    private final List<DamagedRange> incomplete = new ArrayList<>();
    private Gaps gaps = (donor, chunk) -> true;
    /** Whether the gaps of the last chunk are accepted. */
    private boolean accepted;
    /** Whether a donor has had a gap in the current range that is not accepted. */
    private boolean refusedGap;
    /** The first and the end offset of what the current range lacks. */
    private long lacksFrom;

    private long lacksTo;
    private String obstacle;
    private boolean missed;
    /** A donor's batch crosses the border of a range, so a neighbor of that range is misplaced. */
    private boolean overlaps;
    /** The lowest offset above the requested one at which a donor may have something. */
    private long resumeOffset;

    /** @param epochAfter the leader epoch of the first intact batch from an offset on, or a higher one */
    public Refill(
            List<Donor> donors, EpochHistory epochs, long logStartOffset, LongToIntFunction epochAfter, Pace pace) {
        this.donors = new ArrayList<>(donors);
        this.epochs = epochs;
        this.logStartOffset = logStartOffset;
        this.epochAfter = epochAfter;
        this.pace = pace;
    }

    public Refill with(Gaps rule) {
        gaps = rule;
        return this;
    }

    public void copy(long from, long to, Sink sink) throws IOException, Pace.Stopped {
        refusedGap = false;
        lacksFrom = to;
        lacksTo = from;
        long done = from;
        // Offsets below the log start need no copy, but a batch may begin there.
        for (long offset = Math.max(from, logStartOffset); offset < to; ) {
            List<ByteBuffer> batches = new ArrayList<>();
            long reached = fetch(done, offset, to, batches);
            if (reached == offset) {
                offset = resumeOffset;
                continue;
            }
            long next = batches.isEmpty() ? offset : Math.min(offset, BatchHeader.baseOffset(batches.get(0), 0));
            report(done, next, sink);
            for (ByteBuffer batch : batches) {
                if (!accepted) {
                    reportGaps(next, batch, sink);
                }
                sink.onBatch(batch);
                next = BatchHeader.lastOffset(batch, 0) + 1;
            }
            done = reached;
            offset = reached;
        }
        report(done, to, sink);
        if (refusedGap && lacksFrom < lacksTo) {
            incomplete.add(new DamagedRange(lacksFrom, lacksTo, lacksFrom, DamagedRange.State.LOST));
        }
    }

    private void reportGaps(long from, ByteBuffer batch, Sink sink) throws IOException {
        long firstOffset = firstOffset(batch, from);
        report(from, firstOffset, sink);
        if (!isFull(batch)) {
            onLacking(firstOffset, BatchHeader.lastOffset(batch, 0) + 1);
        }
    }

    private void report(long from, long to, Sink sink) throws IOException {
        if (from < to) {
            onLacking(from, to);
            sink.onMissing(from, to);
        }
    }

    private void onLacking(long from, long to) {
        if (to > logStartOffset) {
            missed = true;
            lacksFrom = Math.min(lacksFrom, from);
            lacksTo = to;
        }
    }

    /** The header of a compressed v0 or v1 message tells neither its first offset nor how many records it wraps. */
    private static boolean isWrapper(ByteBuffer batch) {
        return BatchHeader.magic(batch, 0) < 2 && BatchHeader.compression(batch, 0) != 0;
    }

    private static long firstOffset(ByteBuffer batch, long previousEnd) {
        return isWrapper(batch) ? previousEnd : BatchHeader.baseOffset(batch, 0);
    }

    /** Whether the batch is known to have a record at each of its offsets. */
    private static boolean isFull(ByteBuffer batch) {
        return !isWrapper(batch) && BatchHeader.recordCount(batch, 0) > BatchHeader.lastOffsetDelta(batch, 0);
    }

    private static boolean hasGaps(List<ByteBuffer> batches, long from, long to) {
        long next = from;
        for (ByteBuffer batch : batches) {
            if (BatchHeader.baseOffset(batch, 0) > next || !isFull(batch)) {
                return true;
            }
            next = BatchHeader.lastOffset(batch, 0) + 1;
        }
        return next < to;
    }

    /** Keeps the batches with records, up to where a preferred donor resumes, and returns their end. A leading gap is left to the next donor. */
    private long withoutGaps(List<ByteBuffer> batches, long offset, long reached) {
        refusedGap = true;
        batches.removeIf(
                batch -> BatchHeader.recordCount(batch, 0) == 0 || BatchHeader.baseOffset(batch, 0) >= resumeOffset);
        long firstOffset = batches.isEmpty() ? reached : firstOffset(batches.get(0), offset);
        if (firstOffset > offset) {
            resumeOffset = Math.min(resumeOffset, firstOffset);
            return offset;
        }
        return BatchHeader.lastOffset(batches.get(batches.size() - 1), 0) + 1;
    }

    /** Whether a donor has anything of the range. */
    public boolean offersAnyOf(long from, long to) throws Pace.Stopped {
        for (long offset = Math.max(from, logStartOffset); offset < to; offset = resumeOffset) {
            if (fetch(from, offset, to, new ArrayList<>()) > offset || overlaps) {
                return true;
            }
        }
        return false;
    }

    /** Returns the offset up to which one donor has supplied everything. No batch may begin below {@code floor}. */
    private long fetch(long floor, long offset, long to, List<ByteBuffer> batches) throws Pace.Stopped {
        resumeOffset = to;
        for (Donor donor : List.copyOf(donors)) {
            try {
                Chunk chunk = donor.read(offset, to);
                pace.spent(chunk.batches().remaining());
                batches.clear();
                long reached = take(chunk, floor, offset, to, batches);
                accepted = !hasGaps(batches, offset, reached) || gaps.areAccepted(donor, chunk);
                reached = accepted ? reached : withoutGaps(batches, offset, reached);
                if (reached > offset) {
                    removals.add(chunk.removals());
                    suppliers.add(donor);
                    return reached;
                }
            } catch (Donor.Unavailable e) {
                donors.remove(donor);
                if (obstacle == null && !donor.mayHaveDiverged()) {
                    obstacle = e.getMessage();
                }
            }
        }
        return offset;
    }

    private long take(Chunk chunk, long floor, long offset, long to, List<ByteBuffer> batches) {
        if (chunk.startOffset() > offset) {
            resumeOffset = Math.min(resumeOffset, chunk.startOffset());
            return offset;
        }
        ByteBuffer bytes = chunk.batches().slice();
        if (!bytes.hasRemaining()) {
            return Math.max(offset, Math.min(to, chunk.endOffset()));
        }
        int following = epochAfter.applyAsInt(to);
        long reached = offset;
        for (int at = 0;
                reached < to && BatchWalker.faultOrTorn(bytes, at) == null && BatchHeader.crcValid(bytes, at);
                at += BatchHeader.sizeInBytes(bytes, at)) {
            long base = BatchHeader.baseOffset(bytes, at);
            long end = BatchHeader.lastOffset(bytes, at) + 1;
            if (base >= to) {
                return to;
            }
            boolean fits = base >= (batches.isEmpty() ? floor : reached) && end > offset && end <= to;
            boolean placeholder = Placeholders.is(bytes, at);
            if (!placeholder && !hasRightEpoch(BatchHeader.leaderEpoch(bytes, at), end, following, chunk)) {
                break;
            }
            if (!fits || placeholder) {
                overlaps |= !placeholder && end > offset;
                resumeOffset = Math.min(resumeOffset, end > offset ? end : to);
                break;
            }
            batches.add(bytes.slice(at, BatchHeader.sizeInBytes(bytes, at)));
            reached = end;
        }
        return reached;
    }

    /** An offset and an epoch identify a batch. A history that was rebuilt without the damaged batches lacks the epochs that began among them. */
    private boolean hasRightEpoch(int epoch, long batchEnd, int following, Chunk chunk) {
        int known = epochs.epochAt(batchEnd - 1);

        return epoch == known
                || epoch == -1
                || (epoch > known && epoch <= following && batchEnd <= chunk.committedEnd());
    }

    /** Why a donor that may have the missing offsets could not be read. */
    public Optional<String> obstacle() {
        return Optional.ofNullable(obstacle);
    }

    /** For each copied range in which a donor's gaps were not accepted, the offsets from the first to the last one that it lacks. */
    public List<DamagedRange> incomplete() {
        return List.copyOf(incomplete);
    }

    public boolean missedAny() {
        return missed;
    }

    /** The states of compaction in which donors have supplied something. */
    public Set<Removals> removals() {
        return Set.copyOf(removals);
    }

    /** See {@link Donor#beforeInexactUse}. */
    public void beforeInexactUse() throws IOException {
        try {
            for (Donor donor : suppliers) {
                donor.beforeInexactUse();
            }
        } catch (Donor.Unavailable e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
