package io.kagami.mirror.forward.leader;

import io.kagami.log.core.ProducerEntry;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.core.SameRecords;
import io.kagami.mirror.core.TailSearch.Verdict;
import io.kagami.mirror.ports.MirrorPartition;
import java.util.concurrent.CompletableFuture;

/**
 * Tells a producer's retry from another batch with the same sequences. Those occur when an old client restarts at sequence 0, or two producers
 * have one ID. Used on the mirror's loop only.
 */
final class RetryCheck {
    private final LeaderContext mirror;
    private final MirrorPartition id;
    private final Runnable onVerdict;

    private Comparison last;
    /** The source has forgotten the producer's batches below this offset, and the client knows that. */
    private long forgottenOffset;

    private static final class Comparison {
        /** Identifies the write. */
        private final CompletableFuture<?> result;

        private final ProducerEntry.Batch copy;
        private Verdict verdict;

        Comparison(PendingWrite write, ProducerEntry.Batch copy) {
            this.result = write.client().result();
            this.copy = copy;
        }
    }

    RetryCheck(LeaderContext mirror, MirrorPartition id, Runnable onVerdict) {
        this.mirror = mirror;
        this.id = id;
        this.onVerdict = onVerdict;
    }

    void onUnknownProducer(long highWatermark) {
        forgottenOffset = highWatermark;
    }

    /** Null while the stored batch is being read. */
    Verdict judge(PendingWrite write, ProducerEntry.Batch copy) {
        if (last != null && last.result == write.client().result() && last.copy.equals(copy)) {
            return last.verdict;
        }
        Comparison started = new Comparison(write, copy);
        last = started;
        if (copy.lastOffset() < forgottenOffset) {
            started.verdict = Verdict.OTHER;
            return started.verdict;
        }
        mirror.onLoop(
                mirror.local().lastBatch(id, copy.lastOffset() + 1),
                stored -> {
                    // The response releases the client's buffer.
                    if (!write.client().result().isDone()) {
                        started.verdict = stored.map(batch ->
                                        SameRecords.judgeRetry(write.client().batch(), batch, copy.firstOffset()))
                                .orElse(Verdict.UNKNOWN);
                        onVerdict.run();
                    }
                },
                failure -> write.queue().onUnsendable("its earlier copy cannot be read", failure));
        return null;
    }

    /** Whether the write was compared with the batch at this offset, with this result. */
    boolean wasJudged(PendingWrite write, long baseOffset, Verdict verdict) {
        return last != null
                && last.result == write.client().result()
                && last.copy.firstOffset() == baseOffset
                && last.verdict == verdict;
    }
}
