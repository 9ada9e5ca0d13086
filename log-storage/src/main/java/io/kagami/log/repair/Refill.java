package io.kagami.log.repair;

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

    private final List<Donor> donors;
    private final EpochHistory epochs;
    private final long logStartOffset;
    private final LongToIntFunction epochAfter;
    private final Pace pace;
    private final Set<Removals> removals = new HashSet<>();
    private final Set<Donor> suppliers = new LinkedHashSet<>();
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

    public void copy(long from, long to, Sink sink) throws IOException, Pace.Stopped {
        long done = from;
        // Offsets below the log start need no copy, but a batch may begin there.
        for (long offset = Math.max(from, logStartOffset); offset < to; ) {
            List<ByteBuffer> batches = new ArrayList<>();
            long reached = fetch(done, offset, to, batches);
            if (reached == offset) {
                offset = resumeOffset;
                continue;
            }
            report(
                    done,
                    batches.isEmpty() ? offset : Math.min(offset, BatchHeader.baseOffset(batches.get(0), 0)),
                    sink);
            for (ByteBuffer batch : batches) {
                sink.onBatch(batch);
            }
            done = reached;
            offset = reached;
        }
        report(done, to, sink);
    }

    private void report(long from, long to, Sink sink) throws IOException {
        if (from < to) {
            missed |= to > logStartOffset;
            sink.onMissing(from, to);
        }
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
                long reached = take(chunk, floor, offset, to, batches);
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
