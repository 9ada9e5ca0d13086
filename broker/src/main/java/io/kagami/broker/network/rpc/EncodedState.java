package io.kagami.broker.network.rpc;

import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.status.Notice;

/**
 * A {@link PartitionState} as {@code __mirror_state}, the state APIs and the calls between nodes carry it. Calls send the names of these
 * components, so they must not change.
 *
 * @param previous encodes the origin and both flags, or is null
 */
public record EncodedState(
        Phase phase, int stateEpoch, Phase previous, int retryAttempt, Notice error, long recoveryIndex) {
    public static EncodedState of(PartitionState state) {
        Phase previous = state.recopied()
                ? Phase.MIRRORING
                : state.acceptsEpochJump()
                        ? Phase.LOG_ALIGNMENT
                        : state.origin() == null ? null : codeOf(state.origin());
        return new EncodedState(
                state.phase(),
                state.stateEpoch(),
                previous,
                state.retryAttempt(),
                state.error(),
                state.recoveryIndex());
    }

    public PartitionState decode() {
        boolean recopied = phase == Phase.MIRRORING && previous == Phase.MIRRORING;
        boolean acceptsEpochJump = phase == Phase.EPOCH_FENCING && previous == Phase.LOG_ALIGNMENT;
        Origin origin = previous == null || recopied || acceptsEpochJump ? null : originOf(previous);
        return new PartitionState(
                phase, stateEpoch, origin, recopied, acceptsEpochJump, retryAttempt, error, recoveryIndex);
    }

    /** The value of {@link #previous} in binary formats; -1 for null. */
    public byte previousValue() {
        return previous == null ? -1 : previous.value();
    }

    private static Phase codeOf(Origin origin) {
        return switch (origin) {
            case START -> Phase.STOPPED;
            case FAILURE -> Phase.FAILED;
            case UNSETTLED_RECOVER -> Phase.PAUSING;
            case UNCLEAN_ELECTION -> Phase.ULE_RECOVERY;
            case ALIGNMENT -> Phase.LOG_ALIGNMENT;
            case EPOCH_BUMP -> Phase.EPOCH_FENCING;
            case FETCH -> Phase.MIRRORING;
            case PAUSE -> Phase.PAUSED;
            case STOP -> Phase.STOPPING;
        };
    }

    private static Origin originOf(Phase code) {
        for (Origin origin : Origin.values()) {
            if (codeOf(origin) == code) {
                return origin;
            }
        }
        throw new IllegalStateException("No origin is encoded as " + code);
    }
}
