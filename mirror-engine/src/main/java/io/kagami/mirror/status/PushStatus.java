package io.kagami.mirror.status;

import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.StatusCode;
import java.util.List;

/**
 * One pushed partition as its leader saw it. An unknown number is -1.
 *
 * @param comparedOffset the records below are equal on the target, or were deleted on this cluster
 * @param finalAtIndex the {@code Push.index} of the handover for which the whole log is pushed and compared, and can no longer grow
 * @param readyToSweep whether its topic has fillers, and it has pushed and compared enough for a sweep
 */
public record PushStatus(
        MirrorPartition id,
        MirrorPartitionDescription description,
        long comparedOffset,
        long sizeInBytes,
        long finalAtIndex,
        boolean readyToSweep) {
    public PushStatus(
            MirrorPartition id,
            MirrorPartitionDescription description,
            long comparedOffset,
            long sizeInBytes,
            long finalAtIndex) {
        this(id, description, comparedOffset, sizeInBytes, finalAtIndex, false);
    }

    /** @param failure the stored one, or null */
    public static PushStatus unknown(MirrorPartition id, Notice failure, String reason) {
        Notice note = StatusCode.STATE_UNKNOWN.of("reason", reason);
        PushState state = failure == null ? PushState.UNKNOWN : PushState.FAILED;
        return new PushStatus(
                id,
                new MirrorPartitionDescription(
                        id.partition(),
                        state.name(),
                        -1,
                        -1,
                        -1,
                        -1,
                        -1,
                        -1,
                        -1,
                        -1,
                        -1,
                        failure == null ? 0 : -1,
                        (failure == null ? note : failure).text(),
                        null,
                        failure,
                        List.of(note)),
                -1,
                -1,
                -1);
    }
}
