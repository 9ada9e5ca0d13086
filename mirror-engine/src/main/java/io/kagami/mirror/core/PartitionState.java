package io.kagami.mirror.core;

import io.kagami.protocol.status.Notice;

/**
 * Durable state of one mirror partition.
 *
 * @param phase actual state
 * @param stateEpoch grows by one with every accepted change; 0 before the first
 * @param origin what FAILED, a pause or a stop has interrupted, or why LOG_ALIGNMENT began; null in other phases and after an ordinary error
 * @param recopied in MIRRORING: a recopy has caught up
 * @param acceptsEpochJump in EPOCH_FENCING: the epoch bump ends the alignment of a start or a recover command
 * @param retryAttempt attempts so far; -1 = permanent failure
 * @param error of FAILED, of a pause that interrupted it, of the LOG_ALIGNMENT that retries it, and of a stop whose stored state was lost; else null
 * @param recoveryIndex metadata index of the last recover request that the partition applied; 0 if none
 */
public record PartitionState(
        Phase phase,
        int stateEpoch,
        Origin origin,
        boolean recopied,
        boolean acceptsEpochJump,
        int retryAttempt,
        Notice error,
        long recoveryIndex) {
    /** A state with neither flag, of a partition that has applied no recover request. */
    public PartitionState(Phase phase, int stateEpoch, Origin origin, int retryAttempt, Notice error) {
        this(phase, stateEpoch, origin, false, false, retryAttempt, error, 0);
    }

    /** The error's sentences, or null. */
    public String errorMessage() {
        return error == null ? null : error.text();
    }

    /** This state with the recover request at the given index marked as applied. The index never decreases. */
    public PartitionState recovered(long index) {
        return new PartitionState(
                phase,
                stateEpoch,
                origin,
                recopied,
                acceptsEpochJump,
                retryAttempt,
                error,
                Math.max(recoveryIndex, index));
    }

    /**
     * Whether it is not known how the local log stands to the source's, because an alignment or a recovery has not ended. One that is to mend a
     * failure takes nothing away from what was known when the partition failed.
     */
    public boolean unsettled() {
        return switch (phase) {
            case LOG_ALIGNMENT -> error == null;
            case ULE_RECOVERY -> true;
            case FAILED, PAUSING, PAUSED ->
                origin == Origin.ALIGNMENT || origin == Origin.UNCLEAN_ELECTION || origin == Origin.UNSETTLED_RECOVER;
            case EPOCH_FENCING, MIRRORING, STOPPING, STOPPED -> false;
        };
    }
}
