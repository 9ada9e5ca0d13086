package io.kagami.mirror.push.core;

import io.kagami.mirror.core.push.PushProgress;
import io.kagami.protocol.status.Traces;

/**
 * How far the leader of a pushed partition has come. It is ahead of the stored {@link PushProgress} until the next checkpoint.
 *
 * @param confirmed the target has acknowledged everything below, at the expected offsets
 * @param compared the records below were read back, and are equal; never above {@code confirmed}
 * @param leaderEpoch of this cluster's log in the last round, or -1
 */
public record LeaderProgress(long confirmed, long compared, Traces traces, int leaderEpoch) {
    /** A crash forgets at most so many bytes of markers. */
    private static final long UNSTORED_BYTES_MAX = 16 << 10;

    public static LeaderProgress of(PushProgress stored) {
        return new LeaderProgress(stored.confirmedOffset(), stored.verifiedOffset(), stored.traces(), -1);
    }

    /**
     * Where a round begins. A mirror raises the leader epoch when it truncates, and lowers only the stored offsets.
     *
     * @param droppedOffset the records below were dropped because they had been compared
     */
    public LeaderProgress resumed(PushProgress stored, int epoch, long droppedOffset) {
        LeaderProgress known = epoch == leaderEpoch ? this : of(stored);
        return new LeaderProgress(
                Math.max(Math.max(stored.confirmedOffset(), known.confirmed), droppedOffset),
                Math.max(known.compared, droppedOffset),
                known.traces,
                epoch);
    }

    public LeaderProgress confirmedTo(long offset) {
        return new LeaderProgress(offset, compared, traces, leaderEpoch);
    }

    public LeaderProgress comparedTo(long offset) {
        return new LeaderProgress(confirmed, Math.min(confirmed, Math.max(compared, offset)), traces, leaderEpoch);
    }

    public LeaderProgress with(Traces changed) {
        return new LeaderProgress(confirmed, compared, changed, leaderEpoch);
    }

    /** A recover resumes the checks at the difference. An unverifiable record is none, and another leader may be able to check it. */
    public LeaderProgress before(Divergence divergence) {
        long end = divergence instanceof Divergence.Unverifiable ? confirmed : Math.min(confirmed, divergence.offset());
        return new LeaderProgress(end, Math.min(compared, end), traces, leaderEpoch);
    }

    /** Whether its traces should not wait for the next regular checkpoint. */
    public boolean hasNewTraces(PushProgress stored) {
        return !traces.scaled(0).equals(stored.traces().scaled(0))
                || traces.surplusBytes() - stored.traces().surplusBytes() > UNSTORED_BYTES_MAX;
    }

    public boolean isCompared() {
        return compared >= confirmed;
    }

    /** Whether a successor would know all that a handover needs. */
    public boolean isStoredIn(PushProgress stored) {
        return stored.verifiedOffset() == compared && stored.traces().equals(traces);
    }

    /** What a checkpoint would store. */
    public PushProgress over(PushProgress stored) {
        return stored.at(compared, confirmed).truncatedTo(confirmed).with(traces);
    }
}
