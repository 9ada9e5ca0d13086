package io.kagami.log.repair;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.segment.BatchScan;
import io.kagami.log.segment.HeaderCorrection;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds batches whose leader epoch is above that of the next one. It is for a segment whose checksum cannot reveal them, because other bytes are
 * damaged too. A leader that believed such an epoch would make its followers truncate their intact batches.
 */
public final class RaisedEpochs implements Survey.Visitor {
    private final List<HeaderCorrection> corrections = new ArrayList<>();
    private final ByteBuffer held = ByteBuffer.allocate(BatchHeader.MAGIC_END);
    private long heldPosition = -1;
    private int earlierEpoch;

    /** @param epochBefore that of the last batch before the segment, or -1 */
    public RaisedEpochs(int epochBefore) {
        this.earlierEpoch = epochBefore;
    }

    @Override
    public void onBatch(BatchScan batch) {
        int next = BatchHeader.leaderEpoch(batch.header(), batch.at());
        if (heldPosition >= 0) {
            int epoch = BatchHeader.leaderEpoch(held, 0);
            if (epoch > next && next >= Math.max(0, earlierEpoch)) {
                epoch = Integer.bitCount(epoch ^ earlierEpoch) == 1 ? earlierEpoch : next;
                ByteBuffer header = ByteBuffer.wrap(held.array().clone());
                corrections.add(new HeaderCorrection(heldPosition, header.putInt(BatchHeader.LOG_OVERHEAD, epoch)));
            }
            earlierEpoch = epoch;
        }
        held.put(0, batch.header(), batch.at(), BatchHeader.MAGIC_END);
        heldPosition = batch.position();
    }

    public List<HeaderCorrection> corrections() {
        return List.copyOf(corrections);
    }
}
