package io.kagami.mirror.coordinator.stop;

import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.sync.moves.GroupsAtStop;
import java.util.Set;

/**
 * The effective options of a stop, whether they come from its flags or from the mirror's configs.
 *
 * @param offsetGap see {@link OperationRequest#offsetGap}
 */
public record FailoverOptions(Set<Permit> permits, long offsetGap) {
    public static FailoverOptions of(OperationRequest request) {
        return new FailoverOptions(request.selection().permits(), request.offsetGap());
    }

    boolean drains() {
        return permits.contains(Permit.DRAIN);
    }

    boolean isForced() {
        return !drains() && permits.contains(Permit.FORCE);
    }

    boolean isConsistent() {
        return permits.contains(Permit.CONSISTENT);
    }

    boolean keepsLatestOffsets() {
        return permits.contains(Permit.LATEST_OFFSETS);
    }

    boolean hasOffsetGap() {
        return permits.contains(Permit.OFFSET_GAP);
    }

    GroupsAtStop.Kind kind() {
        return drains()
                ? GroupsAtStop.Kind.DRAIN
                : isConsistent() ? GroupsAtStop.Kind.CONSISTENT : GroupsAtStop.Kind.ORDINARY;
    }
}
