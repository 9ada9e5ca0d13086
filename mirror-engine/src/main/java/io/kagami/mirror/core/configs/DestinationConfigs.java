package io.kagami.mirror.core.configs;

import io.kagami.mirror.core.configs.ConfigRules.Action;
import io.kagami.mirror.core.configs.ConfigRules.Change;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
        Predicate<String> unread = key -> placeholders.contains(key)
                || (placeholders.contains(RetentionRules.POLICY) && !overrides.containsKey(key));
        Predicate<String> untouched = excluded.or(RetentionRules.MARKERS::contains);
        return ConfigRules.compare(source.overridesFor(defaults), overrides, untouched, accepted, defaults, problem)
                .stream()
                // A refusal remains, because it tells the operator that a tiered topic stays on the disks.
                .filter(change -> !Offloading.KEYS.contains(change.key()) || change.action() == Action.REFUSED)
                .map(change -> change.action() == Action.HELD && unread.test(change.key())
                        ? new Change(change.key(), change.value(), Action.APPLY, null)
                        : change)
                .toList();
    }

    ConfigRules.Transition transitionTo(EffectiveConfigs source) {
        return new ConfigRules.Transition(
                this::value, key -> source.values().getOrDefault(key, defaults.apply(key)), excluded);
    }

    /** The records that the held changes would remove. */
    public HeldRecords heldBy(EffectiveConfigs source) {
        ConfigRules.Transition transition = transitionTo(source);
        return changes(source, false).stream()
                .filter(change -> change.action() == Action.HELD)
                .map(change ->
                        new HeldRecords(transition.deletesMore(change.key()), transition.compactsMore(change.key())))
                .reduce(HeldRecords.NONE, HeldRecords::plus);
    }

    /**
     * The configs with which a sync compares the source's: without the placeholders of a topic that was synced before,
     * and in a restore, without what clients have changed since the failover.
     */
    public DestinationConfigs baseline(boolean restoring) {
        if (!overrides.containsKey(RetentionRules.ACCEPTED)
                || !(restoring || overrides.containsKey(RetentionRules.PLACEHOLDERS))) {
            return this;
        }
        Map<String, String> before = new HashMap<>(overrides);
        before.putAll(RetentionRules.accepted(this));
        before.remove(RetentionRules.ACCEPTED);
        before.remove(RetentionRules.PLACEHOLDERS);
        return new DestinationConfigs(before, defaults, excluded, problem);
    }

    /** The changes that give the topic those overrides. A null value removes one. */
    public Map<String, String> changesTo(Map<String, String> wanted) {
        Map<String, String> changes = new TreeMap<>(wanted);
        overrides.keySet().forEach(key -> changes.putIfAbsent(key, null));
        changes.entrySet().removeIf(change -> Objects.equals(change.getValue(), overrides.get(change.getKey())));
        return changes;
    }

    /** These configs after a sync. A held value becomes an override, because a restart can change a broker default. */
    public DestinationConfigs synced(EffectiveConfigs source, boolean accepted) {
        Map<String, String> after = new HashMap<>(overrides);
        for (Change change : changes(source, accepted)) {
            if (change.action() == Action.APPLY) {
                after.compute(change.key(), (key, before) -> change.value());
            } else if (change.action() == Action.HELD) {
                after.putIfAbsent(change.key(), value(change.key()));
            }
        }
        return new DestinationConfigs(after, defaults, excluded, problem);
    }

    /**
     * One for each held or refused change, and for each other value whose difference an application can notice.
     *
     * @param held makes the notice for a held change from its description
     */
    public List<ConfigDifference> differences(
            EffectiveConfigs source, boolean accepted, Function<String, Notice> held) {
        List<ConfigDifference> differences = new ArrayList<>();
        Set<String> named = new HashSet<>();
        for (Change change : changes(source, accepted)) {
            if (change.action() != Action.APPLY) {
                named.add(change.key());
                differences.add(
                        change.action() == Action.HELD
                                ? ConfigDifference.of(held.apply(change.why()).with("config", change.key()))
                                : new ConfigDifference(
                                        StatusCode.CONFIG_REFUSED.of(
                                                "config",
                                                change.key(),
                                                "source",
                                                change.value(),
                                                "reason",
                                                change.why()),
                                        false,
                                        change.key()));
            }
        }
        new TreeMap<>(source.values()).forEach((key, wanted) -> {
            String actual = value(key);
            boolean moreDurable = key.equals(MinIsr.KEY) && MinIsr.parse(actual) > MinIsr.parse(wanted);
            if (EffectiveConfigs.isNoticeable(key)
                    && !moreDurable
                    && !named.contains(key)
                    && !wanted.trim().equals(actual)) {
                StatusCode code = excluded.test(key) ? StatusCode.CONFIG_EXCLUDED : StatusCode.CONFIG_DIFFERS;
                Notice notice =
                        code.of("config", key, "source", wanted, "destination", actual == null ? "unset" : actual);
                differences.add(new ConfigDifference(notice, excluded.test(key), null));
            }
        });
        return differences;
    }
}
