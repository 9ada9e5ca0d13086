package io.kagami.mirror.core.configs;

import static io.kagami.mirror.core.configs.RetentionRules.POLICY;
import static io.kagami.mirror.core.configs.RetentionRules.SUBSTITUTES;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * A key that is excluded from the sync and not set on the topic has the broker's default, which may remove records that the source keeps. Nothing
 * suspends it after a failover. Such a key therefore gets an override, the substitute, which removes only what both the default and the source
 * remove. It follows the source until a client sets the key, and does not count as the topic's own retention.
 */
public final class SubstituteConfigs {
    private static final List<String> KEYS =
            List.of(POLICY, "delete.retention.ms", "min.compaction.lag.ms", "retention.bytes", "retention.ms");

    private SubstituteConfigs() {}

    /** The keys whose overrides are substitutes. */
    static List<String> of(Map<String, String> overrides) {
        List<String> listed = List.of(overrides.getOrDefault(SUBSTITUTES, "").split(",", KEYS.size()));
        return KEYS.stream().filter(listed::contains).toList();
    }

    /** The topic's overrides, with the substitutes that these source configs need and no others. */
    public static Map<String, String> synced(DestinationConfigs topic, EffectiveConfigs source) {
        Map<String, String> overrides = new HashMap<>(topic.overrides());
        of(overrides).stream().filter(topic.excluded()).forEach(overrides::remove);
        overrides.remove(SUBSTITUTES);
        List<String> listed = new ArrayList<>();
        for (String key : KEYS) {
            String onSource = source.values().get(key);
            if (topic.excluded().test(key) && !overrides.containsKey(key) && onSource != null) {
                substitute(key, topic.defaults().apply(key), onSource)
                        .filter(value -> topic.problem().apply(key, value) == null)
                        .ifPresent(value -> {
                            overrides.put(key, value);
                            listed.add(key);
                        });
            }
        }
        if (!listed.isEmpty()) {
            overrides.put(SUBSTITUTES, String.join(",", listed));
        }
        return overrides;
    }

    private static Optional<String> substitute(String key, String byDefault, String onSource) {
        return Optional.of(ConfigRules.safer(key.equals(POLICY), byDefault, onSource))
                .filter(value -> !value.equals(byDefault));
    }

    /**
     * The changes by which a topic keeps these present defaults after they have changed. The overrides of excluded keys are substitutes.
     */
    public static Map<String, String> keeping(
            Map<String, String> defaults, Map<String, String> overrides, Predicate<String> excluded) {
        Map<String, String> added = new TreeMap<>(defaults);
        added.keySet().removeIf(overrides::containsKey);
        List<String> listed = of(overrides);
        List<String> extended = KEYS.stream()
                .filter(key -> listed.contains(key) || (added.containsKey(key) && excluded.test(key)))
                .toList();
        if (!extended.equals(listed)) {
            added.put(SUBSTITUTES, String.join(",", extended));
        }
        return added;
    }

    /** The change of the marker when a client takes over these keys. A null value removes it. */
    public static Map<String, String> without(Map<String, String> overrides, Predicate<String> chosen) {
        List<String> listed = of(overrides);
        List<String> remaining = listed.stream().filter(chosen.negate()).toList();
        Map<String, String> changes = new HashMap<>();
        if (!remaining.equals(listed)) {
            changes.put(SUBSTITUTES, remaining.isEmpty() ? null : String.join(",", remaining));
        }
        return changes;
    }
}
