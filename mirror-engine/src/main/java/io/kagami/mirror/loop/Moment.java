package io.kagami.mirror.loop;

/**
 * A time on both of this node's clocks. Its order and its age come from the monotonic one, so a jump of the wall clock changes neither.
 *
 * @param wallMs what the wall clock showed then; -1 for {@link #NEVER}
 */
public record Moment(long wallMs, long elapsedMs) {
    public static final Moment NEVER = new Moment(-1, Long.MIN_VALUE);

    /** The clocks are read one after the other and rounded, so a difference up to this is not a jump. */
    private static final long ROUNDING_MS = 2;

    public static Moment now(MirrorExecutor clock) {
        return new Moment(clock.nowMs(), clock.elapsedMs());
    }

    /** A stored time, perhaps of another node. One in the future shows by how much a clock is wrong at least, and counts as that old. */
    public static Moment stored(long wallMs, MirrorExecutor clock) {
        return wallMs <= 0 ? NEVER : new Moment(wallMs, clock.elapsedMs() - Math.abs(clock.nowMs() - wallMs));
    }

    public boolean isKnown() {
        return elapsedMs != NEVER.elapsedMs;
    }

    public Moment max(Moment other) {
        return other.elapsedMs > elapsedMs ? other : this;
    }

    public long ageMs(MirrorExecutor clock) {
        return isKnown() ? clock.elapsedMs() - elapsedMs : Long.MAX_VALUE;
    }

    /** This time by the wall clock as it is set now, so that its distance from the present is its age; -1 for {@link #NEVER}. */
    public long adjustedMs(MirrorExecutor clock) {
        if (!isKnown()) {
            return -1;
        }
        long adjustedMs = clock.nowMs() - ageMs(clock);
        return Math.abs(adjustedMs - wallMs) <= ROUNDING_MS ? wallMs : adjustedMs;
    }

    /** By how much the wall clock has been set forward since this time; negative if it was set back. */
    public long clockJumpMs(MirrorExecutor clock) {
        return adjustedMs(clock) - wallMs;
    }

    /** As {@link #adjustedMs}, but a forward jump counts as time that has passed: the monotonic clock stands still while the machine is suspended. */
    public long earliestMs(MirrorExecutor clock) {
        return Math.min(wallMs, adjustedMs(clock));
    }
}
