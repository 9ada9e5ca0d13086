package io.kagami.mirror.core;

import io.kagami.protocol.status.Notice;

/**
 * Durable state of one mirror partition.
 *
 * @param phase actual state
 * @param stateEpoch grows by one with every accepted change; 0 before the first
 * @param previous for PAUSED and FAILED, the state before, which is LOG_ALIGNMENT if a failed alignment was paused.
 *     For LOG_ALIGNMENT and a state that interrupts it, its cause: STOPPED (a start), FAILED
 *     (a recover command) or ULE_RECOVERY (a failed recovery). For MIRRORING, non-null marks a recopy that has caught up. For
 *     EPOCH_FENCING, LOG_ALIGNMENT marks the end of a start or a recover command. Otherwise null
 * @param retryAttempt attempts so far; -1 = permanent failure
 * @param error of FAILED, of a pause that interrupted it, of the LOG_ALIGNMENT that retries it, and of a stop whose stored state was lost; else null
 * @param recoveryIndex metadata index of the last recover request that the partition applied; 0 if none
 */
public record PartitionState(
        Phase phase, int stateEpoch, Phase previous, int retryAttempt, Notice error, long recoveryIndex) {
    /**
     * As {@link #previous}: a retriable failure or a pause has interrupted the recover of an {@link #unsettled} partition. PAUSING is never a previous
     * state otherwise. A field of its own would change the stored format.
     */
    static final Phase UNSETTLED_RECOVER = Phase.PAUSING;

    /** The state of a partition that has applied no recover request. */
    public PartitionState(Phase phase, int stateEpoch, Phase previous, int retryAttempt, Notice error) {
        this(phase, stateEpoch, previous, retryAttempt, error, 0);
    }

    /** The error's sentences, or null. */
    public String errorMessage() {
        return error == null ? null : error.text();
    }

    /** This state with the recover request at the given index marked as applied. The index never decreases. */
    public PartitionState recovered(long index) {
        return new PartitionState(phase, stateEpoch, previous, retryAttempt, error, Math.max(recoveryIndex, index));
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
                previous == Phase.LOG_ALIGNMENT || previous == Phase.ULE_RECOVERY || previous == UNSETTLED_RECOVER;
            case EPOCH_FENCING, MIRRORING, STOPPING, STOPPED -> false;
        };
    }
}
