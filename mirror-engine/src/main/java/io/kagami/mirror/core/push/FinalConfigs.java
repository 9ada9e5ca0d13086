package io.kagami.mirror.core.push;

import static io.kagami.mirror.core.push.TargetConfigs.MESSAGE_BYTES;
import static io.kagami.mirror.core.push.TargetConfigs.MIN_LAG;
import static io.kagami.mirror.core.push.TargetConfigs.POLICY;
import static io.kagami.mirror.core.push.TargetConfigs.RETENTION_BYTES;
import static io.kagami.mirror.core.push.TargetConfigs.RETENTION_MS;
import static io.kagami.mirror.core.push.TargetConfigs.SEGMENT_BYTES;
import static io.kagami.mirror.core.push.TargetConfigs.TIMESTAMP_AFTER;
import static io.kagami.mirror.core.push.TargetConfigs.TIMESTAMP_BEFORE;
import static io.kagami.mirror.core.push.TargetConfigs.TIMESTAMP_DIFFERENCE;
import static io.kagami.mirror.core.push.TargetConfigs.canonical;

import io.kagami.mirror.core.configs.ConfigRules;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.EffectiveConfigs;
import io.kagami.mirror.core.configs.Offloading;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.core.configs.UnsyncedConfigs;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The configs that a topic needs on the target, so that Kafka treats it as its source or this cluster did. A handover sets them, and
 * {@link PushConfigs} derives those of the push from them.
 *
 * @param original the target's configs without those of a push
 * @param relayed whether the applications come from the topic's source, and not from this cluster
 */
public record FinalConfigs(TargetConfigs original, DestinationConfigs local, boolean relayed) {
    /** Kafka 4 accepts no smaller segments. */
    static final long SEGMENT_BYTES_MIN = 1 << 20;

    /** An older Kafka's segment must still take a padded filler. */
    private static final long OLD_SEGMENT_BYTES_MIN = 1 << 10;

    private static final String UNCLEAN_ELECTION = "unclean.leader.election.enable";

    /** The value in effect after a handover. For a key that the target does not know, it is this cluster's, or null. */
    public String value(String key) {
        String value = carriedOver(key).orElseGet(() -> original.values().getOrDefault(key, local.value(key)));
        return value == null ? null : canonical(value);
    }

    long number(String key) {
        return Long.parseLong(value(key));
    }

    public boolean isCompacted() {
        return value(POLICY).contains("compact");
    }

    /** The limit by which retention removes records, if there is one. */
    OptionalLong retention(String key) {
        return value(POLICY).contains("delete") && number(key) >= 0
                ? OptionalLong.of(number(key))
                : OptionalLong.empty();
    }

    /** The size above which a partition loses its oldest records. */
    public OptionalLong sizeLimit() {
        return retention(RETENTION_BYTES);
    }

    public long segmentBytes() {
        return number(SEGMENT_BYTES);
    }

    /** Kafka rejects a larger batch. */
    public int batchBytesMax() {
        return (int) Math.min(number(MESSAGE_BYTES), number(SEGMENT_BYTES));
    }

    /** For so long, compaction must leave a record alone. */
    public long compactionLagMs() {
        return number(MIN_LAG);
    }

    /** The value that replaces the target's own. */
    public Optional<String> carriedOver(String key) {
        if (local.excluded().test(key) || RetentionRules.MARKERS.contains(key)) {
            return Optional.empty();
        } else if (Offloading.KEYS.contains(key)) {
            return tiering(key);
        } else if (UnsyncedConfigs.SEGMENT_KEYS.contains(key)) {
            return segments(key);
        } else if (key.equals(TIMESTAMP_DIFFERENCE)) {
            return timestampDifference();
        }
        return Optional.ofNullable(local.value(key))
                .filter(value -> local.overrides().containsKey(key) || EffectiveConfigs.isSyncedWhenInherited(key))
                .filter(value -> !RetentionRules.placeholderKeys(local).contains(key));
    }

    /** This cluster's own offloading depends on its disks, so only the source's counts. What the target's topic overrides is its operator's choice. */
    private Optional<String> tiering(String key) {
        boolean wanted = UnsyncedConfigs.TIERING_KEYS.contains(key)
                && !isCompacted()
                && !local.excluded().test(Offloading.ENABLE)
                && !original.overridden().contains(key)
                && !"false".equals(original.override(Offloading.ENABLE));
        return Optional.ofNullable(wanted ? UnsyncedConfigs.of(local).get(key) : null);
    }

    /** Whether the topic must be tiered, but the target's release cannot do that. */
    public boolean lacksTiering() {
        return tiering(Offloading.ENABLE).isPresent() && !original.values().containsKey(Offloading.ENABLE);
    }

    /** The marker omits a value that equals this cluster's default. Larger segments than the source's remove no record earlier. */
    private Optional<String> segments(String key) {
        long least = original.values().containsKey(TIMESTAMP_DIFFERENCE) ? OLD_SEGMENT_BYTES_MIN : SEGMENT_BYTES_MIN;
        return Optional.ofNullable(local.overrides().get(key))
                .or(() -> Optional.ofNullable(UnsyncedConfigs.of(local).get(key)))
                .or(() -> Optional.ofNullable(relayed ? local.value(key) : null))
                .map(TargetConfigs::canonical)
                .map(value ->
                        key.equals(SEGMENT_BYTES) && Long.parseLong(value) < least ? Long.toString(least) : value);
    }

    /** The wider of the two limits rejects no record that the topic has accepted. A target that knows all three must only not be stricter. */
    private Optional<String> timestampDifference() {
        return carriedOver(TIMESTAMP_BEFORE)
                .flatMap(before -> carriedOver(TIMESTAMP_AFTER)
                        .map(after -> Math.max(Long.parseLong(before), Long.parseLong(after))))
                .filter(wider -> !original.values().containsKey(TIMESTAMP_BEFORE)
                        || Long.parseLong(original.values().getOrDefault(TIMESTAMP_DIFFERENCE, "0")) < wider)
                .map(String::valueOf);
    }

    /**
     * Adds to the target's defaults the overrides that a new topic needs so that, after {@code --off}, it deletes no record that this cluster keeps.
     * It also elects its leaders as the source's topic did.
     */
    public TargetConfigs forNewTopic() {
        Map<String, String> wanted = new TreeMap<>(UnsyncedConfigs.of(local));
        wanted.keySet().retainAll(Set.of(UNCLEAN_ELECTION));
        Stream.of(POLICY, RETENTION_MS, RETENTION_BYTES)
                .filter(key -> key.equals(POLICY)
                        || ConfigRules.loss(key, value(key), original.values().get(key)) != null)
                .forEach(key -> carriedOver(key).ifPresent(value -> wanted.put(key, canonical(value))));
        return original.withMissing(original.changesTo(wanted));
    }

    /**
     * Adds the overrides that the source's topic had, and that no handover sets because the sync has left them out.
     *
     * @param exclusive whether they also replace those that a client has given its own topic of this name
     */
    public TargetConfigs asOnSource(boolean exclusive) {
        Map<String, String> former = new TreeMap<>(UnsyncedConfigs.of(local));
        former.entrySet()
                .removeIf(each -> !original.values().containsKey(each.getKey())
                        || Offloading.KEYS.contains(each.getKey())
                        || (UnsyncedConfigs.KEPT_WHEN_INHERITED.contains(each.getKey())
                                && !original.overridden().contains(each.getKey())
                                && original.has(each.getKey(), each.getValue())));
        former.keySet().removeIf(key -> carriedOver(key).isPresent());
        if (!exclusive) {
            return original.withMissing(former);
        }
        // Kafka turns tiering off only by deleting the tiered records.
        original.overridden().stream()
                .filter(key -> carriedOver(key).isEmpty() && !Offloading.KEYS.contains(key))
                .forEach(key -> former.putIfAbsent(key, null));
        return original.with(former, original);
    }

    /** The values that a handover carries over, and that delete records which the target has kept. */
    public Map<String, String> destructiveChanges() {
        Map<String, String> destructive = new TreeMap<>();
        original.values()
                .forEach((key, before) -> carriedOver(key)
                        .filter(value -> ConfigRules.loss(key, before, value) != null
                                || (key.equals(POLICY) && !original.isCompacted() && isCompacted()))
                        .ifPresent(value -> destructive.put(key, value)));
        return destructive;
    }

    /** Those of the target's present configs that remove records which these keep. A push and its sweeps set none of them. */
    public Map<String, String> removingMore(TargetConfigs now) {
        Map<String, String> found = new TreeMap<>(now.values());
        found.entrySet().removeIf(each -> switch (each.getKey()) {
            case RETENTION_MS, RETENTION_BYTES ->
                ConfigRules.loss(each.getKey(), value(each.getKey()), each.getValue()) == null;
            case POLICY -> isCompacted() || !now.isCompacted();
            default -> true;
        });
        return found;
    }

    /** The target's own configs that return at a handover, and would delete records that this cluster keeps. */
    public List<String> shorterRetention() {
        return original.values().keySet().stream()
                .filter(key -> carriedOver(key).isEmpty()
                        && ConfigRules.loss(
                                        key, local.value(key), original.values().get(key))
                                != null)
                .sorted()
                .toList();
    }
}
