package io.kagami.broker.config;

import io.kagami.broker.BrokerConfig;
import java.util.Objects;

/** The value of {@code status.page.enable}: who may see the status page. */
public enum StatusPageAccess {
    /** Served if the metrics listener is on a loopback address and the request names a loopback host. */
    LOOPBACK,
    ENABLED,
    DISABLED;

    public static StatusPageAccess of(BrokerConfig config) {
        BrokerKey key = BrokerKey.STATUS_PAGE;
        return switch (Objects.requireNonNullElse(config.shown().get(key.key()).inFile(), key.defaultValue())) {
            case "true" -> ENABLED;
            case "false" -> DISABLED;
            default -> LOOPBACK;
        };
    }
}
