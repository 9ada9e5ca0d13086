package io.kagami.mirror.failover.stop.core;

import java.util.Optional;

/**
 * The state machine of a stop command. Once the stop is recorded, the partitions finish it on their own, and the command only watches them.
 *
 * @param sinceMs when the command began or, once the stop is recorded, when it last made progress
 * @param polledAtMs when the progress was last counted
 * @param inspectedAtMs when the leaders were last asked why they wait
 * @param released the writable partitions plus the receipts
 * @param steps see {@link StopRules#stepsDone}. Their number is bounded, so a blocked stop still times out.
 */
public record StopState(Step step, long sinceMs, long polledAtMs, long inspectedAtMs, long released, long steps) {
    /** How long a failover waits for the successors of failed leaders before it needs {@code --force}. */
    public static final long ELECTION_MS = 12_000;

    /** A dry run only waits for partitions that are being created. */
    public static final long CREATION_MS = 2_000;

    /** After this time without progress, the command reports what is unfinished. */
    static final long IDLE_MS = 30_000;

    static final long POLL_MS = 1_000;
    static final long INSPECT_MS = 2_000;
    static final long INSPECT_MAX_MS = 10_000;

    public enum Step {
        /** Reads the statuses, and acts on their assessment unless a partition is undecided. */
        ADMIT,
        /** The same after a pause. An earlier status proves nothing about a partition that has failed since. */
        READMIT,
        /** Waits for the receipts. */
        AWAIT,
        /** Counts the writable partitions and the receipts. */
        POLL,
        /** Asks the leaders how far they are, and what they wait for. */
        INSPECT,
        REPORT,
        END
    }

    public static StopState begin(long nowMs) {
        return new StopState(Step.ADMIT, nowMs, nowMs, nowMs, 0, 0);
    }

    private StopState to(Step next) {
        return new StopState(next, sinceMs, polledAtMs, inspectedAtMs, released, steps);
    }

    /** How long a slow leader may take for its statuses, beyond the usual timeout. */
    public long patienceMs(long limitMs, long nowMs) {
        return step == Step.ADMIT ? 0 : sinceMs + limitMs - nowMs;
    }

    /** Empty once the command must go on without the undecided partitions. */
    public Optional<StopState> afterUndecided(long limitMs, long nowMs) {
        return nowMs < sinceMs + limitMs ? Optional.of(to(Step.READMIT)) : Optional.empty();
    }

    public static StopState recorded(long nowMs) {
        return begin(nowMs).to(Step.AWAIT);
    }

    /** @param allowanceMs the additional time for a request to all leaders of a large mirror */
    public Optional<StopState> interruption(long allowanceMs, long nowMs) {
        return step == Step.AWAIT && nowMs - polledAtMs >= Math.max(POLL_MS, allowanceMs / 10)
                ? Optional.of(to(Step.POLL))
                : Optional.empty();
    }

    public StopState afterPoll(long nowReleased, long allowanceMs, long nowMs) {
        long progressAtMs = nowReleased > released ? nowMs : sinceMs;
        Step next = Step.AWAIT;
        if (nowMs - progressAtMs >= IDLE_MS + 2 * allowanceMs) {
            next = Step.REPORT;
        } else if (nowMs - Math.max(progressAtMs, inspectedAtMs)
                >= Math.min(INSPECT_MAX_MS, INSPECT_MS + allowanceMs)) {
            next = Step.INSPECT;
        }
        return new StopState(next, progressAtMs, nowMs, inspectedAtMs, Math.max(released, nowReleased), steps);
    }

    /** Many partitions take each step together, so a slow disk can keep a stop from releasing any for a long time. */
    public StopState afterInspection(long nowSteps, long nowMs) {
        return new StopState(
                Step.AWAIT, nowSteps > steps ? nowMs : sinceMs, polledAtMs, nowMs, released, Math.max(steps, nowSteps));
    }

    /** All topics have their receipts. */
    public StopState finished() {
        return to(Step.REPORT);
    }

    public StopState ended() {
        return to(Step.END);
    }
}
