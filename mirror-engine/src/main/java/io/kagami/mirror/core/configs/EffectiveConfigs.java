package io.kagami.mirror.core.configs;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * The configs in effect for a source topic, under their current Kafka names.
 *
 * @param values the topic's overrides, and the inherited values that an application can notice or a push needs
 * @param overridden the keys that are set on the topic itself
 */
public record EffectiveConfigs(Map<String, String> values, Set<String> overridden) {

    /** Kafka 3.6 split this limit into the next two, and Kafka 4.0 removed it. */
    private static final String TIMESTAMP_DIFFERENCE = "message.timestamp.difference.max.ms";

    private static final String TIMESTAMP_BEFORE = "message.timestamp.before.max.ms";
    private static final String TIMESTAMP_AFTER = "message.timestamp.after.max.ms";
    private static final String UNLIMITED = Long.toString(Long.MAX_VALUE);

    /** Redpanda has -1 for "never" in these, which Kafka refuses. */
    private static final List<String> PERIODS = List.of("delete.retention.ms", "max.compaction.lag.ms", "segment.ms");

    /** A cleaner adds the period to the current time, so the largest value would overflow into the past. */
    private static final String NEVER = Long.toString(Duration.ofDays(365_000).toMillis());

    /** These decide which records a topic accepts. */
    private static final Set<String> ADMISSION_KEYS = Set.of(
            "max.message.bytes",
            "max.decompressed.message.bytes",
            "message.timestamp.type",
            TIMESTAMP_BEFORE,
            TIMESTAMP_AFTER);

    /** Applications notice these, but their defaults are the choice of the destination's operator. */
    private static final Set<String> REPORTED_KEYS =
            Set.of("compression.type", MinIsr.KEY, "unclean.leader.election.enable");

    /** @param described every value of a DescribeConfigs result */
    public static EffectiveConfigs of(Map<String, String> described, Set<String> overridden) {
        Map<String, String> values = new TreeMap<>(described);
        PERIODS.forEach(key -> values.replace(key, "-1", NEVER));
        Set<String> own = new HashSet<>(overridden);
        String difference = values.remove(TIMESTAMP_DIFFERENCE);
        boolean differenceOverridden = own.remove(TIMESTAMP_DIFFERENCE);
        for (String key : List.of(TIMESTAMP_BEFORE, TIMESTAMP_AFTER)) {
            if (difference != null && values.getOrDefault(key, UNLIMITED).equals(UNLIMITED)) {
                values.put(key, difference);
                if (differenceOverridden) {
                    own.add(key);
                }
            }
        }
        // The markers of a source that is itself a mirror describe that mirror.
        own.removeAll(RetentionRules.MARKERS);
        Set<String> ofPush = new HashSet<>(UnsyncedConfigs.SEGMENT_KEYS);
        if (Offloading.isTrue(values.get(Offloading.ENABLE))) {
            ofPush.addAll(UnsyncedConfigs.TIERING_KEYS);
        }
        values.keySet().removeIf(key -> !own.contains(key) && !isNoticeable(key) && !ofPush.contains(key));
        return new EffectiveConfigs(Map.copyOf(values), Set.copyOf(own));
    }

    /** The overrides that make a topic behave like the source's on a broker with these defaults. */
    public Map<String, String> overridesFor(UnaryOperator<String> defaults) {
        Map<String, String> overrides = new TreeMap<>();
        values.forEach((key, value) -> {
            if (overridden.contains(key) || (isSyncedWhenInherited(key) && !value.equals(defaults.apply(key)))) {
                overrides.put(key, value);
            }
        });
        return overrides;
    }

    public boolean isTiered() {
        return Boolean.parseBoolean(values.get(Offloading.ENABLE));
    }

    /** Whether an application can notice a different value. */
    static boolean isNoticeable(String key) {
        return isSyncedWhenInherited(key) || REPORTED_KEYS.contains(key);
    }

    public static boolean isSyncedWhenInherited(String key) {
        return RetentionRules.CLEANING_KEYS.contains(key) || ADMISSION_KEYS.contains(key);
    }
}
