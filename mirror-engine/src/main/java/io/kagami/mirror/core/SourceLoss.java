package io.kagami.mirror.core;

import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Optional;

/** Why a partition is the only copy of its source topic. */
public enum SourceLoss {
    DELETED,
    RECREATED;

    /** @param state null before the first */
    public static Optional<SourceLoss> of(PartitionState state) {
        // An alignment only remembers the error that it is retrying.
        if (state == null || state.error() == null || state.phase() == Phase.LOG_ALIGNMENT) {
            return Optional.empty();
        }
        if (state.error().is(StatusCode.TOPIC_DELETED)) {
            return Optional.of(DELETED);
        }
        return state.error().is(StatusCode.TOPIC_RECREATED) || state.error().is(StatusCode.SOURCE_OFFSET_DECREASED)
                ? Optional.of(RECREATED)
                : Optional.empty();
    }

    /** Whether the cause replaces that of a failed partition. The loss of the source topic makes the remedies of other failures useless. */
    public static boolean supersedes(Notice cause, PartitionState failed) {
        return of(failed)
                .map(known -> known == DELETED && cause.is(StatusCode.TOPIC_RECREATED))
                .orElse(cause.is(StatusCode.TOPIC_DELETED) || cause.is(StatusCode.TOPIC_RECREATED));
    }
}
