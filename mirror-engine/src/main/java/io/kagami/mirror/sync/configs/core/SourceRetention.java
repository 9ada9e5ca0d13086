package io.kagami.mirror.sync.configs.core;

import java.util.Map;

/**
 * Tells whether the retention of a source topic can explain a deletion. Kafka does not report why a log start offset has moved.
 *
 * @param ms negative without a limit
 * @param bytes negative without a limit
 */
public record SourceRetention(long ms, long bytes) {
    public static final SourceRetention UNLIMITED = new SourceRetention(-1, -1);

    /** Each limit has a tolerance of one tenth, because the clusters differ in their clocks and in their compaction. */
    private static final int TOLERANCE_DIVISOR = 10;

    private static final long CLOCK_SKEW_MS_MAX = 60_000;

    public static SourceRetention of(Map<String, String> configs) {
        return configs.getOrDefault("cleanup.policy", "delete").contains("delete")
                ? new SourceRetention(limit(configs.get("retention.ms")), limit(configs.get("retention.bytes")))
                : UNLIMITED;
    }

    /** An invalid value explains no deletion. The config sync reports it. */
    private static long limit(String value) {
        return value != null && value.trim().matches("\\d{1,18}") ? Long.parseLong(value.trim()) : -1;
    }

    /** Retention keeps the records from this timestamp on. It is negative if none has expired. */
    public long keptFromMs(long nowMs) {
        return ms < 0 ? -1 : nowMs - ms + Math.min(CLOCK_SKEW_MS_MAX, ms / TOLERANCE_DIVISOR);
    }

    /** Retention by size never leaves less than {@code retention.bytes}. */
    public boolean couldLeave(long remainingBytes) {
        return bytes >= 0 && remainingBytes >= bytes - bytes / TOLERANCE_DIVISOR;
    }
}
