package io.kagami.protocol.status;

import java.util.List;

/**
 * The consistent cut of a mirror with {@code failover.consistent=true}.
 *
 * @param ageMs a consistent failover keeps all that consumers could read on the source this long ago; -1 if it would be refused
 * @param counted whether the cut relies on the assumption of {@link StatusCode#CUT_COUNTED}
 * @param notes why there is no cut, why it is old, or which topics it omits
 */
public record CutStatus(long ageMs, boolean counted, List<Notice> notes) {
    public boolean isProven() {
        return ageMs >= 0;
    }

    /** The age as a duration, rounded up. */
    public String age() {
        return LossText.durationRoundedUp(ageMs);
    }
}
