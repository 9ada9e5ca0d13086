package io.kagami.mirror.failover.stop;

import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.failover.core.FailoverChoice;
import io.kagami.mirror.sync.moves.GroupsAtStop;
import java.util.EnumSet;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The effective options of a stop, whether they come from its flags or from the mirror's configs.
 *
 * @param offsetGap see {@link OperationRequest#offsetGap}
 */
public record FailoverOptions(Set<Permit> permits, long offsetGap) {
    private static final Set<Permit> ORIGINS =
            Set.of(Permit.STORED_MODE, Permit.STORED_GAP, Permit.COVERED_OFFSETS, Permit.NO_OFFSET_GAP);

    public static FailoverOptions of(OperationRequest request) {
        return new FailoverOptions(request.selection().permits(), request.offsetGap());
    }

    /** What the topics' desired state stores. It does not depend on where the options came from. */
    Set<Permit> recorded() {
        return permits.stream().filter(permit -> !ORIGINS.contains(permit)).collect(Collectors.toUnmodifiableSet());
    }

    boolean hasStoredMode() {
        return permits.contains(Permit.STORED_MODE);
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

    /** Whether neither a flag nor the mirror's configs name a mode. The failover then goes to the cut if there is one. */
    boolean leavesModeOpen() {
        return !drains() && FailoverChoice.Mode.in(permits).findAny().isEmpty();
    }

    FailoverOptions atCut() {
        Set<Permit> all = EnumSet.of(Permit.CONSISTENT);
        all.addAll(permits);
        return new FailoverOptions(all, offsetGap);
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
