package io.kagami.mirror.sync.configs.core;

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

    private static final int ENTRIES_MAX = 50;
    private static final Pattern ENTRY = Pattern.compile("[\\w.-]{1,100}=[^;]{0,200}");

    private UnsyncedConfigs() {}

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
        if (isOfCluster(key)
                || key.equals(MinIsr.KEY)
                || value.equals(topic.defaults().apply(key))) {
            return false;
        }
        return source.overridden().contains(key)
                ? topic.excluded().test(key) || topic.problem().apply(key, value) != null
                : SEGMENT_KEYS.contains(key) || key.equals("compression.type");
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
