package io.kagami.broker.partition.core;

import io.kagami.log.LogView;
import io.kagami.log.LogView.EpochEnd;
import java.util.Optional;

/** Finds where a follower's log departs from the leader's, by leader epochs (KIP-101, KIP-279). It can take several fetches. */
public final class Divergence {
    private Divergence() {}

    /**
     * On the leader: the end of its last epoch that is not above the follower's, unless the follower's log is a prefix of the leader's.
     *
     * @param lastEpoch of the follower's last batch, or -1
     */
    public static Optional<EpochEnd> find(LogView leader, long fetchOffset, int lastEpoch) {
        if (lastEpoch < 0) {
            return Optional.empty();
        }
        EpochEnd end = endOf(leader, lastEpoch);
        return end.epoch() < lastEpoch || end.endOffset() < fetchOffset ? Optional.of(end) : Optional.empty();
    }

    /** On the follower: the offset to truncate to, given the leader's result. */
    public static long truncationOffset(LogView follower, EpochEnd ofLeader) {
        return Math.min(ofLeader.endOffset(), endOf(follower, ofLeader.epoch()).endOffset());
    }

    private static EpochEnd endOf(LogView log, int epoch) {
        if (log.lastEpoch() < 0) {
            return new EpochEnd(epoch, log.endOffset());
        }
        return log.endOfEpoch(Math.min(epoch, log.lastEpoch())).orElseThrow();
    }
}
