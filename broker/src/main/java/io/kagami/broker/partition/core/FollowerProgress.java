package io.kagami.broker.partition.core;

import java.util.function.LongSupplier;

/** What a leader knows of one follower in the current leader epoch. */
final class FollowerProgress {
    static final long UNKNOWN = -1;

    private long endOffset = UNKNOWN;
    private long startOffset = UNKNOWN;
    private long brokerEpoch = UNKNOWN;
    private boolean serving;
    private long caughtUpMs;
    private long lastFetchMs;
    private long leaderEndAtLastFetch = Long.MAX_VALUE;
    /** When the follower's session last repeated its fetch; null unless that fetch is at the leader's log end. */
    private LongSupplier repeatedMs;

    /** A follower gets the full lag time from the start of the epoch. */
    FollowerProgress(long nowMs) {
        caughtUpMs = nowMs;
    }

    void fetched(FollowerFetch fetch, long leaderEnd, long nowMs) {
        if (fetch.brokerEpoch() < brokerEpoch) {
            return;
        }
        unpark();
        brokerEpoch = fetch.brokerEpoch();
        endOffset = fetch.offset();
        startOffset = fetch.startOffset();
        serving = fetch.serving();
        // Under constant writes a follower is never at the end, but it keeps up if it has all that existed at its
        // previous fetch.
        if (endOffset >= leaderEnd) {
            caughtUpMs = nowMs;
        } else if (endOffset >= leaderEndAtLastFetch) {
            caughtUpMs = Math.max(caughtUpMs, lastFetchMs);
        }
        leaderEndAtLastFetch = leaderEnd;
        lastFetchMs = nowMs;
    }

    /** Whether the last fetch had this offset, and the leader had records for it. */
    boolean lackedRecordsAt(long offset) {
        return endOffset == offset && offset < leaderEndAtLastFetch;
    }

    boolean isLast(FollowerFetch fetch) {
        return fetch.brokerEpoch() == brokerEpoch
                && fetch.offset() == endOffset
                && fetch.startOffset() == startOffset
                && fetch.serving() == serving;
    }

    void park(LongSupplier lastRepeatedMs) {
        countRepeats();
        repeatedMs = lastRepeatedMs;
    }

    /** Later requests of the session no longer show that the follower is caught up. */
    void unpark() {
        countRepeats();
        repeatedMs = null;
    }

    private void countRepeats() {
        if (repeatedMs != null) {
            lastFetchMs = Math.max(lastFetchMs, repeatedMs.getAsLong());
            caughtUpMs = Math.max(caughtUpMs, lastFetchMs);
        }
    }

    long endOffset() {
        return endOffset;
    }

    long startOffset() {
        return startOffset;
    }

    long brokerEpoch() {
        return brokerEpoch;
    }

    boolean serves(long offset, long nowMs, long recentMs) {
        countRepeats();
        return serving && nowMs - lastFetchMs <= recentMs && startOffset <= offset && offset <= endOffset;
    }

    boolean lags(long nowMs, long lagMaxMs) {
        countRepeats();
        return nowMs - caughtUpMs > lagMaxMs;
    }
}
