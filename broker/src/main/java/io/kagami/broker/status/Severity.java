package io.kagami.broker.status;

import java.util.Locale;

/** How urgently something needs an operator, worst first. */
enum Severity {
    ERROR,
    WARNING,
    OK,
    INACTIVE;

    String cssClass() {
        return name().toLowerCase(Locale.ROOT);
    }
}
