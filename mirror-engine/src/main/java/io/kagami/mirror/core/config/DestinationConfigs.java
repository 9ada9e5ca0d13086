package io.kagami.mirror.core.config;

import io.kagami.mirror.core.config.ConfigRules.Action;
import io.kagami.mirror.core.config.ConfigRules.Change;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * The configs of a destination topic, and how they compare with the source's.
 *
 * @param defaults the broker's default for a key, or null
 * @param excluded whether {@code topic.properties.exclude} matches a key
 * @param problem why the broker refuses a key and value, or null
 */
public record DestinationConfigs(
        Map<String, String> overrides,
        UnaryOperator<String> defaults,
        Predicate<String> excluded,
        BinaryOperator<String> problem) {

    /** The value in effect, or null for an unknown key. */
    public String value(String key) {
        String override = overrides.get(key);
        return override == null ? defaults.apply(key) : override.trim();
    }

    /** What a sync would change. A placeholder was never the source's value, so its replacement is not held. */
    public List<Change> changes(EffectiveConfigs source, boolean accepted) {
        List<String> placeholders = RetentionRules.placeholderKeys(this);
        Predicate<String> untouched = excluded.or(RetentionRules.MARKERS::contains);
        return ConfigRules.compare(source.overridesFor(defaults), overrides, untouched, accepted, defaults, problem)
                .stream()
                .map(change -> change.action() == Action.HELD && placeholders.contains(change.key())
                        ? new Change(change.key(), change.value(), Action.APPLY, null)
                        : change)
                .toList();
    }

    /** These configs after a sync. */
    public DestinationConfigs synced(EffectiveConfigs source, boolean accepted) {
        Map<String, String> after = new HashMap<>(overrides);
        for (Change change : changes(source, accepted)) {
            if (change.action() == Action.APPLY) {
                after.compute(change.key(), (key, before) -> change.value());
            }
        }
        return new DestinationConfigs(after, defaults, excluded, problem);
    }

    /**
     * One notice for each held or refused change, and for each other value whose difference an application can notice.
     *
     * @param held makes the notice for a held change from its description
     */
    public List<Notice> differences(EffectiveConfigs source, boolean accepted, Function<String, Notice> held) {
        List<Notice> differences = new ArrayList<>();
        Set<String> named = new HashSet<>();
        for (Change change : changes(source, accepted)) {
            if (change.action() != Action.APPLY) {
                named.add(change.key());
                differences.add(
                        change.action() == Action.HELD
                                ? held.apply(change.why()).with("config", change.key())
                                : StatusCode.CONFIG_REFUSED.of(change.key(), change.value(), change.why()));
            }
        }
        new TreeMap<>(source.values()).forEach((key, wanted) -> {
            String actual = value(key);
            if (EffectiveConfigs.isNoticeable(key)
                    && !named.contains(key)
                    && !wanted.trim().equals(actual)) {
                StatusCode code = excluded.test(key) ? StatusCode.CONFIG_EXCLUDED : StatusCode.CONFIG_DIFFERS;
                differences.add(code.of(key, wanted, actual == null ? "unset" : actual));
            }
        });
        return differences;
    }
}
