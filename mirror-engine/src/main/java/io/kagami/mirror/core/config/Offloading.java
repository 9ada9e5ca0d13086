package io.kagami.mirror.core.config;

import io.kagami.log.LogOptions.Tiering;
import java.util.function.UnaryOperator;

/** The meaning of the topic configs for tiered storage. */
public final class Offloading {
    public static final String ENABLE = "remote.storage.enable";
    public static final String COPY_DISABLE = "remote.log.copy.disable";

    /** The value of a local limit that stands for the topic's overall limit. */
    public static final long AS_RETENTION = -2;

    private Offloading() {}

    /**
     * A compacted topic does not offload, whatever its other configs say.
     *
     * @param values the valid values in effect
     */
    public static Tiering of(UnaryOperator<String> values) {
        if (!isTrue(values.apply(ENABLE)) || values.apply(RetentionRules.POLICY).contains("compact")) {
            return Tiering.NONE;
        }
        return isTrue(values.apply(COPY_DISABLE))
                ? new Tiering(Tiering.Mode.READ_ONLY, -1, -1)
                : new Tiering(
                        Tiering.Mode.ON, localLimit("retention.ms", values), localLimit("retention.bytes", values));
    }

    private static long localLimit(String overall, UnaryOperator<String> values) {
        long local = Long.parseLong(values.apply("local." + overall).trim());
        return local == AS_RETENTION
                ? Math.max(-1, Long.parseLong(values.apply(overall).trim()))
                : local;
    }

    public static boolean isTrue(String value) {
        return value != null && Boolean.parseBoolean(value.trim());
    }
}
