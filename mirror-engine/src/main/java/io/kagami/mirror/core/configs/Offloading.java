package io.kagami.mirror.core.configs;

import io.kagami.log.LogOptions.Tiering;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The meaning of the topic configs for tiered storage. A mirror only turns offloading on, with ordinary overrides, so that neither its end nor a change on
 * the source starts a download that the disks cannot hold.
 */
public final class Offloading {
    public static final String ENABLE = "remote.storage.enable";
    public static final String LOCAL_MS = "local.retention.ms";
    public static final String LOCAL_BYTES = "local.retention.bytes";
    private static final String COPY_DISABLE = "remote.log.copy.disable";

    /** They depend on a cluster's disks, so they are not synced from a source, and a target gets only the source's. */
    public static final Set<String> KEYS = Set.of(
            ENABLE,
            LOCAL_MS,
            LOCAL_BYTES,
            COPY_DISABLE,
            "remote.log.delete.on.disable",
            "remote.copy.lag.ms",
            "remote.copy.lag.bytes");

    public static final String SET_UP = "set bucket.url and remote.log.storage.system.enable=true on every broker";

    /** For a mirror topic without a local limit, which would otherwise fill the disks before it offloads. */
    private static final String MIRROR_LOCAL_MS = "3600000";

    /** The value of a local limit that stands for the topic's overall limit. */
    private static final long AS_RETENTION = -2;

    private Offloading() {}

    /**
     * A compacted topic does not offload, whatever its other configs say.
     *
     * @param values the valid values in effect
     */
    public static Tiering of(UnaryOperator<String> values) {
        if (!isTrue(values.apply(ENABLE)) || isCompacted(values)) {
            return Tiering.NONE;
        }
        return isTrue(values.apply(COPY_DISABLE))
                ? new Tiering(Tiering.Mode.READ_ONLY, -1, -1)
                : new Tiering(Tiering.Mode.ON, localLimit(LOCAL_MS, values), localLimit(LOCAL_BYTES, values));
    }

    /**
     * The overrides that make a mirror topic offload. Empty if it should not or cannot, or if it already has a value for {@link #ENABLE}.
     *
     * @param selected whether {@code topics.offload} matches it
     */
    public static Map<String, String> begin(
            DestinationConfigs topic, boolean selected, Optional<EffectiveConfigs> source) {
        boolean wanted = selected
                || (source.filter(EffectiveConfigs::isTiered).isPresent()
                        && !topic.excluded().test(ENABLE));
        if (!wanted
                || topic.overrides().containsKey(ENABLE)
                || isCompacted(topic::value)
                || topic.problem().apply(ENABLE, "true") != null) {
            return Map.of();
        }
        return Stream.of(LOCAL_MS, LOCAL_BYTES)
                        .allMatch(key -> Long.parseLong(topic.value(key).trim()) == AS_RETENTION)
                ? Map.of(ENABLE, "true", LOCAL_MS, MIRROR_LOCAL_MS)
                : Map.of(ENABLE, "true");
    }

    private static boolean isCompacted(UnaryOperator<String> values) {
        return values.apply(RetentionRules.POLICY).contains("compact");
    }

    /** The retention config that bounds a local one. */
    public static String overallKey(String localKey) {
        return localKey.substring("local.".length());
    }

    private static long localLimit(String key, UnaryOperator<String> values) {
        long local = Long.parseLong(values.apply(key).trim());
        return local == AS_RETENTION
                ? Math.max(-1, Long.parseLong(values.apply(overallKey(key)).trim()))
                : local;
    }

    public static boolean isTrue(String value) {
        return value != null && Boolean.parseBoolean(value.trim());
    }
}
