package io.kagami.mirror.core;

import io.kagami.mirror.core.SyncedOffset.State;

/** How a group's offset on the destination differs from the source's. Receipts store the names. */
public enum GroupDifference {
    SKIPPED("groups skipped because a member on the destination subscribes to the topic"),
    AHEAD("groups ahead of the source"),
    BEHIND("groups behind the source"),
    CLAMPED("groups whose source offset was beyond the mirrored records"),
    GONE("groups gone from the source, whose offsets are kept"),
    DESTINATION_ONLY("groups with no known offset on the source");

    private final String text;

    GroupDifference(String text) {
        this.text = text;
    }

    /** Introduces a list of such groups. */
    public String text() {
        return text;
    }

    /** Whether it follows from lag, or from a group that does not exist on the source. */
    public boolean isExpected() {
        return this == CLAMPED || this == GONE || this == DESTINATION_ONLY;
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
}
