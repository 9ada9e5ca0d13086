package io.kagami.mirror.push.coordinator.core;

import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/**
 * The state machine that begins the push of one topic: it plans, gives the target the planned topic, and stores the push. The coordinator can change
 * during any step. The new one starts again, so every step must be repeatable, and what a deletion would lose is stored before it.
 *
 * @param plan null until there is one
 * @param targetPartitions of the topic that was last observed on the target
 * @param saved whether the configs and group offsets of the topic to delete are stored. They are not read again, because the deletion drops them.
 * @param failure what has ended it with {@link Outcome#FAILED}, or null
 * @param outcome null before the end
 */
public record StartState(
        Step step, Plan plan, int targetPartitions, boolean saved, Retry retry, Outcome outcome, Throwable failure) {
    /** For how long a step is repeated. All steps from OBSERVE to PLAN_AGAIN count as one. It covers an election on either cluster. */
    static final long RETRY_MS = 20_000;

    public enum Step {
        /** Finds whether a running push needs a new topic on the target. */
        CHECK_RUNNING,
        /** Reads both clusters, and changes nothing. */
        PLAN,
        /** Pauses a failed push. Its other partitions would look like active writers, and would reach the new topic. */
        PAUSE,
        /** Keeps the records that only the target has. */
        SALVAGE,
        /** Reads which topic the target has now. Each change of it returns here, because any client can create or delete it meanwhile. */
        OBSERVE,
        /** Stores the configs and group offsets of the topic to delete. */
        SAVE,
        /** Deletes the topic and creates it again. */
        RECREATE,
        CREATE,
        /** Gives a new topic the planned configs, because another client may have created it first. */
        CONFIGURE,
        /** Adds partitions. */
        GROW,
        /** Plans for the prepared topic. That watches it for seconds, so that Kafka has dropped the group offsets of the deleted one. */
        PLAN_AGAIN,
        /** Commits the saved group offsets on the target. */
        RESTORE_OFFSETS,
        /** Reads the target's group offsets again, so that a handover can tell which have changed. */
        READ_GROUPS,
        /** Stores the push. */
        STORE,
        END;

        private boolean prepares() {
            return compareTo(OBSERVE) >= 0 && compareTo(PLAN_AGAIN) <= 0;
        }
    }

    public enum Outcome {
        ALREADY_PUSHED,
        /** A dry run has ended, or the first plan refuses. */
        PLANNED,
        /** The plan for the prepared topic refuses. */
        PREPARED_TOPIC_REFUSED,
        /** The target has accepted a change, but its metadata has not shown that in time. */
        TOPIC_NOT_SHOWN,
        CONFIGS_NOT_SHOWN,
        /** Somebody has added partitions to the topic to delete, and their records are not salvaged. */
        SUPERSEDED,
        FAILED,
        STARTED
    }

    /**
     * @param topicId and {@code partitions} are those of the target's topic; there are no partitions if it does not exist
     * @param interrupted whether an earlier attempt has deleted its predecessor
     */
    public record Plan(Uuid topicId, int partitions, int wantedPartitions, boolean recreates, boolean interrupted) {
        private boolean isReady() {
            return !recreates && !interrupted && partitions == wantedPartitions;
        }
    }

    /** @param due whether this step is a repetition, which waits */
    public record Retry(long deadlineMs, int count, boolean due) {
        /** It doubles with each repetition. */
        public long pauseMs(long firstMs, long maxMs) {
            return due ? Math.min(maxMs, firstMs << Math.min(count - 1, Integer.SIZE)) : 0;
        }
    }

    /** How the push that the metadata has for the topic relates to the one that STORE would store. */
    public enum Stored {
        REPLACEABLE,
        /** An attempt with an unknown outcome has stored it. */
        THIS_ONE,
        OF_OTHER_MIRROR
    }

    /** @param running whether the topic has a push */
    public static StartState begin(boolean running, boolean mayRecreate, long nowMs) {
        StartState first = new StartState(Step.PLAN, null, 0, false, null, null, null)
                .start(running ? Step.CHECK_RUNNING : Step.PLAN, nowMs);
        return running && !mayRecreate ? first.end(Outcome.ALREADY_PUSHED) : first;
    }

    private StartState start(Step next, long nowMs) {
        return to(next, new Retry(nowMs + RETRY_MS, 0, false));
    }

    private StartState to(Step next) {
        return to(next, new Retry(retry.deadlineMs, retry.count, false));
    }

    private StartState to(Step next, Retry nextRetry) {
        return new StartState(next, plan, targetPartitions, saved, nextRetry, null, null);
    }

    private StartState with(Plan nowPlan, int nowPartitions, boolean nowSaved) {
        return new StartState(step, nowPlan, nowPartitions, nowSaved, retry, null, null);
    }

    private StartState end(Outcome how) {
        return end(how, null);
    }

    private StartState end(Outcome how, Throwable cause) {
        return new StartState(Step.END, plan, targetPartitions, saved, retry, how, cause);
    }

    private StartState repeat(long nowMs, StartState tooLate) {
        return nowMs >= retry.deadlineMs
                ? tooLate
                : to(step.prepares() ? Step.OBSERVE : step, new Retry(retry.deadlineMs, retry.count + 1, true));
    }

    public StartState afterCheck(Push running, Uuid targetTopicId, long nowMs) {
        return running.divergence().isEmpty() && running.target().topicId().equals(targetTopicId)
                ? end(Outcome.ALREADY_PUSHED)
                : start(Step.PLAN, nowMs);
    }

    /** The plan refuses, or the command is a dry run. */
    public StartState endWithPlan() {
        return end(Outcome.PLANNED);
    }

    /** @param unpaused whether the topic has a push that is not paused */
    public StartState afterPlan(Plan made, boolean unpaused, long nowMs) {
        Step next;
        if (unpaused) {
            next = Step.PAUSE;
        } else if (made.isReady()) {
            next = Step.STORE;
        } else {
            next = made.recreates ? Step.SALVAGE : Step.OBSERVE;
        }
        return with(made, made.partitions, made.interrupted).start(next, nowMs);
    }

    public StartState afterPause(long nowMs) {
        return start(Step.PLAN, nowMs);
    }

    public StartState afterSalvage(long nowMs) {
        return start(Step.OBSERVE, nowMs);
    }

    /** Only the topic whose records were salvaged is deleted. */
    public StartState afterObservation(Uuid topicId, int partitions) {
        StartState seen = with(plan, partitions, saved);
        boolean planned = topicId.equals(plan.topicId);
        if (partitions == 0) {
            return seen.to(Step.CREATE);
        } else if (planned && plan.recreates) {
            return partitions == plan.partitions ? seen.to(saved ? Step.RECREATE : Step.SAVE) : end(Outcome.SUPERSEDED);
        }
        return planned && !plan.interrupted ? seen.growOrPlan() : seen.to(Step.CONFIGURE);
    }

    private StartState growOrPlan() {
        return to(targetPartitions < plan.wantedPartitions ? Step.GROW : Step.PLAN_AGAIN);
    }

    public StartState afterSave() {
        return with(plan, targetPartitions, true).to(Step.RECREATE);
    }

    /** The target has accepted the request of RECREATE, CREATE or GROW. */
    public StartState afterChange(long nowMs) {
        return repeat(nowMs, end(Outcome.TOPIC_NOT_SHOWN));
    }

    /** @param changed whether the topic lacked a config */
    public StartState afterConfigs(boolean changed, long nowMs) {
        return changed ? repeat(nowMs, end(Outcome.CONFIGS_NOT_SHOWN)) : growOrPlan();
    }

    public StartState afterPlanAgain(boolean refused, long nowMs) {
        return refused ? end(Outcome.PREPARED_TOPIC_REFUSED) : start(saved ? Step.RESTORE_OFFSETS : Step.STORE, nowMs);
    }

    public StartState afterRestore(long nowMs) {
        return start(Step.READ_GROUPS, nowMs);
    }

    public StartState afterGroups(long nowMs) {
        return start(Step.STORE, nowMs);
    }

    public StartState afterStore() {
        return end(Outcome.STARTED);
    }

    /** A pause names the change before it, and so cannot be repeated. A salvage repeats each of its pieces itself. */
    public StartState afterFailure(Throwable cause, long nowMs) {
        StartState failed = end(Outcome.FAILED, cause);
        return cause instanceof Halt || step == Step.PAUSE || step == Step.SALVAGE ? failed : repeat(nowMs, failed);
    }

    public static Stored compare(Push planned, Optional<Push> stored) {
        Push active = stored.filter(Push::isActive).orElse(null);
        if (active == null) {
            return Stored.REPLACEABLE;
        } else if (!active.mirror().equals(planned.mirror())) {
            return Stored.OF_OTHER_MIRROR;
        }
        return active.target().topicId().equals(planned.target().topicId()) ? Stored.THIS_ONE : Stored.REPLACEABLE;
    }

    /** A restore or a deletion can come between two steps, after which this cluster's log is no longer the one to keep. */
    public static boolean isUnchanged(LocalTopic planned, LocalTopic now) {
        return now.topicId().equals(planned.topicId())
                && now.partitions() == planned.partitions()
                && now.desiredIndex() == planned.desiredIndex();
    }
}
