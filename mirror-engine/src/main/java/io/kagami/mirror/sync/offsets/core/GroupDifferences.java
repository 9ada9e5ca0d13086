package io.kagami.mirror.sync.offsets.core;

import static io.kagami.protocol.ledger.GroupDifference.AHEAD;
import static io.kagami.protocol.ledger.GroupDifference.BEHIND;
import static io.kagami.protocol.ledger.GroupDifference.CLAMPED;
import static io.kagami.protocol.ledger.GroupDifference.DESTINATION_ONLY;
import static io.kagami.protocol.ledger.GroupDifference.GONE;
import static io.kagami.protocol.ledger.GroupDifference.SKIPPED;

import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.core.offsets.SyncedOffset.State;
import io.kagami.protocol.ledger.GroupDifference;

/** Compares a group's offset on the destination with the one that was last read from the source. */
public final class GroupDifferences {
    private GroupDifferences() {}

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
