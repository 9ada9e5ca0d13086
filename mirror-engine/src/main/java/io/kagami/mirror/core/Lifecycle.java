package io.kagami.mirror.core;

import static io.kagami.mirror.core.Origin.ALIGNMENT;
import static io.kagami.mirror.core.Origin.EPOCH_BUMP;
import static io.kagami.mirror.core.Origin.FAILURE;
import static io.kagami.mirror.core.Origin.FETCH;
import static io.kagami.mirror.core.Origin.START;
import static io.kagami.mirror.core.Origin.UNCLEAN_ELECTION;
import static io.kagami.mirror.core.Origin.UNSETTLED_RECOVER;
import static io.kagami.mirror.core.Phase.EPOCH_FENCING;
import static io.kagami.mirror.core.Phase.FAILED;
import static io.kagami.mirror.core.Phase.LOG_ALIGNMENT;
import static io.kagami.mirror.core.Phase.MIRRORING;
import static io.kagami.mirror.core.Phase.PAUSED;
import static io.kagami.mirror.core.Phase.PAUSING;
import static io.kagami.mirror.core.Phase.STOPPED;
import static io.kagami.mirror.core.Phase.STOPPING;
import static io.kagami.mirror.core.Phase.ULE_RECOVERY;

import io.kagami.mirror.core.Decision.Illegal;
import io.kagami.mirror.core.Decision.Step;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The life of one mirror partition. A partition that was never seen has the state null ("none"). Re-entering the same state is always
 * legal and runs its action again, which is how a restart and a leader change resume.
 */
public final class Lifecycle {
    /** Where the pauses of a failure that is retried for ever stop growing: a few seconds by default. */
    private static final int ENDLESS_ATTEMPTS = 6;

    /** Target state to the states it may be entered from. */
    private static final Map<Phase, Set<Phase>> FROM = new EnumMap<>(Phase.class);
    /** Targets that may be the first state of a partition. */
    private static final Set<Phase> FROM_NONE = EnumSet.of(LOG_ALIGNMENT, PAUSING, STOPPING, STOPPED, FAILED);
    /** What an alignment remembers of why it was begun, over failures and retries. */
    private static final Set<Origin> KEPT = EnumSet.of(START, FAILURE, UNCLEAN_ELECTION, UNSETTLED_RECOVER);

    static {
        FROM.put(LOG_ALIGNMENT, EnumSet.of(STOPPED, FAILED, PAUSED));
        FROM.put(EPOCH_FENCING, EnumSet.of(LOG_ALIGNMENT, MIRRORING));
        FROM.put(ULE_RECOVERY, EnumSet.of(MIRRORING, PAUSED));
        FROM.put(MIRRORING, EnumSet.of(LOG_ALIGNMENT, EPOCH_FENCING, ULE_RECOVERY, PAUSED, FAILED));
        FROM.put(PAUSING, EnumSet.of(MIRRORING, LOG_ALIGNMENT, EPOCH_FENCING, ULE_RECOVERY, FAILED));
        FROM.put(PAUSED, EnumSet.of(PAUSING));
        FROM.put(STOPPING, EnumSet.complementOf(EnumSet.of(STOPPED)));
        FROM.put(STOPPED, EnumSet.of(STOPPING));
        FROM.put(FAILED, EnumSet.complementOf(EnumSet.of(STOPPED)));
    }

    private Lifecycle() {}

    /** Whether the table has this transition; {@code from} null = none. */
    public static boolean legal(Phase from, Phase to) {
        return from == null
                ? FROM_NONE.contains(to)
                : from == to || FROM.get(to).contains(from);
    }

    /**
     * (Re-)evaluates a partition; the first match wins, and a stop beats a failure.
     *
     * @param emptyLog whether the local log has no records
     * @param retryDelayMs delay to use when a failed partition's timer is armed again; that does not count as an attempt
     */
    public static Decision onDesired(PartitionState s, Desired wanted, boolean emptyLog, long retryDelayMs) {
        Phase phase = s == null ? null : s.phase();
        if (wanted == Desired.STOPPED) {
            if (phase == STOPPED) {
                return new Step(s, List.of(new Effect.Release()));
            }
            if (phase == null && emptyLog) {
                return go(s, STOPPED, null, 0, null, new Effect.Release());
            }
            return go(s, STOPPING, interrupted(s), 0, null, new Effect.Quiesce());
        }
        if (phase == STOPPING) {
            // only an explicit start leaves STOPPED, and what is being stopped gets there first
            return new Step(s, List.of(new Effect.Quiesce()));
        }
        if (wanted == Desired.PAUSED) {
            return switch (phase == null ? MIRRORING : phase) {
                case PAUSED -> new Step(s, List.of());
                case PAUSING -> new Step(s, List.of(new Effect.Quiesce()));
                case STOPPED -> new Illegal("a stopped partition cannot be paused");
                default -> go(s, PAUSING, pausedFrom(s), 0, keptError(s), new Effect.Quiesce());
            };
        }
        if (phase == null || phase == STOPPED) {
            return go(s, LOG_ALIGNMENT, START, 0, null, new Effect.Align());
        }
        return switch (phase) {
            case FAILED -> new Step(s, s.retryAttempt() < 0 ? List.of() : List.of(new Effect.RetryAfter(retryDelayMs)));
            case PAUSED -> resumed(s);
            case PAUSING -> new Step(s, List.of(new Effect.Quiesce()));
            case LOG_ALIGNMENT -> new Step(s, List.of(new Effect.Align()));
            case EPOCH_FENCING -> new Step(s, List.of(new Effect.RaiseEpoch()));
            case ULE_RECOVERY -> new Step(s, List.of(new Effect.Converge()));
            case MIRRORING -> new Step(s, List.of(new Effect.Fetch()));
            case STOPPING, STOPPED -> throw new AssertionError(phase);
        };
    }

    private static Decision resumed(PartitionState s) {
        if (s.origin() == FETCH) {
            return go(s, MIRRORING, null, 0, null, new Effect.Fetch());
        }
        if (s.origin() == UNCLEAN_ELECTION) {
            return go(s, ULE_RECOVERY, null, 0, null, new Effect.Converge());
        }
        if (s.origin() == START || s.origin() == UNSETTLED_RECOVER) {
            return go(s, LOG_ALIGNMENT, causeOnRetry(s.origin()), 0, null, new Effect.Align());
        }
        if (s.origin() == FAILURE || (s.origin() == ALIGNMENT && s.error() != null)) {
            return go(
                    s,
                    FAILED,
                    ALIGNMENT,
                    -1,
                    s.error() == null
                            ? StatusCode.PARTITION_ERROR.of("reason", "the partition had failed before it was paused")
                            : s.error());
        }
        return go(s, LOG_ALIGNMENT, null, 0, null, new Effect.Align());
    }

    /** The two logs agree. The attempt count is kept until an append succeeds, else a failing alignment would be retried at full speed. */
    public static Decision onAligned(PartitionState s, boolean epochTooLow) {
        if (s == null || s.phase() != LOG_ALIGNMENT) {
            return illegal(s, "aligned");
        }
        if (!epochTooLow) {
            return go(s, MIRRORING, null, s.retryAttempt(), null, new Effect.Fetch());
        }
        boolean acceptsEpochJump = onCommand(s);
        return new Step(
                new PartitionState(
                        EPOCH_FENCING,
                        s.stateEpoch(),
                        null,
                        false,
                        acceptsEpochJump,
                        s.retryAttempt(),
                        null,
                        s.recoveryIndex()),
                List.of(new Effect.RaiseEpoch()));
    }

    /** Whether this epoch bump ends the alignment of a start or a recover command, which accepts a jump of the source's epoch. */
    public static boolean acceptsEpochJump(PartitionState s) {
        return s != null && s.acceptsEpochJump();
    }

    /** The source's log is another one from some point on, and the topic allows to follow it. */
    public static Decision onDiverged(PartitionState s) {
        if (s == null || s.phase() != MIRRORING) {
            return illegal(s, "diverged");
        }
        return go(s, ULE_RECOVERY, null, s.retryAttempt(), null, new Effect.StopFetch(), new Effect.Converge());
    }

    /** Every assigned replica ends where the two logs are common. */
    public static Decision onConverged(PartitionState s) {
        if (s == null || s.phase() != ULE_RECOVERY) {
            return illegal(s, "converged");
        }
        return go(s, MIRRORING, null, s.retryAttempt(), null, new Effect.Fetch());
    }

    /** A batch of the source has an epoch above the local leader epoch. */
    public static Decision onEpochTooLow(PartitionState s) {
        if (s == null || s.phase() != MIRRORING) {
            return illegal(s, "epoch too low");
        }
        return go(s, EPOCH_FENCING, null, s.retryAttempt(), null, new Effect.StopFetch(), new Effect.RaiseEpoch());
    }

    public static Decision onEpochRaised(PartitionState s) {
        if (s == null || s.phase() != EPOCH_FENCING) {
            return illegal(s, "epoch raised");
        }
        return go(s, MIRRORING, null, s.retryAttempt(), null, new Effect.Fetch());
    }

    /** An append succeeded: failures before it no longer count. */
    public static Decision onProgress(PartitionState s) {
        if (s == null || s.phase() != MIRRORING) {
            return illegal(s, "progress");
        }
        return go(s, MIRRORING, null, 0, null);
    }

    /** A recopied partition has caught up. This is stored, because a later leader cannot find it out while the source is down. */
    public static Decision onRecopied(PartitionState s) {
        if (s == null || s.phase() != MIRRORING) {
            return illegal(s, "recopied");
        }
        return new Step(
                new PartitionState(
                        MIRRORING, s.stateEpoch(), null, true, false, s.retryAttempt(), null, s.recoveryIndex()),
                List.of());
    }

    /** See {@link #onRecopied}. */
    public static boolean isRecopied(PartitionState s) {
        return s != null && s.recopied();
    }

    /** No fetch and no append is in flight. */
    public static Decision onQuiet(PartitionState s) {
        if (s != null && s.phase() == PAUSING) {
            return go(s, PAUSED, s.origin(), 0, s.error());
        }
        if (s != null && s.phase() == STOPPING) {
            return new Step(s, List.of(new Effect.HandOver()));
        }
        return illegal(s, "quiet");
    }

    public static Decision onHandedOver(PartitionState s) {
        if (s == null || s.phase() != STOPPING) {
            return illegal(s, "handed over");
        }
        return go(s, STOPPED, null, 0, null, new Effect.Release());
    }

    /** The metadata shows that the stop had finished, so the stored state was lost. Clients may have written since: no step of the stop may run again. */
    public static Decision onAlreadyWritable(PartitionState s) {
        if (s == null || s.phase() != STOPPING) {
            return illegal(s, "already writable");
        }
        return go(s, STOPPED, null, 0, StatusCode.STOP_STATE_LOST.of(), new Effect.Release());
    }

    /** See {@link #onAlreadyWritable}. */
    public static boolean wasRolledBack(PartitionState s) {
        return s != null && s.phase() == STOPPED && s.error() != null;
    }

    /** @param jitter in [0, 1) */
    public static Decision onFailure(PartitionState s, Failure failure, RetryPolicy policy, double jitter) {
        if (s != null && (s.phase() == STOPPED || s.phase() == STOPPING)) {
            // what fails at the source no longer matters to a partition that is being stopped; its own steps are
            // retried
            return illegal(s, "failure");
        }
        boolean realign = failure.realign() && (s == null || s.phase() != ULE_RECOVERY);
        Origin before = kept(s) != null ? kept(s) : realign ? ALIGNMENT : interrupted(s);
        // A recover that fails does not settle what an earlier alignment has left open.
        Origin cause = before == UNSETTLED_RECOVER ? ALIGNMENT : before;
        if (failure.permanent()) {
            return go(s, FAILED, cause, -1, failure.cause(), new Effect.StopFetch());
        }
        if (s != null && s.phase() == FAILED) {
            return new Step(s, List.of());
        }
        int attempt = (s == null ? 0 : Math.max(0, s.retryAttempt())) + 1;
        if (failure.endless()) {
            attempt = Math.min(attempt, ENDLESS_ATTEMPTS);
        } else if (!policy.allows(attempt)) {
            Notice last =
                    failure.cause().with(Notice.ATTEMPTS, policy.maxAttempts() == 0 ? null : policy.maxAttempts());
            return go(s, FAILED, cause, -1, last, new Effect.StopFetch());
        }
        return go(
                s,
                FAILED,
                before,
                attempt,
                failure.cause(),
                new Effect.StopFetch(),
                new Effect.RetryAfter(policy.delayMs(attempt, jitter)));
    }

    /** The retry timer of a failed partition fired. */
    public static Decision onRetryDue(PartitionState s, Desired wanted) {
        if (s == null || s.phase() != FAILED || s.retryAttempt() < 0) {
            return illegal(s, "retry");
        }
        return switch (wanted) {
            case STOPPED -> go(s, STOPPING, s.origin(), s.retryAttempt(), null, new Effect.Quiesce());
            case PAUSED -> go(s, PAUSING, pausedFrom(s), 0, s.error(), new Effect.Quiesce());
            case MIRRORING ->
                s.origin() == FETCH
                        ? go(s, MIRRORING, null, s.retryAttempt(), null, new Effect.Fetch())
                        : go(
                                s,
                                LOG_ALIGNMENT,
                                causeOnRetry(kept(s)),
                                s.retryAttempt(),
                                earlierFailure(s),
                                new Effect.Align());
        };
    }

    private static Origin causeOnRetry(Origin kept) {
        return kept == UNSETTLED_RECOVER ? FAILURE : kept;
    }

    /**
     * Applies the recover request at a metadata index exactly once: the index is stored together with the state that it leads to. A partition
     * that is still paused or stopped leaves the request pending.
     */
    public static Decision onRecoverRequest(PartitionState s, long index, boolean recopy) {
        if (s == null || EnumSet.of(PAUSING, PAUSED, STOPPING, STOPPED).contains(s.phase())) {
            return illegal(s, "recover");
        }
        if (s.recoveryIndex() >= index) {
            return new Step(s, List.of());
        }
        PartitionState applied = s.recovered(index);
        return recopy ? onRecopy(applied, Desired.MIRRORING) : onRecover(applied, Desired.MIRRORING);
    }

    /** Whether the partition is FAILED only as the first step of a recopy. */
    public static boolean awaitsRecopy(PartitionState s) {
        return s.phase() == FAILED
                && s.retryAttempt() > 0
                && StatusCode.RECOPYING.of().equals(s.error());
    }

    /** The operator asks for another try; of a partition that has not failed this changes nothing. */
    public static Decision onRecover(PartitionState s, Desired wanted) {
        if (s == null) {
            return illegal(s, "recover");
        }
        if (s.phase() != FAILED || wanted != Desired.MIRRORING) {
            return new Step(s, List.of());
        }
        Origin asked = kept(s) == START ? START : FAILURE;
        return go(s, LOG_ALIGNMENT, asked, 0, earlierFailure(s), new Effect.Align());
    }

    /** Of a failed partition: what an alignment is told of it, so that it can be stopped as easily as before. */
    private static Notice earlierFailure(PartitionState s) {
        return s.unsettled() ? null : s.error();
    }

    /** The operator wants all copied anew: by way of FAILED, from where an alignment on command begins. */
    public static Decision onRecopy(PartitionState s, Desired wanted) {
        if (s == null) {
            return illegal(s, "recopy");
        }
        boolean runs = s.phase() == MIRRORING || s.phase() == EPOCH_FENCING || s.phase() == ULE_RECOVERY;
        if (wanted == Desired.MIRRORING && runs) {
            return go(
                    s, FAILED, FAILURE, 1, StatusCode.RECOPYING.of(), new Effect.StopFetch(), new Effect.RetryAfter(1));
        }
        if (wanted == Desired.MIRRORING && s.phase() == LOG_ALIGNMENT) {
            return go(s, LOG_ALIGNMENT, kept(s) == START ? START : FAILURE, 0, null, new Effect.Align());
        }
        return onRecover(s, wanted);
    }

    /**
     * Whether an alignment is the first of its run, so that the local log proves nothing about the source. That is true until one ends, over
     * failures, pauses and restarts: the state keeps {@link Origin#START} for as long.
     */
    public static boolean firstAlignment(PartitionState s) {
        return s != null && s.phase() == LOG_ALIGNMENT && s.origin() == START;
    }

    /** Whether a partition that is being stopped, or paused, never came to the end of the first alignment of its run. */
    public static boolean neverAligned(PartitionState s) {
        return s != null && s.origin() == START;
    }

    /** Whether the log may end with records that the source never had or has lost, which an alignment has yet to truncate. */
    public static boolean mayHaveForeignRecords(PartitionState s) {
        return s.phase() == STOPPED
                || neverAligned(s)
                || (s.error() != null && s.error().is(StatusCode.TRUNCATION_FAILED));
    }

    /** Whether an operator's own command led to this alignment, so that what he permits counts: not in what errors led to later. */
    public static boolean onCommand(PartitionState s) {
        return s != null && s.phase() == LOG_ALIGNMENT && (s.origin() == START || s.origin() == FAILURE);
    }

    /** Whether a recover command began this alignment, and the partition had failed in an earlier one. */
    public static boolean recoversFailedAlignment(PartitionState s) {
        return onCommand(s) && s.origin() == FAILURE && s.unsettled();
    }

    /** Whether this alignment retries a failed recovery from an unclean election, and so also waits for out-of-sync replicas. */
    public static boolean afterUnclean(PartitionState s) {
        return s != null && s.phase() == LOG_ALIGNMENT && s.origin() == UNCLEAN_ELECTION;
    }

    /** Why the alignment that runs, or failed, was begun; null when an ordinary error led to it. */
    private static Origin kept(PartitionState s) {
        if (recoversFailedAlignment(s)) {
            return UNSETTLED_RECOVER;
        }
        boolean aligning = s != null && (s.phase() == LOG_ALIGNMENT || s.phase() == FAILED);
        return aligning && KEPT.contains(s.origin()) ? s.origin() : null;
    }

    /** The origin of a failure, a pause or a stop that interrupts this state. */
    private static Origin interrupted(PartitionState s) {
        if (s == null) {
            return START; // its run has not begun: what the log holds proves nothing
        }
        if (kept(s) == START
                || kept(s) == UNSETTLED_RECOVER
                || (s.phase() == LOG_ALIGNMENT && kept(s) == UNCLEAN_ELECTION)) {
            return kept(s);
        }
        return switch (s.phase()) {
            case LOG_ALIGNMENT -> ALIGNMENT;
            case EPOCH_FENCING -> EPOCH_BUMP;
            case ULE_RECOVERY -> UNCLEAN_ELECTION;
            case MIRRORING -> FETCH;
            case FAILED -> FAILURE;
            case STOPPED -> START;
            case PAUSING, PAUSED, STOPPING -> s.origin();
        };
    }

    /** A failed alignment stays unsettled during a pause. Its error message tells it from an interrupted one. */
    private static Origin pausedFrom(PartitionState s) {
        Origin origin = interrupted(s);
        return origin == FAILURE && s.unsettled() ? ALIGNMENT : origin;
    }

    private static Notice keptError(PartitionState s) {
        return s != null && s.phase() == FAILED ? s.error() : null;
    }

    private static Decision illegal(PartitionState s, String event) {
        return new Illegal("\"" + event + "\" is not legal in state " + (s == null ? "none" : s.phase()));
    }

    private static Decision go(
            PartitionState s, Phase to, Origin origin, int attempt, Notice error, Effect... effects) {
        Phase from = s == null ? null : s.phase();
        if (!legal(from, to)) {
            return new Illegal("no transition from " + (from == null ? "none" : from) + " to " + to);
        }
        int epoch = s == null ? 0 : s.stateEpoch();
        long recoveryIndex = s == null ? 0 : s.recoveryIndex();
        return new Step(
                new PartitionState(to, epoch, origin, false, false, attempt, error, recoveryIndex), List.of(effects));
    }
}
