package io.kagami.mirror.ports;

import io.kagami.protocol.records.PinnedRange;
import io.kagami.protocol.status.KeptId;
import io.kagami.protocol.status.KeptItem.Cause;
import java.time.Duration;
import java.util.Optional;

/**
 * Offsets that have left a partition, or that only the other cluster had, in a replicated log of their own. The log has whole batches and the markers
 * of their transactions, so it can exceed the offsets.
 *
 * @param name see {@link KeptId#range}
 * @param origin its topic may no longer exist
 * @param toOffset exclusive. It rises only after the log has committed the records, so a new range is empty.
 * @param shortened whether it has begun below {@code fromOffset}
 * @param pinned the first batches, if they stay in the bucket
 */
public record KeptRange(
        String name,
        MirrorPartition origin,
        Purpose purpose,
        long begunAtMs,
        long fromOffset,
        long toOffset,
        boolean shortened,
        Optional<PinnedRange> pinned,
        Tally tally) {
    /**
     * @param owner the ID of the push or the undo's stop that still needs the range, and ends it; otherwise 0, -1 for a {@link #DUPLICATE}, or less once it
     *     {@link #isReturnedAfter is returned}
     * @param lifetimeMs for how long after its last growth it is kept; -1 until it is accepted
     * @param bytesMax it expires once its partition's later ranges have this size; -1 without a limit
     */
    public record Purpose(Cause cause, long owner, long lifetimeMs, long bytesMax) {
        public static final long PURGE_LIFETIME_MS_MAX = Duration.ofDays(7).toMillis();

        /** A second copy of a tail, none of whose records may be produced. */
        public static final Purpose DUPLICATE = ownedBy(Cause.TAIL, -1);

        public boolean isOwned() {
            return owner > 0;
        }

        /** No later purge continues such a range, so the undo cannot end the records of a second mistake. */
        public Purpose returnedBy(long stopId) {
            return new Purpose(cause, ~stopId, lifetimeMs, bytesMax);
        }

        /** Whether the stop of an undo that follows this index of the metadata has found all its records in the log. */
        public boolean isReturnedAfter(long index) {
            return ~owner > Math.max(0, index);
        }

        public static Purpose of(Cause cause) {
            return ownedBy(cause, 0);
        }

        public static Purpose ownedBy(Cause cause, long owner) {
            return new Purpose(cause, owner, -1, -1);
        }
    }

    /**
     * @param records those that a {@code read_committed} consumer would get below {@code countedOffset}
     * @param bytes of all batches
     */
    public record Tally(long countedOffset, long records, long bytes) {}

    public KeptId id() {
        return new KeptId(name, fromOffset, toOffset);
    }

    public Cause cause() {
        return purpose.cause();
    }

    public boolean isEmpty() {
        return toOffset <= fromOffset;
    }

    public boolean isCounted() {
        return tally.countedOffset() >= toOffset;
    }

    /** An upper bound, unless the range {@link #isCounted}. */
    public long records() {
        return tally.records() + Math.max(0, toOffset - tally.countedOffset());
    }

    /** The first offset that the log must have. */
    public long logFromOffset() {
        return Math.max(fromOffset, pinned.map(PinnedRange::toOffset).orElse(0L));
    }

    public KeptRange with(Purpose next) {
        return new KeptRange(name, origin, next, begunAtMs, fromOffset, toOffset, shortened, pinned, tally);
    }

    public KeptRange upTo(long offset, Tally next) {
        return new KeptRange(name, origin, purpose, begunAtMs, fromOffset, offset, shortened, pinned, next);
    }

    /** What remains without the records below the offset. It must be counted again, unless each offset has a record. */
    public Optional<KeptRange> from(long offset) {
        if (offset >= toOffset) {
            return Optional.empty();
        } else if (offset <= fromOffset) {
            return Optional.of(this);
        }
        long bytes = Math.round((double) tally.bytes() * (toOffset - offset) / (toOffset - fromOffset));
        boolean dense = isCounted() && tally.records() == toOffset - fromOffset;
        Tally rest = dense ? new Tally(toOffset, toOffset - offset, bytes) : new Tally(offset, 0, bytes);
        return Optional.of(new KeptRange(name, origin, purpose, begunAtMs, offset, toOffset, true, pinned, rest));
    }
}
