package io.kagami.mirror.core.align;

import io.kagami.mirror.core.OffsetRules.EpochAnswer;
import java.util.Optional;

/**
 * Up to where two logs are the same, by their leader epochs (KIP-279): the source is asked for the end of our last epoch below the cut, and
 * with each answer the cut sinks, until both sides know the epoch. Every question is for a lower epoch than the one before. Nothing is
 * cut here. Records without epochs (formats v0/v1) can't be compared: they count as common when nothing above them contradicts.
 */
public final class CutSearch {
    private CutSearch() {}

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
        /** Ask the source for the end of the epoch; nothing from {@code cut} on is common. */
        record Ask(int epoch, long cut) implements Step {}

        /** Everything below the offset is common. It lies below the log start if the logs diverge in deleted records, and is 0 if they do so at an unknown offset. */
        record Cut(long offset) implements Step {}

        /** No Kafka leader answers like this. */
        record Lie(String text) implements Step {}
    }

    /** @param bound offset from which on nothing is taken for common, whatever the epochs say */
    public static Step begin(Local local, long bound) {
        long cut = Math.min(bound, local.end());
        if (cut == local.start() && cut == local.end() && local.lastEpoch() >= 0) {
            return new Step.Ask(local.lastEpoch(), cut);
        }
        if (cut <= local.start() || local.lastEpoch() < 0) {
            return new Step.Cut(cut);
        }
        int epoch = local.lastEpoch();
        long begins = local.end();
        while (true) {
            Optional<EpochAnswer> lower = below(local, epoch);
            if (lower.isEmpty() || lower.get().endOffset() < cut) {
                return new Step.Ask(epoch, cut);
            }
            if (lower.get().endOffset() >= begins) {
                return new Step.Cut(cut); // older than all epochs
            }
            epoch = lower.get().epoch();
            begins = lower.get().endOffset();
        }
    }

    /** @param answer of the source to the question; -1/-1 when it knows no such epoch */
    public static Step next(Local local, Step.Ask asked, EpochAnswer answer) {
        if (answer.epoch() < 0 || answer.endOffset() < 0) {
            return lower(local, asked, below(local, asked.epoch()));
        }
        if (answer.epoch() > asked.epoch()) {
            return new Step.Lie("the source responded to a request for the end offset of epoch " + asked.epoch()
                    + " with the larger epoch " + answer.epoch());
        }
        if (local.lastEpoch() < 0) {
            // An empty log without epochs: a shorter source has diverged at an unknown offset.
            return new Step.Cut(answer.endOffset() < asked.cut() ? 0 : asked.cut());
        }
        if (answer.epoch() == asked.epoch()) {
            return new Step.Cut(Math.min(asked.cut(), answer.endOffset()));
        }
        Optional<EpochAnswer> ours = local.history().floor(answer.epoch());
        if (ours.isEmpty() || ours.get().endOffset() <= local.start()) {
            // The oldest epoch of the history may have begun anywhere in the deleted records.
            return new Step.Cut(0);
        }
        if (ours.get().epoch() == answer.epoch()) {
            long end = Math.min(answer.endOffset(), ours.get().endOffset());
            return new Step.Cut(Math.min(asked.cut(), end));
        }
        return lower(local, asked, ours);
    }

    private static Optional<EpochAnswer> below(Local local, int epoch) {
        return epoch <= 0 ? Optional.empty() : local.history().floor(epoch - 1);
    }

    private static Step lower(Local local, Step.Ask asked, Optional<EpochAnswer> ours) {
        if (ours.isEmpty() || ours.get().endOffset() <= local.start()) {
            return new Step.Cut(0);
        }
        if (ours.get().endOffset() >= asked.cut()) {
            return new Step.Cut(asked.cut()); // older than all epochs
        }
        return new Step.Ask(ours.get().epoch(), ours.get().endOffset());
    }
}
