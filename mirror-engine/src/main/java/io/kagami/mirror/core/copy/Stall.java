package io.kagami.mirror.core.copy;

import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Locale;

/** Why a partition that is behind, or not known to be caught up, makes no progress. */
public enum Stall {
    FAILED,
    LOG_OFFLINE,
    LOG_BLOCKED,
    SOURCE_UNREACHABLE,
    ALIGNMENT,
    PRIORITY,
    NOT_FETCHING,
    THROTTLED,
    LINK_BUSY,
    REPLICATION,
    NO_DATA,
    NO_LEADER;

    public Notice notice() {
        return StatusCode.valueOf("STALL_" + name()).of();
    }

    /** The value of the metric label. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
