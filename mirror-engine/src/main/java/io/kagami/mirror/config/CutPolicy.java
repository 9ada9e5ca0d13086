package io.kagami.mirror.config;

import io.kagami.mirror.core.failover.FailoverChoice.Mode;
import java.util.Map;
import java.util.Objects;

/** When a mirror keeps a consistent cut, by its configs {@code failover.mode} and {@code failover.consistent}. */
public enum CutPolicy {
    NEVER,
    /** Neither config is set. A cut costs CPU and needs further rights on the source, so a mirror without transactions keeps none. */
    AFTER_TRANSACTION,
    ALWAYS;

    public static CutPolicy of(Map<String, String> configs) {
        String wanted = Objects.requireNonNullElse(configs.get(MirrorKey.FAILOVER_CONSISTENT.key()), "")
                .trim();
        String mode = Objects.requireNonNullElse(configs.get(MirrorKey.FAILOVER_MODE.key()), "")
                .trim();
        if (wanted.isEmpty() && mode.isEmpty()) {
            return AFTER_TRANSACTION;
        }
        return Boolean.parseBoolean(wanted) || mode.equalsIgnoreCase(Mode.CONSISTENT.name()) ? ALWAYS : NEVER;
    }

    /** @param transactional whether the mirror has copied a transaction */
    public boolean keepsCut(boolean transactional) {
        return this == ALWAYS || (this == AFTER_TRANSACTION && transactional);
    }
}
