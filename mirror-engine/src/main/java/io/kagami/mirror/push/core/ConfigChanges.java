package io.kagami.mirror.push.core;

import static io.kagami.mirror.core.push.TargetConfigs.canonical;

import io.kagami.mirror.core.configs.Offloading;
import io.kagami.mirror.core.push.PushConfigs;
import io.kagami.mirror.core.push.TargetConfigs;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Takes the target's topic from the configs of a push to its original or its final ones. An override that somebody else has set meanwhile stays.
 *
 * @param remembered see {@code TargetMemory.carriedOver}
 */
public record ConfigChanges(PushConfigs push, List<String> remembered) {
    private TargetConfigs original() {
        return push.last().original();
    }

    /** Those of the changes that must be stored before they are made, because a successor could not tell them from somebody else's. */
    public List<String> unknown(Map<String, String> changes) {
        return changes.entrySet().stream()
                .filter(each -> each.getValue() != null
                        && !each.getValue().equals(original().override(each.getKey()))
                        && !isOwn(each.getKey(), each.getValue()))
                .map(each -> entry(each.getKey(), each.getValue()))
                .toList();
    }

    /** As they are once these changes are stored. */
    public ConfigChanges remembering(Map<String, String> changes) {
        return new ConfigChanges(
                push,
                Stream.concat(remembered.stream(), unknown(changes).stream()).toList());
    }

    private boolean isOwn(String key, String value) {
        return push.isKnown(key, value) || remembered.contains(entry(key, value));
    }

    private static String entry(String key, String value) {
        return key + "=" + canonical(value);
    }

    /** The overrides that neither the target had before the push, nor the push or an interrupted handover has set; and with null, the deleted ones. */
    public Map<String, String> byOthers(TargetConfigs now) {
        Map<String, String> changed = now.overrides();
        changed.entrySet()
                .removeIf(each -> each.getValue().equals(original().override(each.getKey()))
                        || isOwn(each.getKey(), each.getValue())
                        || push.last()
                                .carriedOver(each.getKey())
                                .filter(value -> now.has(each.getKey(), value))
                                .isPresent());
        original().overridden().stream()
                .filter(key -> !now.overridden().contains(key))
                .forEach(key -> changed.put(key, null));
        return changed;
    }

    /** Whether the topic still has an override that the push has set, and that a handover would not leave. */
    public boolean hasPushOverride(TargetConfigs now) {
        return now.overrides().entrySet().stream()
                .anyMatch(each -> isOwn(each.getKey(), each.getValue())
                        && !each.getValue().equals(original().override(each.getKey()))
                        && push.last()
                                .carriedOver(each.getKey())
                                .filter(value -> now.has(each.getKey(), value))
                                .isEmpty());
    }

    /** The changes that end a push without a handover. Kafka turns tiering off only by deleting the tiered records, so it stays. */
    public Map<String, String> afterPush(TargetConfigs now) {
        Map<String, String> changes = restore(now, key -> Optional.empty());
        changes.remove(Offloading.ENABLE);
        return changes;
    }

    /** The changes of a handover: the original configs, except where the topic needs others. */
    public Map<String, String> afterHandover(TargetConfigs now) {
        return restore(now, push.last()::carriedOver);
    }

    private Map<String, String> restore(TargetConfigs now, Function<String, Optional<String>> carriedOver) {
        Map<String, String> changes = new TreeMap<>();
        now.values().forEach((key, value) -> {
            TargetConfigs before =
                    PushConfigs.owns(key) || (now.overridden().contains(key) && isOwn(key, value)) ? original() : now;
            String wanted = carriedOver
                    .apply(key)
                    .filter(needed -> !before.has(key, needed) || staysOverride(key))
                    .orElse(before.override(key));
            if (!Objects.equals(wanted, now.override(key))) {
                changes.put(key, wanted);
            }
        });
        changes.keySet().removeAll(byOthers(now).keySet());
        return changes;
    }

    /** A relayed override stays one where the target's default has its value, because that default may change. */
    private boolean staysOverride(String key) {
        return push.last().relayed()
                && push.last().local().overrides().containsKey(key)
                && !Offloading.KEYS.contains(key);
    }
}
