package io.kagami.mirror.copy.fetch;

import java.util.OptionalInt;

/** Whether one partition is to be fetched, and by which fetcher. */
final class FetchAssignment {
    private boolean wanted;
    private boolean suspended;
    private SourceFetcher fetcher;
    private long generation;
    private boolean responded;
    private boolean tracked;
    private long sessionOnlyOffset = -1;
    private int leaderErrors;
    private OptionalInt comparedEpoch = OptionalInt.empty();

    void start() {
        wanted = true;
    }

    void stop() {
        wanted = false;
    }

    boolean isWanted() {
        return wanted;
    }

    /** Prevents an assignment until {@link #resume}, while a ledger entry is being written. */
    void suspend() {
        suspended = true;
    }

    void resume() {
        suspended = false;
    }

    boolean needsFetcher() {
        return wanted && fetcher == null && !suspended;
    }

    /** Null while unassigned. */
    SourceFetcher fetcher() {
        return fetcher;
    }

    void assign(SourceFetcher assigned) {
        fetcher = assigned;
    }

    /** Starts a new generation, and returns the previous fetcher or null. */
    SourceFetcher unassign() {
        SourceFetcher previous = fetcher;
        fetcher = null;
        responded = false;
        tracked = false;
        generation++;
        return previous;
    }

    long generation() {
        return generation;
    }

    void onHighWatermark() {
        responded = true;
        tracked = true;
    }

    /** Whether the session has reported the partition and still contains it, so that a response which omits it means that nothing has changed. */
    boolean isTracked() {
        return tracked;
    }

    void onLeftSession() {
        tracked = false;
    }

    /** A catch-up failed at this offset, so the session must fetch it. */
    void keepInSession(long offset) {
        sessionOnlyOffset = offset;
    }

    boolean mayLeaveSession(long offset) {
        return offset != sessionOnlyOffset;
    }

    /** Whether a response has reported the high watermark in this generation. */
    boolean responded() {
        return responded;
    }

    void onServed() {
        leaderErrors = 0;
    }

    void onLeaderError() {
        leaderErrors++;
    }

    /** Consecutive leader errors, for the backoff. */
    int leaderErrors() {
        return leaderErrors;
    }

    void onCompared(OptionalInt leaderEpoch) {
        comparedEpoch = leaderEpoch;
    }

    /** Whether the log was just compared with the leader of this epoch. A comparison counts for one assignment only. */
    boolean takeComparison(int leaderEpoch) {
        boolean compared = comparedEpoch.equals(OptionalInt.of(leaderEpoch));
        comparedEpoch = OptionalInt.empty();
        return compared;
    }
}
