package io.kagami.mirror.core.push;

import io.kagami.protocol.Printable;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The configs of a topic on the target of a push. A null value in a change deletes the override.
 *
 * @param values in effect; a key that is absent is unknown to the target's release
 */
public record TargetConfigs(Map<String, String> values, Set<String> overridden) {
    static final String POLICY = "cleanup.policy";
    static final String RETENTION_MS = "retention.ms";
    static final String RETENTION_BYTES = "retention.bytes";
    static final String MESSAGE_BYTES = "max.message.bytes";
    public static final String SEGMENT_BYTES = "segment.bytes";
    static final String SEGMENT_MS = "segment.ms";
    static final String MIN_LAG = "min.compaction.lag.ms";
    static final String MAX_LAG = "max.compaction.lag.ms";
    static final String TOMBSTONE_MS = "delete.retention.ms";
    static final String TIMESTAMP_TYPE = "message.timestamp.type";
    public static final String TIMESTAMP_BEFORE = "message.timestamp.before.max.ms";
    public static final String TIMESTAMP_AFTER = "message.timestamp.after.max.ms";

    /** Kafka 3.6 split this limit into the two above, and Kafka 4.0 removed it. */
    public static final String TIMESTAMP_DIFFERENCE = "message.timestamp.difference.max.ms";

    public TargetConfigs {
        values = Map.copyOf(values);
        overridden = Set.copyOf(overridden);
    }

    /** The part that a push must remember. */
    public TargetConfigs original() {
        Map<String, String> kept = new TreeMap<>(values);
        kept.keySet().removeIf(key -> !PushConfigs.mayChange(key) && !overridden.contains(key));
        return new TargetConfigs(kept, overridden);
    }

    public Map<String, String> overrides() {
        Map<String, String> overrides = new TreeMap<>(values);
        overrides.keySet().retainAll(overridden);
        return overrides;
    }

    /** Null if the key has none. */
    public String override(String key) {
        return overridden.contains(key) ? values.get(key) : null;
    }

    public boolean stampsRecords() {
        return has(TIMESTAMP_TYPE, "LogAppendTime");
    }

    public boolean isCompacted() {
        return values.getOrDefault(POLICY, "").contains("compact");
    }

    /** Kafka before 3.0 can store an older format, which has neither headers nor markers. */
    public boolean hasOldFormat() {
        return values.getOrDefault("message.format.version", "").matches("0\\.(8|9|10)\\b.*");
    }

    /** Adds the overrides for which the topic has none of its own. */
    public TargetConfigs withMissing(Map<String, String> wanted) {
        Map<String, String> overrides = new TreeMap<>(wanted);
        overrides.putAll(overrides());
        return with(overrides, this);
    }

    /** @param original has the value that returns when an override is deleted */
    public TargetConfigs with(Map<String, String> changes, TargetConfigs original) {
        Map<String, String> all = new TreeMap<>(values);
        Set<String> keys = new HashSet<>(overridden);
        changes.forEach((key, value) -> {
            if (value == null) {
                all.put(key, original.values.getOrDefault(key, values.get(key)));
                keys.remove(key);
            } else {
                all.put(key, value);
                keys.add(key);
            }
        });
        return new TargetConfigs(all, keys);
    }

    /** Those of the values that the target knows, and that are not in effect. */
    Map<String, String> changesTo(Map<String, String> wanted) {
        Map<String, String> changes = new TreeMap<>(wanted);
        changes.entrySet().removeIf(each -> !values.containsKey(each.getKey()) || has(each.getKey(), each.getValue()));
        return changes;
    }

    /** The changes that are not in effect. */
    public Map<String, String> lacking(Map<String, String> changes) {
        Map<String, String> lacking = new TreeMap<>(changes);
        lacking.entrySet()
                .removeIf(each -> each.getValue() != null
                        && overridden.contains(each.getKey())
                        && (!PushConfigs.mayChange(each.getKey()) || has(each.getKey(), each.getValue())));
        return lacking;
    }

    public boolean has(String key, String value) {
        return values.containsKey(key) && canonical(value).equals(canonical(values.get(key)));
    }

    /** Kafka describes a value in one form, such as 0.5 for 0.50. */
    public static String canonical(String value) {
        return value.replaceAll("\\s|^[+0]+(?=\\d)", "").replaceFirst("\\.0*$|(\\.\\d*[1-9])0+$", "$1");
    }

    public static String describe(Map<String, String> changes) {
        return changes.entrySet().stream()
                .map(each -> each.getValue() == null
                        ? "the default " + each.getKey()
                        : each.getKey() + "=" + Printable.of(each.getValue()))
                .collect(Collectors.joining(", "));
    }
}
