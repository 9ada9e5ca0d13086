package io.kagami.broker.monitoring.status;

import io.kagami.protocol.status.Rank;
import java.util.Locale;

/** How urgently something needs an operator, worst first. */
enum Severity {
    ERROR,
    WARNING,
    OK,
    INACTIVE;

    static Severity of(Rank rank) {
        return switch (rank) {
            case FAILED -> ERROR;
            case STATE_UNKNOWN, NOT_COPYING, LAG_UNKNOWN -> WARNING;
            case COPYING -> OK;
            case STOPPED -> INACTIVE;
        };
    }

    String cssClass() {
        return name().toLowerCase(Locale.ROOT);
    }
}
