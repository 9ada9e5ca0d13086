package io.kagami.mirror.push.core;

import static io.kagami.mirror.core.push.TargetConfigs.SEGMENT_BYTES;
import static io.kagami.mirror.core.push.TargetConfigs.TIMESTAMP_AFTER;
import static io.kagami.mirror.core.push.TargetConfigs.TIMESTAMP_BEFORE;
import static io.kagami.mirror.core.push.TargetConfigs.TIMESTAMP_DIFFERENCE;

import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.EffectiveConfigs;
import io.kagami.mirror.core.configs.MinIsr;
import io.kagami.mirror.core.configs.Offloading;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.core.configs.UnsyncedConfigs;
import io.kagami.mirror.core.push.FinalConfigs;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * What a plan says about the configs that are in effect after the handover.
 *
 * @param after the target's configs then
 */
public record ConfigDiff(FinalConfigs last, TargetConfigs after) {
    /** @param exists whether the target has the topic, so that somebody may rely on its present configs */
    public Optional<Notice> notice(boolean exists) {
        String changes = exists ? changes() : "";
        String omitted = omitted();
        return changes.isEmpty() && omitted.isEmpty()
                ? Optional.empty()
                : Optional.of(StatusCode.PUSH_CONFIG_DIFF
                        .of()
                        .with("changes", changes.isEmpty() ? null : changes)
                        .with("omitted", omitted.isEmpty() ? null : omitted));
    }

    private String changes() {
        return new TreeMap<>(last.original().values())
                .entrySet().stream()
                        .filter(each -> !after.has(each.getKey(), each.getValue()))
                        .map(each -> each.getKey() + " from " + Printable.of(each.getValue()) + " to "
                                + Printable.of(after.values().get(each.getKey())))
                        .collect(Collectors.joining(", "));
    }

    private String omitted() {
        return wanted().entrySet().stream()
                .filter(each -> !arrives(each.getKey(), each.getValue()))
                .map(each -> each.getKey() + "=" + Printable.of(each.getValue()) + " (" + reason(each.getKey()) + ")")
                .collect(Collectors.joining(", "));
    }

    /** What the applications have had, as far as it can differ from what the target gets. */
    private Map<String, String> wanted() {
        DestinationConfigs local = last.local();
        Map<String, String> own = new TreeMap<>(local.overrides());
        own.keySet().removeAll(Offloading.KEYS);
        RetentionRules.placeholderKeys(local).forEach(own::remove);
        Map<String, String> wanted = new TreeMap<>(UnsyncedConfigs.of(local));
        wanted.remove(MinIsr.KEY);
        wanted.putAll(own);
        after.values().keySet().stream()
                .filter(key -> EffectiveConfigs.isSyncedWhenInherited(key)
                        && local.excluded().test(key)
                        && local.value(key) != null)
                .forEach(key -> wanted.putIfAbsent(key, local.value(key)));
        if (MinIsr.ofSource(local) > MinIsr.of(after.values())) {
            wanted.put(MinIsr.KEY, Integer.toString(MinIsr.ofSource(local)));
        }
        wanted.keySet().removeIf(UnsyncedConfigs::isOfCluster);
        return wanted;
    }

    private boolean arrives(String key, String value) {
        boolean joined =
                !after.values().containsKey(key) && (key.equals(TIMESTAMP_BEFORE) || key.equals(TIMESTAMP_AFTER));
        return after.has(joined ? TIMESTAMP_DIFFERENCE : key, value);
    }

    private String reason(String key) {
        String value = after.values().get(key);
        if (value == null) {
            return "the target does not know it";
        }
        String kept = Printable.of(value);
        if (last.local().excluded().test(key)) {
            return "it is excluded from the sync, so the target keeps " + kept;
        }
        return key.equals(SEGMENT_BYTES) ? "the target's minimum is " + kept : "the target keeps its own " + kept;
    }
}
