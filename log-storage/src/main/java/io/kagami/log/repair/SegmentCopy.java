package io.kagami.log.repair;

import io.kagami.log.core.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/** Stages one donor's batches in place of a whole segment, and has the donor's audit approve each intact batch that they replace. Used once. */
public final class SegmentCopy implements Refill.Sink {
    private static final ByteBuffer NO_BATCH = ByteBuffer.allocate(0);

    private final Staging staging;
    private final IntactBatches intact;
    private final Optional<Donor.Audit> audit;
    private boolean approved = true;

    public SegmentCopy(Staging staging, IntactBatches intact, Optional<Donor.Audit> audit) {
        this.staging = staging;
        this.intact = intact;
        this.audit = audit;
    }

    @Override
    public void onBatch(ByteBuffer batch) throws IOException {
        review(BatchHeader.baseOffset(batch, 0) - 1, NO_BATCH);
        review(BatchHeader.lastOffset(batch, 0), batch);
        staging.add(batch);
    }

    @Override
    public void onMissing(long startOffset, long endOffset) {
        // The caller discards a copy that lacks offsets above the log start.
    }

    /** Returns whether the audit has approved the whole segment. */
    public boolean finish() throws IOException {
        review(Long.MAX_VALUE, NO_BATCH);
        return approved;
    }

    private void review(long lastOffset, ByteBuffer replacement) throws IOException {
        while (approved && audit.isPresent()) {
            Optional<ByteBuffer> replaced = intact.nextUpTo(lastOffset);
            if (replaced.isEmpty()) {
                return;
            }
            approved = audit.get().mayReplace(replaced.get(), replacement);
        }
    }
}
