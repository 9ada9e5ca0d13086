package io.kagami.mirror.core.push;

import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Traces;
import java.util.Objects;

/**
 * What the leaders of a pushed partition have stored. All offsets are exclusive.
 *
 * @param verifiedOffset a handover compares the records from here on
 * @param confirmedOffset the target has acknowledged everything below, at the expected offsets
 * @param generation the coordinator epoch of the markers
 * @param owner the elected epoch of the leader whose writes may be in flight, or {@link #NO_OWNER}
 * @param failure null unless the partition has failed
 */
public record PushProgress(
        Origin origin,
        Compaction compaction,
        long verifiedOffset,
        long confirmedOffset,
        int generation,
        int owner,
        Notice failure,
        Fillers fillers,
        Traces traces) {
    public static final int NO_OWNER = -1;

    /** Of a partition that is empty on the target. */
    public static final PushProgress NEW =
            new PushProgress(new Origin(0, 0, 0), new Compaction(Long.MAX_VALUE, 0, 0), 0, 0, 0, NO_OWNER, null);

    /** How long a write without a response is expected to be able to reach the target's log. */
    public static final long FENCE_MS = 30_000;

    /**
     * What the plan has found.
     *
     * @param commonOffset the batches below were mirrored from this target, and stay at a handover
     * @param startOffset the target's end offset; only the push writes from here on
     * @param fillOffset the target is advanced to this log start offset, because it is empty or the source of a relay has deleted the rest; otherwise 0
     */
    public record Origin(long commonOffset, long startOffset, long fillOffset) {}

    /**
     * How far the replicas that have pushed were compacted. Each compacts on its own, so their holes differ.
     *
     * @param leastOffset the target has no record that a tombstone below this offset has deleted
     * @param mostOffset below it, the target may have a marker where another replica still has a replaced record
     * @param lastOffset of the replica that has pushed the unconfirmed offsets
     */
    public record Compaction(long leastOffset, long mostOffset, long lastOffset) {}

    /** A node of an earlier format sends no fillers or traces. */
    public PushProgress {
        fillers = Objects.requireNonNullElse(fillers, Fillers.NONE);
        traces = Objects.requireNonNullElse(traces, Traces.NONE);
    }

    public PushProgress(
            Origin origin,
            Compaction compaction,
            long verifiedOffset,
            long confirmedOffset,
            int generation,
            int owner,
            Notice failure) {
        this(
                origin,
                compaction,
                verifiedOffset,
                confirmedOffset,
                generation,
                owner,
                failure,
                Fillers.NONE,
                Traces.NONE);
    }

    public PushProgress with(Fillers changed) {
        return new PushProgress(
                origin, compaction, verifiedOffset, confirmedOffset, generation, owner, failure, changed, traces);
    }

    public PushProgress with(Traces changed) {
        return new PushProgress(
                origin, compaction, verifiedOffset, confirmedOffset, generation, owner, failure, fillers, changed);
    }

    /** Whether pushes have written all that the target has, so that none of it is the target's own. */
    public boolean isAllPushed() {
        return origin.startOffset() == 0 || traces.continued();
    }

    public PushProgress at(long verified, long confirmed) {
        return new PushProgress(origin, compaction, verified, confirmed, generation, owner, failure, fillers, traces);
    }

    public PushProgress ownedBy(int newGeneration, int newOwner) {
        return new PushProgress(
                origin, compaction, verifiedOffset, confirmedOffset, newGeneration, newOwner, failure, fillers, traces);
    }

    /** @param cause null clears the failure */
    public PushProgress failed(Notice cause) {
        return new PushProgress(
                origin, compaction, verifiedOffset, confirmedOffset, generation, owner, cause, fillers, traces);
    }

    public PushProgress pushedFrom(long compactedOffset) {
        Compaction range = new Compaction(
                Math.min(compaction.leastOffset(), compactedOffset),
                Math.max(compaction.mostOffset(), compactedOffset),
                compactedOffset);
        return new PushProgress(
                origin, range, verifiedOffset, confirmedOffset, generation, owner, failure, fillers, traces);
    }

    /** The markers below the offset go with the records, and are taken to be evenly spread. */
    public PushProgress filledTo(long offset) {
        if (offset <= origin.fillOffset()) {
            return this;
        }
        double kept = offset >= confirmedOffset
                ? 0
                : (double) (confirmedOffset - offset) / (confirmedOffset - origin.fillOffset());
        return new PushProgress(
                new Origin(origin.commonOffset(), origin.startOffset(), offset),
                compaction,
                verifiedOffset,
                confirmedOffset,
                generation,
                owner,
                failure,
                fillers,
                traces.scaled(kept));
    }

    /** The target has lost the offsets from this one on. */
    public PushProgress truncatedTo(long offset) {
        Origin lowered = new Origin(
                Math.min(origin.commonOffset(), offset), Math.min(origin.startOffset(), offset), origin.fillOffset());
        return new PushProgress(
                lowered,
                compaction,
                Math.min(verifiedOffset, offset),
                Math.min(confirmedOffset, offset),
                generation,
                owner,
                failure,
                fillers,
                traces);
    }
}
