package io.kagami.broker.metadata.core;

/**
 * What a replica must remove from its log: everything from the offset on, and every batch of a higher epoch.
 *
 * <p>Leader epochs cannot tell where the replicas of a mirror partition diverge, because its batches keep the source's epochs. Its leader
 * therefore names the truncations in the metadata log.
 *
 * @param lastEpoch of the leader's batch before the offset; {@link #RESTART} if the log is emptied and starts at the offset
 */
public record Truncation(long offset, int lastEpoch) {
    private static final int RESTART = Integer.MIN_VALUE;

    public static Truncation restartAt(long offset) {
        return new Truncation(offset, RESTART);
    }

    public boolean restarts() {
        return lastEpoch == RESTART;
    }

    /** The effect of this truncation followed by the next, without an append in between. */
    Truncation then(Truncation next) {
        return next.restarts()
                ? next
                : new Truncation(Math.min(offset, next.offset), Math.min(lastEpoch, next.lastEpoch));
    }
}
