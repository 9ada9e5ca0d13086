package io.kagami.mirror.core;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The configs of a topic on the target of a push, and how the push changes them. A null value in a change deletes the override.
 *
 * @param values in effect; a key that is absent is unknown to the target's release
 */
public record TargetConfigs(Map<String, String> values, Set<String> overridden) {
    private static final String UNLIMITED = Long.toString(Long.MAX_VALUE);
    private static final String POLICY = "cleanup.policy";
    private static final String MESSAGE_BYTES = "max.message.bytes";
    private static final List<String> COMPACTION_LAGS = List.of("min.compaction.lag.ms", "max.compaction.lag.ms");
    private static final int MERGED_BYTES_MAX = 1_000_000;

    /** With these, the target stores every record as it is sent, and keeps it for the comparison. */
    private static final Map<String, String> FIXED = Map.of(
            "message.timestamp.type", "CreateTime",
            "message.timestamp.difference.max.ms", UNLIMITED,
            "message.timestamp.before.max.ms", UNLIMITED,
            "message.timestamp.after.max.ms", UNLIMITED,
            "compression.type", "producer",
            "retention.ms", "-1",
            "retention.bytes", "-1");

    public TargetConfigs {
        values = Map.copyOf(values);
        overridden = Set.copyOf(overridden);
    }

    private static boolean isChangedByPush(String key) {
        return FIXED.containsKey(key)
                || COMPACTION_LAGS.contains(key)
                || key.equals(POLICY)
                || key.equals(MESSAGE_BYTES);
    }

    /** The part that a push must remember. */
    public TargetConfigs original() {
        Map<String, String> kept = new TreeMap<>(values);
        kept.keySet().removeIf(key -> !isChangedByPush(key) && !overridden.contains(key));
        return new TargetConfigs(kept, overridden);
    }

    public Map<String, String> overrides() {
        Map<String, String> overrides = new TreeMap<>(values);
        overrides.keySet().retainAll(overridden);
        return overrides;
    }

    public boolean isCompacted() {
        return values.getOrDefault(POLICY, "").contains("compact");
    }

    /** Kafka before 3.0 can store an older format, which has neither headers nor markers. */
    public boolean hasOldFormat() {
        return values.getOrDefault("message.format.version", "").matches("0\\.(8|9|10)\\b.*");
    }

    /** A merged batch must also fit the topic after the handover. */
    public int batchBytes(DestinationConfigs local) {
        long segmentBytes = Long.parseLong(values.getOrDefault("segment.bytes", UNLIMITED));
        return (int) Math.min(Math.min(MERGED_BYTES_MAX, segmentBytes / 2), Long.parseLong(local.value(MESSAGE_BYTES)));
    }

    /**
     * The changes that a push needs.
     *
     * @param fills whether a partition is advanced, for which the target must accept null keys and DeleteRecords
     */
    public Map<String, String> forPush(DestinationConfigs local, boolean fills) {
        Map<String, String> wanted = new TreeMap<>(FIXED);
        // A batch can grow when it is compressed again.
        long messageBytes =
                Math.min(Integer.MAX_VALUE, Math.max(MERGED_BYTES_MAX, 2 * Long.parseLong(local.value(MESSAGE_BYTES))));
        if (Long.parseLong(values.getOrDefault(MESSAGE_BYTES, UNLIMITED)) < messageBytes) {
            wanted.put(MESSAGE_BYTES, Long.toString(messageBytes));
        }
        if (fills || !local.value(POLICY).contains("compact")) {
            wanted.put(POLICY, "delete");
        } else if (isCompacted()) {
            COMPACTION_LAGS.forEach(key -> wanted.put(key, UNLIMITED));
        }
        wanted.entrySet().removeIf(each -> each.getValue().equals(values.getOrDefault(each.getKey(), each.getValue())));
        return wanted;
    }

    /** The changes that end a push: the original configs, except where applications have had other ones on this cluster. */
    public Map<String, String> afterPush(TargetConfigs original, DestinationConfigs local) {
        Map<String, String> changes = new TreeMap<>();
        values.forEach((key, now) -> {
            TargetConfigs before = isChangedByPush(key) ? original : this;
            String wanted = isCarriedOver(key, local) && !local.value(key).equals(before.values.get(key))
                    ? local.value(key)
                    : before.override(key);
            if (!Objects.equals(wanted, override(key))) {
                changes.put(key, wanted);
            }
        });
        return changes;
    }

    /** The changes that are not in effect. Kafka describes a value in its canonical form, such as 0.5 for 0.50. */
    public Map<String, String> lacking(Map<String, String> changes) {
        Map<String, String> lacking = new TreeMap<>(changes);
        lacking.entrySet()
                .removeIf(each -> each.getValue() != null
                        && overridden.contains(each.getKey())
                        && (!isChangedByPush(each.getKey())
                                || each.getValue()
                                        .replaceAll("\\s|^[+0]+(?=\\d)", "")
                                        .equals(values.get(each.getKey()))));
        return lacking;
    }

    private String override(String key) {
        return overridden.contains(key) ? values.get(key) : null;
    }

    private static boolean isCarriedOver(String key, DestinationConfigs local) {
        return (local.overrides().containsKey(key) || EffectiveConfigs.isSyncedWhenInherited(key))
                && local.value(key) != null
                && !local.excluded().test(key)
                && !RetentionRules.MARKERS.contains(key)
                && !RetentionRules.placeholderKeys(local).contains(key);
    }

    /** Of the original configs: those that return at a handover, and would delete records that this cluster keeps. */
    public List<String> shorterRetention(DestinationConfigs local) {
        return values.keySet().stream()
                .filter(key ->
                        !isCarriedOver(key, local) && ConfigRules.loss(key, local.value(key), values.get(key)) != null)
                .sorted()
                .toList();
    }

    public static String describe(Map<String, String> changes) {
        return changes.entrySet().stream()
                .map(each -> each.getValue() == null
                        ? "the default " + each.getKey()
                        : each.getKey() + "=" + each.getValue())
                .collect(Collectors.joining(", "));
    }
}
