package io.kagami.mirror.core.configs;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The sync leaves out some of the source's configs: those that are excluded, refused or inherited, and those of tiered storage. A topic that Kagami
 * writes to Kafka must get them again, or its plan must name them, so the marker {@link RetentionRules#SOURCE_CONFIGS} keeps them.
 */
public final class UnsyncedConfigs {
    /** They decide which records retention removes together, and which ones compaction leaves alone. */
    public static final Set<String> SEGMENT_KEYS = Set.of("segment.bytes", "segment.ms");

    public static final Set<String> TIERING_KEYS =
            Set.of(Offloading.ENABLE, Offloading.LOCAL_MS, Offloading.LOCAL_BYTES);

    /** The marker has any other key, apart from those of tiering, only if the source's topic overrides it. */
    public static final Set<String> KEPT_WHEN_INHERITED = Set.of("segment.bytes", "segment.ms", "compression.type");

    private static final int ENTRIES_MAX = 50;
    private static final Pattern ENTRY = Pattern.compile("[\\w.-]{1,100}=[^;]{0,200}");

    private UnsyncedConfigs() {}

    /** Sets or removes the markers among a topic's overrides. Requires format version 11. */
    public static void mark(Map<String, String> overrides, DestinationConfigs topic, EffectiveConfigs source) {
        overrides.compute(RetentionRules.SOURCE_MIN_ISR, (key, before) -> MinIsr.toStore(source));
        overrides.compute(RetentionRules.SOURCE_CONFIGS, (key, before) -> toStore(topic, source));
    }

    /** The marker's value, or null if the topic needs none. */
    public static String toStore(DestinationConfigs topic, EffectiveConfigs source) {
        String entries = new TreeMap<>(source.values())
                .entrySet().stream()
                        .filter(each -> Offloading.KEYS.contains(each.getKey())
                                ? source.isTiered()
                                : isLeftOut(each.getKey(), each.getValue(), topic, source))
                        .map(each -> each.getKey() + "=" + each.getValue().trim())
                        .filter(ENTRY.asMatchPredicate())
                        .limit(ENTRIES_MAX)
                        .collect(Collectors.joining(";"));
        return entries.isEmpty() ? null : entries;
    }

    private static boolean isLeftOut(String key, String value, DestinationConfigs topic, EffectiveConfigs source) {
        if (isOfCluster(key)) {
            return false;
        }
        boolean overridden = source.overridden().contains(key);
        if (overridden && (topic.excluded().test(key) || topic.problem().apply(key, value) != null)) {
            return true;
        }
        return !overridden
                && KEPT_WHEN_INHERITED.contains(key)
                && !value.equals(topic.defaults().apply(key));
    }

    /** Whether the key means nothing on another cluster. */
    public static boolean isOfCluster(String key) {
        return key.startsWith("mirror.") || key.endsWith(".throttled.replicas");
    }

    /** Any client can set the marker, so invalid entries are left out. */
    public static Map<String, String> of(DestinationConfigs topic) {
        return Stream.of(topic.overrides()
                        .getOrDefault(RetentionRules.SOURCE_CONFIGS, "")
                        .split(";", -1))
                .filter(ENTRY.asMatchPredicate())
                .map(entry -> entry.split("=", 2))
                .filter(entry -> !SEGMENT_KEYS.contains(entry[0])
                        || ConfigRules.bound(entry[1]) < Long.MAX_VALUE
                        || entry[1].equals(Long.toString(Long.MAX_VALUE)))
                .collect(Collectors.toMap(entry -> entry[0], entry -> entry[1], (first, second) -> first));
    }
}
