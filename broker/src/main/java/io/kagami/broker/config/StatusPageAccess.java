package io.kagami.broker.config;

/** The value of {@code status.page.enable}: who may see the status page. */
public enum StatusPageAccess {
    /** Served if the metrics listener is on a loopback address and the request names a loopback host. */
    LOOPBACK,
    ENABLED,
    DISABLED;

    public static StatusPageAccess of(StaticConfig config) {
        return switch (BrokerKey.STATUS_PAGE.valueIn(config)) {
            case "true" -> ENABLED;
            case "false" -> DISABLED;
            default -> LOOPBACK;
        };
    }
}
