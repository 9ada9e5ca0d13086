package io.kagami.log.repair;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.segment.BatchScan;
import io.kagami.log.segment.HeaderCorrection;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds batches whose leader epoch is not between those of their neighbors. It is for a segment whose checksum cannot reveal them, because other
 * bytes are damaged too. A leader that believed such an epoch would make its followers truncate their intact batches.
 */
public final class EpochOrder implements Survey.Visitor {
    private static final int NO_EPOCH = -1;

    private final List<HeaderCorrection> corrections = new ArrayList<>();
    private final ByteBuffer held = ByteBuffer.allocate(BatchHeader.MAGIC_END);
    private long heldPosition = -1;
    private int earlierEpoch;

    /** @param epochBefore that of the last batch before the segment, or -1 */
    public EpochOrder(int epochBefore) {
        this.earlierEpoch = epochBefore;
    }

    @Override
    public void onBatch(BatchScan batch) {
        checkHeld(BatchHeader.leaderEpoch(batch.header(), batch.at()));
        held.put(0, batch.header(), batch.at(), BatchHeader.MAGIC_END);
        heldPosition = batch.position();
    }

    /**
     * Checks the segment's last batch, and returns all corrections.
     *
     * @param epochAfter an upper bound for the epoch of that batch, or -1
     */
    public List<HeaderCorrection> finish(int epochAfter) {
        checkHeld(epochAfter);
        return List.copyOf(corrections);
    }

    private void checkHeld(int nextEpoch) {
        if (heldPosition < 0) {
            return;
        }
        int found = BatchHeader.leaderEpoch(held, 0);
        earlierEpoch = corrected(found, nextEpoch);
        if (earlierEpoch != found) {
            ByteBuffer header = ByteBuffer.wrap(held.array().clone());
            corrections.add(new HeaderCorrection(heldPosition, header.putInt(BatchHeader.LOG_OVERHEAD, earlierEpoch)));
        }
    }

    /** Neighbors that contradict each other prove nothing. */
    private int corrected(int epoch, int nextEpoch) {
        if (epoch == NO_EPOCH || nextEpoch < Math.max(0, earlierEpoch)) {
            return epoch;
        }
        if (epoch > nextEpoch) {
            return Integer.bitCount(epoch ^ earlierEpoch) == 1 ? earlierEpoch : nextEpoch;
        }
        return Math.max(epoch, earlierEpoch);
    }
}
