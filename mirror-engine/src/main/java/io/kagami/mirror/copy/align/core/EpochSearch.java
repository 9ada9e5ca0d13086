package io.kagami.mirror.copy.align.core;

import io.kagami.mirror.core.OffsetRules.EpochAnswer;
import java.util.Optional;

/**
 * Finds the offset up to which two logs are equal, by their leader epochs (KIP-279). The caller requests the end offset of the last local epoch below a
 * bound, and each response lowers that bound until both logs have the epoch. It truncates nothing. Records of the formats v0 and v1 have no epochs, and
 * count as common unless a later record differs.
 */
public final class EpochSearch {
    private EpochSearch() {}

    /**
     * The local log.
     *
     * @param start log start
     * @param end log end, exclusive
     * @param lastEpoch epoch of the last batch, -1 when unknown
     * @param history its epochs
     */
    public record Local(long start, long end, int lastEpoch, History history) {}

    /** The epochs of the local log. */
    public interface History {
        /** The largest epoch not above this one and its end offset; an epoch older than all may be answered by itself and the oldest's start. */
        Optional<EpochAnswer> floor(int epoch);
    }

    /** What to do next. */
    public sealed interface Step {
        /** Request the end offset of the epoch from the source. No record from {@code bound} on is common. */
        record Lookup(int epoch, long bound) implements Step {}

        /** Everything below the offset is common. It lies below the log start if the logs diverge in deleted records, and is 0 if they do so at an unknown offset. */
        record Common(long offset) implements Step {}

        /** No Kafka leader responds like this. */
        record Invalid(String text) implements Step {}
    }

    /** @param bound offset from which on nothing is taken for common, whatever the epochs say */
    public static Step begin(Local local, long bound) {
        long limit = Math.min(bound, local.end());
        if (limit == local.start() && limit == local.end() && local.lastEpoch() >= 0) {
            return new Step.Lookup(local.lastEpoch(), limit);
        }
        if (limit <= local.start() || local.lastEpoch() < 0) {
            return new Step.Common(limit);
        }
        int epoch = local.lastEpoch();
        long begins = local.end();
        while (true) {
            Optional<EpochAnswer> lower = below(local, epoch);
            if (lower.isEmpty() || lower.get().endOffset() < limit) {
                return new Step.Lookup(epoch, limit);
            }
            if (lower.get().endOffset() >= begins) {
                return new Step.Common(limit); // older than all epochs
            }
            epoch = lower.get().epoch();
            begins = lower.get().endOffset();
        }
    }

    /** @param answer the source's response; -1/-1 when it knows no such epoch */
    public static Step next(Local local, Step.Lookup requested, EpochAnswer answer) {
        if (answer.epoch() < 0 || answer.endOffset() < 0) {
            return lower(local, requested, below(local, requested.epoch()));
        }
        if (answer.epoch() > requested.epoch()) {
            return new Step.Invalid("the source responded to a request for the end offset of epoch " + requested.epoch()
                    + " with the larger epoch " + answer.epoch());
        }
        if (local.lastEpoch() < 0) {
            // An empty log without epochs: a shorter source has diverged at an unknown offset.
            return new Step.Common(answer.endOffset() < requested.bound() ? 0 : requested.bound());
        }
        if (answer.epoch() == requested.epoch()) {
            return new Step.Common(Math.min(requested.bound(), answer.endOffset()));
        }
        Optional<EpochAnswer> ours = local.history().floor(answer.epoch());
        if (ours.isEmpty() || ours.get().endOffset() <= local.start()) {
            // The oldest epoch of the history may have begun anywhere in the deleted records.
            return new Step.Common(0);
        }
        if (ours.get().epoch() == answer.epoch()) {
            long end = Math.min(answer.endOffset(), ours.get().endOffset());
            return new Step.Common(Math.min(requested.bound(), end));
        }
        return lower(local, requested, ours);
    }

    private static Optional<EpochAnswer> below(Local local, int epoch) {
        return epoch <= 0 ? Optional.empty() : local.history().floor(epoch - 1);
    }

    private static Step lower(Local local, Step.Lookup requested, Optional<EpochAnswer> ours) {
        if (ours.isEmpty() || ours.get().endOffset() <= local.start()) {
            return new Step.Common(0);
        }
        if (ours.get().endOffset() >= requested.bound()) {
            return new Step.Common(requested.bound()); // older than all epochs
        }
        return new Step.Lookup(ours.get().epoch(), ours.get().endOffset());
    }
}
