package io.kagami.broker.partition.core;

import io.kagami.broker.metadata.core.Truncation;
import io.kagami.log.LogView;

/** Translates between a log and the truncations in the metadata. */
public final class Truncations {
    private Truncations() {}

    /** On the leader: the truncation that leaves what its log has below the offset, which must be the end of a batch or the log start. */
    public static Truncation at(LogView leader, long endOffset) {
        return endOffset <= leader.startOffset()
                ? Truncation.restartAt(endOffset)
                : new Truncation(endOffset, leader.epochAt(endOffset - 1));
    }

    /** On a replica: the offset to truncate to, unless the truncation restarts the log. It can lie above the log end. */
    public static long offsetIn(LogView replica, Truncation truncation) {
        if (replica.lastEpoch() <= truncation.lastEpoch()) {
            return truncation.offset();
        }
        // Only batches of the old message formats have no epoch, and they precede all others.
        long end = replica.endOfEpoch(Math.max(0, truncation.lastEpoch()))
                .map(found -> truncation.lastEpoch() < 0
                        ? replica.startOfEpoch(found.epoch()).orElse(found.endOffset())
                        : found.endOffset())
                .orElse(replica.startOffset());
        return Math.min(truncation.offset(), end);
    }
}
