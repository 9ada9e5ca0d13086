package io.kagami.protocol.ledger;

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
        return StatusCode.valueOf("GROUPS_" + name()).of("groups", groups);
    }

    /** Whether it follows from lag, from the start position, or from a group that does not exist on the source. */
    public boolean isExpected() {
        return this == CLAMPED || this == LEFT_OUT || this == GONE || this == DESTINATION_ONLY;
    }
}
