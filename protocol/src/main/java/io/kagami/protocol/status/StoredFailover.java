package io.kagami.protocol.status;

import io.kagami.protocol.Layout.Nullable;
import java.util.List;

/**
 * The values of a mirror's {@code failover.mode} and {@code failover.offset.gap}. A value is null if it is not set, or if the command has
 * overridden it.
 */
public record StoredFailover(
        @Nullable String mode, @Nullable String offsetGap) {

    /** What a failover or its dry run has taken from the configs, or null for nothing. */
    public static StoredFailover of(List<Notice> notices) {
        return notices.stream()
                .filter(notice -> notice.is(StatusCode.FAILOVER_STORED))
                .map(notice -> new StoredFailover(
                        notice.values().get("mode"), notice.values().get("offsetGap")))
                .findFirst()
                .orElse(null);
    }

    public Notice toNotice() {
        return StatusCode.FAILOVER_STORED
                .of("configs", text())
                .with("mode", mode)
                .with("offsetGap", offsetGap);
    }

    /** @param stored may be null */
    public static boolean isConsistent(StoredFailover stored) {
        return stored != null && "consistent".equals(stored.mode);
    }

    /** Whether a failover without a flag goes to the mirror's cut, if it has one. The argument may be null. */
    public static boolean usesCut(StoredFailover stored) {
        return stored == null || stored.mode == null || isConsistent(stored);
    }

    public static boolean isLatest(StoredFailover stored) {
        return stored != null && "latest".equals(stored.mode());
    }

    /** The configs, as an operator sets them. */
    public String text() {
        return (mode == null ? "" : "failover.mode=" + mode)
                + (mode == null || offsetGap == null ? "" : ", ")
                + (offsetGap == null ? "" : "failover.offset.gap=" + offsetGap);
    }
}
