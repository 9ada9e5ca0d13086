package io.kagami.mirror.sync.offsets.core;

import io.kagami.mirror.sync.offsets.core.SyncedOffset.State;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;

/** How a group's offset on the destination differs from the source's. Receipts store the names. */
public enum GroupDifference {
    SKIPPED,
    AHEAD,
    BEHIND,
    CLAMPED,
    LEFT_OUT,
    GONE,
    DESTINATION_ONLY;

    public Notice notice(String groups) {
        return StatusCode.valueOf("GROUPS_" + name()).of(groups);
    }

    /** Whether it follows from lag, from the start position, or from a group that does not exist on the source. */
    public boolean isExpected() {
        return this == CLAMPED || this == LEFT_OUT || this == GONE || this == DESTINATION_ONLY;
    }

    /**
     * Returns null if there is no difference.
     *
     * @param last null if no offset was ever read from the source
     * @param destination the destination's offset, or -1
     * @param subscribed whether a live member on the destination subscribes to the topic
     */
    public static GroupDifference of(SyncedOffset last, long destination, boolean subscribed) {
        if (last == null) {
            return destination < 0 ? null : DESTINATION_ONLY;
        }
        if (last.state() == State.GONE) {
            return destination < 0 ? null : GONE;
        }
        if (subscribed) {
            return SKIPPED;
        }
        if (destination < last.sourceOffset()) {
            return last.state() == State.CLAMPED ? CLAMPED : BEHIND;
        }
        return destination > last.sourceOffset() ? AHEAD : null;
    }

    /** As {@link #of}, for a forwarded topic, on which groups are meant to make progress on the destination. */
    public static GroupDifference ofForwarded(SyncedOffset last, long destination, boolean subscribed) {
        GroupDifference difference = of(last, destination, false);
        return difference == AHEAD || difference == DESTINATION_ONLY || (subscribed && difference != CLAMPED)
                ? null
                : difference;
    }
}
