package io.kagami.mirror.failover.stop;

import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.failover.FailoverChoice;
import io.kagami.mirror.sync.moves.GroupsAtStop;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The effective options of a stop, whether they come from its flags or from the mirror's configs.
 *
 * @param offsetGap see {@link OperationRequest#offsetGap}
 */
public record FailoverOptions(Set<Flag> permits, long offsetGap) {
    private static final Set<Flag> ORIGINS =
            Set.of(Mark.STORED_MODE, Mark.STORED_GAP, Permit.COVERED_OFFSETS, Permit.NO_OFFSET_GAP);

    public static FailoverOptions of(OperationRequest request) {
        return new FailoverOptions(request.selection().permits(), request.offsetGap());
    }

    /** What the topics' desired state stores. It does not depend on where the options came from. */
    Set<Flag> recorded() {
        return permits.stream().filter(permit -> !ORIGINS.contains(permit)).collect(Collectors.toUnmodifiableSet());
    }

    boolean hasStoredMode() {
        return permits.contains(Mark.STORED_MODE);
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
        Set<Flag> all = new LinkedHashSet<>(Set.of(Permit.CONSISTENT));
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
