package io.kagami.mirror.core.configs;

import io.kagami.mirror.core.configs.ConfigRules.Action;
import io.kagami.mirror.core.copy.StartOffsets;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which topic configs protect the records of a mirror topic. Internal topic configs, the markers, make that protection survive a restart.
 */
public final class RetentionRules {
    /** Marker: lists the overrides that stand in for source configs that could not be read. */
    public static final String PLACEHOLDERS = "mirror.placeholder.configs";
    /** Marker: the source may have deleted records by mistake. It stays if the source reverts its change. */
    public static final String START_HELD = "mirror.log.start.held";

    /** Marker: as {@link #START_HELD}, for compaction. It is stored from format version 9. */
    public static final String COMPACTION_HELD = "mirror.compaction.held";

    /**
     * Marker: the {@link #CLEANING_KEYS} as they were before a client or a placeholder changed one on the destination.
     * It tells such a change from one of the source. It is stored from format version 9.
     */
    public static final String ACCEPTED = "mirror.accepted.configs";

    /** Marker: the source's {@code cleanup.policy}, if {@code SourcePolicy} cannot infer it. It is stored from format version 10. */
    public static final String SOURCE_POLICY = "mirror.source.cleanup.policy";

    /** Marker: the source's {@link MinIsr}, if it is above 1. It is stored from format version 11. */
    public static final String SOURCE_MIN_ISR = "mirror.source.min.insync.replicas";

    /** Marker: the {@code SourceReplicas}. It is stored from format version 11. */
    public static final String SOURCE_REPLICAS = "mirror.source.replication.factor";

    /** Marker: the source's {@link UnsyncedConfigs}. It is stored from format version 11. */
    public static final String SOURCE_CONFIGS = "mirror.source.configs";

    /** Marker: lists the overrides that are {@link SubstituteConfigs}. It is stored from format version 10. */
    public static final String SUBSTITUTES = "mirror.substitute.configs";

    /** The internal topic configs, which are never synced. */
    public static final Set<String> MARKERS = Set.of(
            PLACEHOLDERS,
            START_HELD,
            COMPACTION_HELD,
            ACCEPTED,
            SOURCE_POLICY,
            SOURCE_MIN_ISR,
            SOURCE_REPLICAS,
            SOURCE_CONFIGS,
            SUBSTITUTES,
            StartOffsets.CONFIG);

    /** The markers that DescribeConfigs omits, so that no tool takes them for a drift of the topic's configs. */
    public static final Set<String> HIDDEN_MARKERS = Set.of(
            COMPACTION_HELD, ACCEPTED, SOURCE_POLICY, SOURCE_MIN_ISR, SOURCE_REPLICAS, SOURCE_CONFIGS, SUBSTITUTES);

    public static final String POLICY = "cleanup.policy";
    private static final String RETENTION_MS = "retention.ms";
    private static final String RETENTION_BYTES = "retention.bytes";

    /** These decide which records retention and compaction remove. */
    public static final Set<String> CLEANING_KEYS = Set.of(
            POLICY,
            RETENTION_MS,
            RETENTION_BYTES,
            "delete.retention.ms",
            "min.compaction.lag.ms",
            "max.compaction.lag.ms");

    private static final Map<String, String> KEEP_ALL =
            Map.of(POLICY, "delete", RETENTION_MS, "-1", RETENTION_BYTES, "-1");

    private RetentionRules() {}

    /** Overrides, with their marker, that keep the broker's defaults from removing records. Empty if there is nothing to add. */
    public static Map<String, String> placeholders(DestinationConfigs topic) {
        Map<String, String> added = new TreeMap<>(KEEP_ALL);
        added.keySet().removeIf(topic.excluded().or(topic.overrides()::containsKey));
        if (added.isEmpty() || !placeholderKeys(topic).isEmpty()) {
            return Map.of();
        }
        added.put(PLACEHOLDERS, String.join(",", added.keySet()));
        return Collections.unmodifiableMap(added);
    }

    /** The keys that still have their placeholder value. */
    public static List<String> placeholderKeys(DestinationConfigs topic) {
        String listed = topic.overrides().getOrDefault(PLACEHOLDERS, "");
        return KEEP_ALL.keySet().stream()
                .filter(key -> listed.contains(key)
                        && KEEP_ALL.get(key).equals(topic.overrides().get(key)))
                .sorted()
                .toList();
    }

    public static boolean isStartHeld(DestinationConfigs topic) {
        return Boolean.parseBoolean(topic.overrides().get(START_HELD));
    }

    /** Whether the operator has excluded retention from the sync and set it on the destination topic. */
    public static boolean hasOwnRetention(DestinationConfigs topic) {
        return isOwn(topic, RETENTION_MS)
                || isOwn(topic, RETENTION_BYTES)
                || (isOwn(topic, POLICY) && !topic.value(POLICY).contains("delete"));
    }

    private static boolean isOwn(DestinationConfigs topic, String key) {
        return topic.overrides().containsKey(key)
                && topic.excluded().test(key)
                && !SubstituteConfigs.of(topic.overrides()).contains(key);
    }

    /** A held policy does not run if the source has dropped it, because it would remove records that the source keeps. */
    public static boolean mayClean(DestinationConfigs topic, EffectiveConfigs source) {
        return !topic.transitionTo(source).dropsPolicy()
                && topic.changes(source, false).stream()
                        .noneMatch(change -> change.action() != Action.HELD && CLEANING_KEYS.contains(change.key()));
    }

    /** Whether a client's change removes records that both the present configs and those of the last sync keep. */
    public static boolean removesMore(DestinationConfigs topic, UnaryOperator<String> after) {
        return Stream.of(topic, topic.baseline(true))
                .map(before -> new ConfigRules.Transition(before::value, after, key -> false))
                .allMatch(transition -> CLEANING_KEYS.stream().anyMatch(transition::removes));
    }

    /** The value of {@link #ACCEPTED} for a topic with these effective values. */
    public static String encodeAccepted(UnaryOperator<String> values) {
        return CLEANING_KEYS.stream()
                .sorted()
                .map(key -> key + "=" + values.apply(key).trim())
                .collect(Collectors.joining(";"));
    }

    /** Any client can set the marker, so invalid entries are left out. */
    static Map<String, String> accepted(DestinationConfigs topic) {
        return Stream.of(topic.overrides().getOrDefault(ACCEPTED, "").split(";", CLEANING_KEYS.size()))
                .map(entry -> entry.split("=", 2))
                .filter(entry -> entry.length == 2
                        && CLEANING_KEYS.contains(entry[0])
                        && !topic.excluded().test(entry[0])
                        && topic.problem().apply(entry[0], entry[1]) == null)
                .collect(Collectors.toMap(entry -> entry[0], entry -> entry[1], (first, second) -> first));
    }

    /** Whether a key that is excluded from the sync and not set on the topic has a broker default that could remove records which the source keeps. */
    public static boolean defaultRemovesMore(DestinationConfigs topic, EffectiveConfigs source) {
        return CLEANING_KEYS.stream()
                .filter(key -> topic.excluded().test(key)
                        && !topic.overrides().containsKey(key)
                        && source.values().containsKey(key))
                .anyMatch(key -> (key.equals(RETENTION_MS) || key.equals(RETENTION_BYTES))
                        ? ConfigRules.loss(key, source.values().get(key), topic.value(key)) != null
                        : !source.values().get(key).equals(topic.value(key)));
    }

    /** The values by which the topic is cleaned now. */
    public static Map<String, String> cleaningValues(DestinationConfigs topic) {
        Map<String, String> values = new TreeMap<>();
        for (String key : CLEANING_KEYS) {
            String value = topic.value(key);
            if (value != null) {
                values.put(key, value);
            }
        }
        return values;
    }

    /** The overrides that restore the values of the last sync after a broker default has changed. */
    public static Map<String, String> pins(DestinationConfigs topic, Map<String, String> synced) {
        Map<String, String> pins = new TreeMap<>(synced);
        pins.entrySet().removeIf(pin -> pin.getValue().equals(topic.value(pin.getKey())));
        pins.keySet().removeIf(topic.excluded().or(topic.overrides()::containsKey));
        return pins;
    }
}
