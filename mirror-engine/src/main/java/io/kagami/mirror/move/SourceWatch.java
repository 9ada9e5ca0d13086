package io.kagami.mirror.move;

import io.kagami.protocol.use.TopicUse;
import io.kagami.protocol.use.TopicUse.Producers;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** Tells from successive readings of the source who still uses its topics. */
final class SourceWatch {
    /** The least silence that a finish accepts. */
    static final long IDLE_MS = 3_000;

    /**
     * @param written the topics whose producers have not stopped
     * @param groups those that have members, or still commit
     */
    record Users(SortedMap<String, Producers> written, List<String> groups) {}

    private final Map<TopicPartition, Long> ends = new HashMap<>();
    private final Map<TopicPartition, Long> stableEnds = new HashMap<>();
    private final Map<String, TopicUse> uses = new HashMap<>();
    private final Predicate<String> independent;
    private GroupReader.Listing groups;

    /** @param independent the groups that do not move with their topics, and so do not count as their users */
    SourceWatch(Predicate<String> independent) {
        this.independent = independent;
    }

    /**
     * The readings must cover all partitions of their topics. The last stable offsets must be the later one, or a write would look like a transaction.
     *
     * @param topics also those that the readings lack, whose groups are still watched
     */
    void onEnds(
            Set<String> topics,
            Map<TopicPartition, Long> highWatermarks,
            Map<TopicPartition, Long> lastStable,
            long askedMs,
            long nowMs) {
        ends.clear();
        ends.putAll(highWatermarks);
        stableEnds.clear();
        ends.forEach((partition, end) -> stableEnds.put(partition, Math.min(end, lastStable.get(partition))));
        Map<String, List<Long>> byTopic = Side.byTopic(ends);
        Set<String> open = unstable(byTopic.keySet()).keySet();
        uses.keySet().retainAll(topics);
        for (String topic : topics) {
            TopicUse use = uses.computeIfAbsent(topic, any -> new TopicUse(IDLE_MS));
            if (byTopic.containsKey(topic)) {
                use.onEnds(byTopic.get(topic), open.contains(topic), askedMs, nowMs);
            } else {
                use.forgetEnds();
            }
        }
    }

    void onGroups(GroupReader.Listing listing, long askedMs, long nowMs) {
        groups = listing;
        Map<String, Set<String>> members = new HashMap<>();
        Map<String, Map<String, List<Long>>> offsets = new HashMap<>();
        listing.groups().forEach((name, group) -> {
            group.active()
                    .forEach(topic -> members.computeIfAbsent(topic, any -> new HashSet<>())
                            .add(name));
            Side.byTopic(group.offsets())
                    .forEach((topic, committed) -> offsets.computeIfAbsent(topic, any -> new HashMap<>())
                            .put(name, committed));
        });
        uses.forEach((topic, use) -> use.onGroups(
                members.getOrDefault(topic, Set.of()), offsets.getOrDefault(topic, Map.of()), askedMs, nowMs));
    }

    /** Empty if the last reading has not asked for the topic. */
    Optional<TopicUse> use(String topic) {
        return Optional.ofNullable(uses.get(topic));
    }

    /** The high watermarks. */
    Map<TopicPartition, Long> ends(Collection<String> topics) {
        return within(ends, topics);
    }

    /** What can be copied now. */
    Map<TopicPartition, Long> stableEnds(Collection<String> topics) {
        return within(stableEnds, topics);
    }

    /** By topic, the offsets above the last stable offsets. */
    SortedMap<String, Long> unstable(Collection<String> topics) {
        SortedMap<String, Long> offsets = new TreeMap<>();
        ends(topics)
                .forEach((partition, end) ->
                        offsets.merge(partition.topic(), end - stableEnds.getOrDefault(partition, end), Long::sum));
        offsets.values().removeIf(count -> count <= 0);
        return offsets;
    }

    private static Map<TopicPartition, Long> within(Map<TopicPartition, Long> all, Collection<String> topics) {
        Set<String> names = Set.copyOf(topics);
        Map<TopicPartition, Long> kept = new HashMap<>(all);
        kept.keySet().removeIf(partition -> !names.contains(partition.topic()));
        return kept;
    }

    /** Null before the first reading. */
    GroupReader.Listing groups() {
        return groups;
    }

    /** @param patient false if the operator vouches that silent members and slow consumers have stopped */
    Users users(Collection<String> topics, boolean patient) {
        SortedMap<String, Producers> written = new TreeMap<>();
        Set<String> names = new TreeSet<>();
        topics.forEach(topic -> use(topic).ifPresent(use -> {
            written.put(topic, use.producers());
            names.addAll(use.groups(patient));
        }));
        written.values().removeIf(producers -> !producers.areSeen());
        names.removeIf(independent);
        return new Users(written, List.copyOf(names));
    }

    /** Those of the groups that have members, or still commit. */
    List<String> running(Collection<String> names, boolean patient) {
        return names.stream()
                .filter(name -> usesOf(name).anyMatch(use -> use.groups(patient).contains(name)))
                .toList();
    }

    /** Whether the readings are enough to show if these groups run. */
    boolean knows(Collection<String> names) {
        return names.stream().flatMap(this::usesOf).allMatch(TopicUse::knowsGroups);
    }

    private Stream<TopicUse> usesOf(String group) {
        return groups.get(group).topics().stream().flatMap(topic -> use(topic).stream());
    }

    /** Those that move with their topics. */
    GroupReader.Listing dependentGroups() {
        return groups.without(independent);
    }

    /** Whether the latest readings prove that nobody uses the topics. */
    boolean isIdle(Collection<String> topics, boolean patient) {
        return topics.stream()
                .allMatch(topic -> use(topic)
                        .filter(use -> use.producers().haveStopped()
                                && use.knowsGroups()
                                && use.groups(patient).stream().allMatch(independent))
                        .isPresent());
    }
}
