package io.kagami.mirror.core;

import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;

/**
 * Keeps the local leader epoch at or above every mirrored epoch. A consumer that holds a committed epoch above its metadata's refreshes
 * metadata for ever, so no batch is appended whose epoch the local leader has not passed.
 */
public final class EpochFence {
    /** Distance that a raise puts between the source's epoch and ours; ten source elections cost about one raise. */
    public static final int HEADROOM = 10;
    /** A source epoch above (local - this) asks for a raise in the background. */
    public static final int THRESHOLD = 3;
    /** Above this a source epoch is not followed. */
    public static final int EPOCH_MAX = 1 << 30;
    /** A larger jump at once is taken for a mistake (another cluster, a restored one). */
    public static final int JUMP_MAX = 100_000;

    /** The source's unseen elections that a stop allows for. It is far below {@link #JUMP_MAX}, so a chained mirror follows. */
    public static final int STOP_MARGIN = 1_000;

    private EpochFence() {}

    /** What to do with batches of an epoch. */
    public enum Action {
        /** Append. */
        APPEND,
        /** Append, and raise the local epoch to the target meanwhile. */
        APPEND_AND_RAISE,
        /** Do not append: raise the local epoch to the target first. */
        FENCE,
        /** Do not append: the partition fails with the cause. */
        FAIL
    }

    /** @param target epoch to raise to, -1 when there is nothing to raise */
    public record Verdict(Action action, int target, Notice cause) {}

    /** First local epoch of a new mirror partition; an unknown source epoch (-1) counts as 0. */
    public static int initial(int sourceEpoch) {
        return Math.addExact(Math.max(0, sourceEpoch), HEADROOM);
    }

    /** Null, or why a source epoch can't be followed at the start of a partition. */
    public static Notice refusal(int sourceEpoch) {
        return sourceEpoch > EPOCH_MAX ? StatusCode.EPOCH_TOO_HIGH.of("epoch", sourceEpoch, "limit", EPOCH_MAX) : null;
    }

    /**
     * @param batchEpoch largest epoch of the batches at hand, -1 when they have none
     * @param metadataEpoch source leader epoch as metadata has it, -1 when unknown
     * @param localEpoch local leader epoch
     */
    public static Verdict judge(int batchEpoch, int metadataEpoch, int localEpoch) {
        int source = Math.max(batchEpoch, metadataEpoch);
        if (source > EPOCH_MAX) {
            return new Verdict(Action.FAIL, -1, refusal(source));
        }
        if (Math.subtractExact((long) source, localEpoch) > JUMP_MAX) {
            return new Verdict(
                    Action.FAIL,
                    -1,
                    StatusCode.EPOCH_JUMPED.of("epoch", source, "destination", localEpoch, "limit", JUMP_MAX));
        }
        int target = initial(source);
        if (batchEpoch > localEpoch) {
            return new Verdict(Action.FENCE, target, null);
        }
        if (source > localEpoch - THRESHOLD && target > localEpoch) {
            return new Verdict(Action.APPEND_AND_RAISE, target, null);
        }
        return new Verdict(Action.APPEND, -1, null);
    }

    /** The invariant of all this: nothing mirrored has an epoch that the local leader has not reached. */
    public static void requireCovered(int mirroredEpoch, int localEpoch) {
        if (mirroredEpoch > localEpoch) {
            throw new IllegalStateException("a batch of leader epoch " + mirroredEpoch
                    + " must not be appended under the local epoch " + localEpoch);
        }
    }

    /** Whether alignment must end in EPOCH_FENCING. */
    public static boolean tooLow(int sourceEpoch, int localEpoch) {
        return sourceEpoch > localEpoch - THRESHOLD;
    }

    /**
     * The epoch in which a stopped partition becomes writable. A redirected client ignores metadata with a lower epoch than it
     * has seen, and the source can elect leaders after the last contact. From half of {@link #EPOCH_MAX} the margin is left out, so
     * that repeated stops cannot exhaust the epochs.
     */
    public static int handOver(int lastBatchEpoch, int localEpoch) {
        int highest = Math.max(lastBatchEpoch, localEpoch);
        return Math.addExact(highest, highest < EPOCH_MAX / 2 ? STOP_MARGIN : 1);
    }
}
