package io.kagami.log;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.repair.IntactBatches;
import io.kagami.log.repair.Refill;
import io.kagami.log.repair.Staging;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/** Stages one donor's batches in place of a whole segment, and shows the proof each intact batch that they replace. Used once. */
final class SegmentCopy implements Refill.Sink {
    private static final ByteBuffer NO_BATCH = ByteBuffer.allocate(0);

    private final Staging staging;
    private final IntactBatches intact;
    private final Optional<ReplacementProof> proof;

    SegmentCopy(Staging staging, IntactBatches intact, Optional<ReplacementProof> proof) {
        this.staging = staging;
        this.intact = intact;
        this.proof = proof;
    }

    @Override
    public void onBatch(ByteBuffer batch) throws IOException {
        review(BatchHeader.baseOffset(batch, 0) - 1, NO_BATCH);
        review(BatchHeader.lastOffset(batch, 0), batch);
        if (proof.isPresent()) {
            proof.get().onCopied(batch);
        }
        staging.add(batch);
    }

    @Override
    public void onMissing(long startOffset, long endOffset) {
        // The caller discards a copy that lacks offsets above the log start.
    }

    /** Returns false if the proof has already failed. */
    boolean finish() throws IOException {
        review(Long.MAX_VALUE, NO_BATCH);
        return proof.filter(ReplacementProof::hasFailed).isEmpty();
    }

    private void review(long lastOffset, ByteBuffer replacement) throws IOException {
        while (proof.isPresent() && !proof.get().hasFailed()) {
            Optional<ByteBuffer> replaced = intact.nextUpTo(lastOffset);
            if (replaced.isEmpty()) {
                return;
            }
            proof.get().onIntact(replaced.get(), replacement);
        }
    }
}
