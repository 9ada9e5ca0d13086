package io.kagami.mirror.fetch;

import io.kagami.mirror.MirrorExecutor;

/**
 * A time on both of this node's clocks. Its order and its age come from the monotonic one, so a jump of the wall clock changes neither.
 *
 * @param wallMs what the wall clock showed then; -1 for {@link #NEVER}
 */
record Moment(long wallMs, long elapsedMs) {
    static final Moment NEVER = new Moment(-1, Long.MIN_VALUE);

    /** The clocks are read one after the other and rounded, so a difference up to this is not a jump. */
    private static final long ROUNDING_MS = 2;

    static Moment now(MirrorExecutor clock) {
        return new Moment(clock.nowMs(), clock.elapsedMs());
    }

    boolean isKnown() {
        return elapsedMs != NEVER.elapsedMs;
    }

    Moment max(Moment other) {
        return other.elapsedMs > elapsedMs ? other : this;
    }

    long ageMs(MirrorExecutor clock) {
        return isKnown() ? clock.elapsedMs() - elapsedMs : Long.MAX_VALUE;
    }

    /** This time by the wall clock as it is set now, so that its distance from the present is its age; -1 for {@link #NEVER}. */
    long adjustedMs(MirrorExecutor clock) {
        if (!isKnown()) {
            return -1;
        }
        long adjustedMs = clock.nowMs() - ageMs(clock);
        return Math.abs(adjustedMs - wallMs) <= ROUNDING_MS ? wallMs : adjustedMs;
    }
}
