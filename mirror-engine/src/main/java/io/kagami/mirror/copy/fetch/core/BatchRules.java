package io.kagami.mirror.copy.fetch.core;

import io.kagami.log.core.BatchWalker.Walk;
import io.kagami.mirror.core.EpochFence;
import io.kagami.mirror.core.EpochFence.Action;
import io.kagami.mirror.core.Failure;
import io.kagami.protocol.status.StatusCode;

/** May the batches of an answer be appended? Asked after the walk (length, magic, CRC, order) and before the append. */
public final class BatchRules {
    private BatchRules() {}

    /**
     * @param askedOffset offset the fetch began at: the local log end when the append runs
     * @param askedEpoch epoch of the batch before it, -1 when unknown
     * @param localEmpty whether the local log will be empty then
     * @param metadataEpoch source leader epoch as we know it, -1 when unknown
     * @param localEpoch local leader epoch
     */
    public record Facts(long askedOffset, int askedEpoch, boolean localEmpty, int metadataEpoch, int localEpoch) {}

    /** What to do with the batches. */
    public sealed interface Verdict {
        /** Only the beginning of a batch was sent: ask again. */
        record Nothing() implements Verdict {}

        /**
         * Append the first {@code bytes}.
         *
         * @param restartAt offset to put the empty log at first because the batch begins below the source's log start; -1 = no need
         * @param raiseTo local leader epoch to reach meanwhile, -1 = no need
         */
        record Append(int bytes, long restartAt, int raiseTo) implements Verdict {}

        /** Raise the local leader epoch first. */
        record Fence() implements Verdict {}

        /** The batches are newer than what we know of the source's leader: refresh metadata and ask again. */
        record RefreshMetadata(String text) implements Verdict {}

        record Failed(Failure failure) implements Verdict {}
    }

    public static Verdict judge(Walk walk, Facts facts) {
        if (walk.batches() == 0) {
            return walk.fault() == null
                    ? new Verdict.Nothing()
                    : new Verdict.Failed(Failure.retryable(StatusCode.CORRUPT_BATCH.of("reason", walk.fault())));
        }
        long restartAt = -1;
        if (walk.firstOffset() < facts.askedOffset()) {
            if (!facts.localEmpty()) {
                // it may have lost its newest records and written others
                return new Verdict.Failed(Failure.realign(
                        StatusCode.BATCH_OVERLAPS.of("offset", facts.askedOffset(), "baseOffset", walk.firstOffset())));
            }
            if (walk.nextOffset() <= facts.askedOffset()) {
                return new Verdict.Failed(Failure.retryable(
                        StatusCode.BATCH_TOO_LOW.of("offset", facts.askedOffset(), "endOffset", walk.nextOffset())));
            }
            restartAt = walk.firstOffset();
        }
        if (walk.firstEpoch() >= 0 && walk.firstEpoch() < facts.askedEpoch()) {
            return new Verdict.Failed(Failure.realign(StatusCode.EPOCH_OUT_OF_ORDER.of(
                    "epoch", walk.firstEpoch(), "offset", walk.firstOffset(), "previous", facts.askedEpoch())));
        }
        if (facts.metadataEpoch() >= 0 && walk.maxEpoch() > facts.metadataEpoch()) {
            return new Verdict.RefreshMetadata("a batch has leader epoch " + walk.maxEpoch()
                    + ", but the last known source leader epoch is " + facts.metadataEpoch());
        }
        EpochFence.Verdict fence = EpochFence.judge(walk.maxEpoch(), facts.metadataEpoch(), facts.localEpoch());
        if (fence.action() == Action.FAIL) {
            return new Verdict.Failed(Failure.permanent(fence.cause()));
        }
        if (fence.action() == Action.FENCE) {
            return new Verdict.Fence();
        }
        EpochFence.requireCovered(walk.maxEpoch(), facts.localEpoch());
        return new Verdict.Append(walk.validBytes(), restartAt, fence.target());
    }
}
