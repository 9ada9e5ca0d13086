package io.kagami.mirror.push.core;

import io.kagami.mirror.sync.configs.core.ConfigRules;
import io.kagami.mirror.sync.configs.core.DestinationConfigs;
import io.kagami.mirror.sync.configs.core.EffectiveConfigs;
import io.kagami.mirror.sync.configs.core.Offloading;
import io.kagami.mirror.sync.configs.core.RetentionRules;
import io.kagami.protocol.Printable;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The configs of a topic on the target of a push, and how the push changes them. A null value in a change deletes the override.
 *
 * @param values in effect; a key that is absent is unknown to the target's release
 */
public record TargetConfigs(Map<String, String> values, Set<String> overridden) {
    private static final String UNLIMITED = Long.toString(Long.MAX_VALUE);
    private static final String POLICY = "cleanup.policy";
    private static final String MESSAGE_BYTES = "max.message.bytes";
    private static final String SEGMENT_BYTES = "segment.bytes";
    /** Kafka rejects a batch that exceeds either. */
    private static final List<String> BATCH_LIMITS = List.of(MESSAGE_BYTES, SEGMENT_BYTES);
    /** With other values than the push's, the target accepts records and then changes them. */
    public static final Set<String> ALTERING_RECORDS = Set.of(POLICY, "message.timestamp.type");
    /** A push that a format 7 node starts disables compaction with these, in place of the policy. */
    private static final List<String> COMPACTION_LAGS = List.of("min.compaction.lag.ms", "max.compaction.lag.ms");

    private static final int MERGED_BYTES_MAX = 1_000_000;
    /** Kafka's default request limit. The log may have batches from before {@code max.message.bytes} was lowered. */
    private static final long PUSH_BYTES_MIN = 100 << 20;

    private static final String MIN_LAG = "min.compaction.lag.ms";
    private static final String TOMBSTONE_MS = "delete.retention.ms";
    private static final String DIRTY_RATIO = "min.cleanable.dirty.ratio";

    /** The cleaner runs for any dirty byte, and DeleteRecords stays possible. */
    private static final Map<String, String> SWEEP = Map.of(POLICY, "compact,delete", DIRTY_RATIO, "0.0");

    /** 30 days. The cleaner writes each tombstone's deadline into its batch, so an unlimited retention would outlast the push. */
    private static final long SWEEP_TOMBSTONE_MS = 2_592_000_000L;

    /** Kafka 4 accepts no smaller segments. */
    private static final long SEAL_BYTES_MIN = 1 << 20;

    private static final long SEAL_BYTES_MAX = 16 << 20;

    /** For a record that grows when it is compressed alone. */
    private static final int SEAL_MARGIN_BYTES = 4096;

    /** With these, the target stores every record as it is sent, and keeps it for the comparison. */
    private static final Map<String, String> FIXED = Map.of(
            "message.timestamp.type",
            "CreateTime",
            "message.timestamp.difference.max.ms",
            UNLIMITED,
            "message.timestamp.before.max.ms",
            UNLIMITED,
            "message.timestamp.after.max.ms",
            UNLIMITED,
            "compression.type",
            "producer",
            POLICY,
            "delete",
            "retention.ms",
            "-1",
            "retention.bytes",
            "-1");

    /**
     * What tells the overrides of a push from those of somebody else.
     *
     * @param carriedOver see {@code TargetMemory}
     * @param sealBytes see {@link Push.Target}
     */
    public record Baseline(TargetConfigs original, List<String> carriedOver, int sealBytes) {
        public Baseline(TargetConfigs original, List<String> carriedOver) {
            this(original, carriedOver, 0);
        }

        private boolean isSetBySweep(String key, String value, DestinationConfigs local) {
            return sealBytes > 0
                    && (value.equals(SWEEP.get(key))
                            || (key.equals(SEGMENT_BYTES) && value.equals(Integer.toString(sealBytes)))
                            || (key.equals(TOMBSTONE_MS) && value.equals(Long.toString(sweepTombstoneMs(local)))));
        }

        private boolean hasCarriedOver(String key, String value) {
            return carriedOver.contains(entry(key, value));
        }

        /** Those of a handover's changes that must be stored before they are made. */
        public List<String> unknown(Map<String, String> changes) {
            return changes.entrySet().stream()
                    .filter(each -> each.getValue() != null
                            && !each.getValue().equals(original.override(each.getKey()))
                            && !hasCarriedOver(each.getKey(), each.getValue()))
                    .map(each -> entry(each.getKey(), each.getValue()))
                    .toList();
        }

        private static String entry(String key, String value) {
            return key + "=" + canonical(value).replaceFirst("\\.0*$|(\\.\\d*[1-9])0+$", "$1");
        }
    }

    public TargetConfigs {
        values = Map.copyOf(values);
        overridden = Set.copyOf(overridden);
    }

    private static boolean isChangedByPush(String key) {
        return FIXED.containsKey(key) || COMPACTION_LAGS.contains(key) || BATCH_LIMITS.contains(key);
    }

    /** The part that a push must remember. */
    public TargetConfigs original() {
        Map<String, String> kept = new TreeMap<>(values);
        kept.keySet()
                .removeIf(key -> !isChangedByPush(key)
                        && !key.equals(TOMBSTONE_MS)
                        && !key.equals(DIRTY_RATIO)
                        && !overridden.contains(key));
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
        long segmentBytes = Long.parseLong(values.getOrDefault(SEGMENT_BYTES, UNLIMITED));
        return (int) Math.min(Math.min(MERGED_BYTES_MAX, segmentBytes / 2), Long.parseLong(local.value(MESSAGE_BYTES)));
    }

    /** The changes that a push needs. */
    public Map<String, String> forPush(DestinationConfigs local) {
        Map<String, String> wanted = new TreeMap<>(FIXED);
        long messageBytes = Math.max(PUSH_BYTES_MIN, grownBytes(local));
        for (String key : BATCH_LIMITS) {
            if (Long.parseLong(values.getOrDefault(key, UNLIMITED)) < messageBytes) {
                wanted.put(key, Long.toString(messageBytes));
            }
        }
        wanted.entrySet().removeIf(each -> each.getValue().equals(values.getOrDefault(each.getKey(), each.getValue())));
        return wanted;
    }

    /** Whether a sweep would remove only what the topic's own compaction may remove at any time. */
    public boolean toleratesSweep() {
        return isCompacted() && "0".equals(values.get(MIN_LAG));
    }

    /** The same for this cluster's topic. */
    public static boolean toleratesSweep(DestinationConfigs local) {
        return local.value(POLICY).contains("compact") && Long.parseLong(canonical(local.value(MIN_LAG))) == 0;
    }

    /** The smallest segment size that still takes any record. */
    public static int sealBytes(DestinationConfigs local) {
        return (int) Math.max(SEAL_BYTES_MIN, Math.min(SEAL_BYTES_MAX, Long.parseLong(local.value(MESSAGE_BYTES))))
                + SEAL_MARGIN_BYTES;
    }

    /** The changes after which the next write rolls a segment of at least this size. */
    public Map<String, String> forSeal(int sealBytes) {
        return missing(Map.of(SEGMENT_BYTES, Integer.toString(sealBytes)));
    }

    /** The changes that make the cleaner run. {@link #forPush} stops it again. */
    public Map<String, String> forSweep(DestinationConfigs local) {
        Map<String, String> wanted = new TreeMap<>(SWEEP);
        if (Long.parseLong(values.getOrDefault(TOMBSTONE_MS, "0")) < sweepTombstoneMs(local)) {
            wanted.put(TOMBSTONE_MS, Long.toString(sweepTombstoneMs(local)));
        }
        forPush(local).entrySet().stream()
                .filter(each -> each.getKey().equals(SEGMENT_BYTES))
                .forEach(each -> wanted.put(each.getKey(), each.getValue()));
        return missing(wanted);
    }

    private Map<String, String> missing(Map<String, String> wanted) {
        Map<String, String> changes = new TreeMap<>(wanted);
        changes.entrySet().removeAll(values.entrySet());
        return changes;
    }

    private static long sweepTombstoneMs(DestinationConfigs local) {
        return Math.max(SWEEP_TOMBSTONE_MS, Long.parseLong(canonical(local.value(TOMBSTONE_MS))));
    }

    /** A batch can grow when it is compressed again. A format 7 node sets exactly this limit. */
    private static long grownBytes(DestinationConfigs local) {
        return Math.min(Integer.MAX_VALUE, Math.max(MERGED_BYTES_MAX, 2 * Long.parseLong(local.value(MESSAGE_BYTES))));
    }

    /** Whether a push of any release may have left these configs. */
    public boolean areOfPush(DestinationConfigs local) {
        return forPush(local).keySet().stream()
                .filter(key -> !key.equals(SEGMENT_BYTES))
                .allMatch(key -> key.equals(MESSAGE_BYTES)
                        ? Long.parseLong(values.get(key)) >= grownBytes(local)
                        : key.equals(POLICY)
                                && (UNLIMITED.equals(values.get(MIN_LAG))
                                        || missing(SWEEP).isEmpty()));
    }

    /** The overrides that neither the target had before the push, nor the push or an interrupted handover has set; and with null, the deleted ones. */
    public Map<String, String> changedByOthers(Baseline baseline, DestinationConfigs local) {
        TargetConfigs original = baseline.original();
        Map<String, String> changed = overrides();
        changed.entrySet()
                .removeIf(each -> each.getValue().equals(original.override(each.getKey()))
                        || isSetByPush(each.getKey(), each.getValue(), local)
                        || baseline.isSetBySweep(each.getKey(), each.getValue(), local)
                        || baseline.hasCarriedOver(each.getKey(), each.getValue())
                        || (isCarriedOver(each.getKey(), local)
                                && each.getValue().equals(canonical(local.value(each.getKey())))));
        original.overridden.stream().filter(key -> !overridden.contains(key)).forEach(key -> changed.put(key, null));
        return changed;
    }

    private static boolean isSetByPush(String key, String value, DestinationConfigs local) {
        return BATCH_LIMITS.contains(key)
                ? Long.parseLong(value) == PUSH_BYTES_MIN || Long.parseLong(value) == grownBytes(local)
                : value.equals(COMPACTION_LAGS.contains(key) ? UNLIMITED : FIXED.get(key));
    }

    /** The changes that end a push without a handover. */
    public Map<String, String> afterPush(Baseline baseline, DestinationConfigs local) {
        return restore(baseline, local, key -> false, false);
    }

    /** The configs that the end of the push would leave. */
    public TargetConfigs withoutPush(Baseline baseline, DestinationConfigs local) {
        Map<String, String> restored = new TreeMap<>(values);
        Set<String> keys = new HashSet<>(overridden);
        afterPush(baseline, local).forEach((key, override) -> {
            restored.put(key, baseline.original().values.getOrDefault(key, values.get(key)));
            if (override == null) {
                keys.remove(key);
            }
        });
        return new TargetConfigs(restored, keys);
    }

    /** Adds the overrides for which the topic has none of its own. */
    public TargetConfigs withMissing(Map<String, String> wanted) {
        Map<String, String> overrides = new TreeMap<>(wanted);
        overrides.putAll(overrides());
        Map<String, String> all = new TreeMap<>(values);
        all.putAll(overrides);
        return new TargetConfigs(all, overrides.keySet());
    }

    /** Adds to the target's defaults the overrides that a new topic needs so that, after {@code --off}, it deletes no record that this cluster keeps. */
    public TargetConfigs forNewTopic(DestinationConfigs local) {
        return withMissing(Stream.of(POLICY, "retention.ms", "retention.bytes")
                .filter(key -> isCarriedOver(key, local)
                        && values.containsKey(key)
                        && (key.equals(POLICY)
                                ? !canonical(local.value(key)).equals(values.get(key))
                                : ConfigRules.loss(key, local.value(key), values.get(key)) != null))
                .collect(Collectors.toMap(key -> key, key -> canonical(local.value(key)))));
    }

    /** This cluster's overrides that differ from the target's values, and that no handover carries over. */
    public Map<String, String> excludedOverrides(DestinationConfigs local) {
        Map<String, String> excluded = new TreeMap<>(local.overrides());
        excluded.keySet()
                .removeIf(key -> !local.excluded().test(key)
                        || !values.containsKey(key)
                        || values.get(key).equals(local.value(key)));
        return excluded;
    }

    /** The changes of a handover: the original configs, except where applications have had other ones on this cluster. */
    public Map<String, String> afterHandover(Baseline baseline, DestinationConfigs local) {
        return restore(baseline, local, key -> isCarriedOver(key, local), false);
    }

    /** As {@link #afterHandover}, but an override stays one where the target's default has its value, because that default may change. */
    public Map<String, String> afterRelay(Baseline baseline, DestinationConfigs local) {
        return restore(baseline, local, key -> isCarriedOver(key, local), true);
    }

    private Map<String, String> restore(
            Baseline baseline, DestinationConfigs local, Predicate<String> carriedOver, boolean keepsOverrides) {
        Map<String, String> changes = new TreeMap<>();
        values.forEach((key, now) -> {
            TargetConfigs before = isChangedByPush(key)
                            || (overridden.contains(key)
                                    && (baseline.hasCarriedOver(key, now) || baseline.isSetBySweep(key, now, local)))
                    ? baseline.original()
                    : this;
            String wanted = carriedOver.test(key)
                            && (!local.value(key).equals(before.values.get(key))
                                    || (keepsOverrides && local.overrides().containsKey(key)))
                    ? local.value(key)
                    : before.override(key);
            if (!Objects.equals(wanted, override(key))) {
                changes.put(key, wanted);
            }
        });
        changes.keySet().removeAll(changedByOthers(baseline, local).keySet());
        return changes;
    }

    /** Of the original configs: the values of this cluster that a handover carries over, and that delete records which the target has kept. */
    public Map<String, String> destructiveChanges(DestinationConfigs local) {
        Map<String, String> destructive = new TreeMap<>();
        values.forEach((key, before) -> {
            if (isCarriedOver(key, local)
                    && (ConfigRules.loss(key, before, local.value(key)) != null
                            || (key.equals(POLICY)
                                    && !isCompacted()
                                    && local.value(key).contains("compact")))) {
                destructive.put(key, local.value(key));
            }
        });
        return destructive;
    }

    /** Of the original configs: the size at which markers for compacted records make a handed-over partition lose records. */
    public OptionalLong sizeLimit(DestinationConfigs local) {
        UnaryOperator<String> last =
                key -> isCarriedOver(key, local) ? canonical(local.value(key)) : values.getOrDefault(key, "-1");
        long bytes = Long.parseLong(last.apply("retention.bytes"));
        return bytes >= 0
                        && local.value(POLICY).contains("compact")
                        && last.apply(POLICY).contains("delete")
                ? OptionalLong.of(bytes)
                : OptionalLong.empty();
    }

    /** The changes that are not in effect. Kafka describes a value in its canonical form, such as 0.5 for 0.50. */
    public Map<String, String> lacking(Map<String, String> changes) {
        Map<String, String> lacking = new TreeMap<>(changes);
        lacking.entrySet()
                .removeIf(each -> each.getValue() != null
                        && overridden.contains(each.getKey())
                        && (!isChangedByPush(each.getKey())
                                || canonical(each.getValue()).equals(values.get(each.getKey()))));
        return lacking;
    }

    private static String canonical(String value) {
        return value.replaceAll("\\s|^[+0]+(?=\\d)", "");
    }

    private String override(String key) {
        return overridden.contains(key) ? values.get(key) : null;
    }

    private static boolean isCarriedOver(String key, DestinationConfigs local) {
        return (local.overrides().containsKey(key) || EffectiveConfigs.isSyncedWhenInherited(key))
                && local.value(key) != null
                && !local.excluded().test(key)
                && !RetentionRules.MARKERS.contains(key)
                && !Offloading.KEYS.contains(key)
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
                        : each.getKey() + "=" + Printable.of(each.getValue()))
                .collect(Collectors.joining(", "));
    }
}
