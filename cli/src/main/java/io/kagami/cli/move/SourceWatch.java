package io.kagami.cli.move;

import io.kagami.cli.move.GroupReader.Group;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/** Tells from successive readings of the source who still uses its topics. */
final class SourceWatch {
    /** A topic is idle when nothing has changed for this long. */
    static final long IDLE_MS = 3_000;

    /**
     * @param written topics that have just grown, or have an open transaction
     * @param groups those that have members, or have just committed
     */
    record Users(List<String> written, List<String> groups) {
        static final Users NONE = new Users(List.of(), List.of());
    }

    /** @param seen false for the first reading, which does not show a change */
    private record Change(long atMs, boolean seen) {}

    private final Map<TopicPartition, Long> ends = new HashMap<>();
    private final Map<TopicPartition, Long> stableEnds = new HashMap<>();
    private final Map<String, Change> written = new HashMap<>();
    private final Map<String, Map<String, Change>> committed = new HashMap<>();
    private GroupReader.Listing groups;
    private long endsAskedMs;
    private long groupsAskedMs;
    private long groupsFirstReadMs;

    /** The readings must cover all partitions of their topics. */
    void onEnds(
            Map<TopicPartition, Long> highWatermarks, Map<TopicPartition, Long> lastStable, long askedMs, long nowMs) {
        written.keySet()
                .retainAll(highWatermarks.keySet().stream()
                        .map(TopicPartition::topic)
                        .collect(Collectors.toSet()));
        Set<String> known = Set.copyOf(written.keySet());
        highWatermarks.forEach((partition, end) -> {
            if (!end.equals(ends.get(partition))) {
                written.put(partition.topic(), new Change(nowMs, known.contains(partition.topic())));
            }
        });
        ends.clear();
        ends.putAll(highWatermarks);
        stableEnds.clear();
        stableEnds.putAll(lastStable);
        endsAskedMs = askedMs;
    }

    void onGroups(GroupReader.Listing listing, long askedMs, long nowMs) {
        if (groups == null) {
            groupsFirstReadMs = nowMs;
        } else {
            listing.groups().forEach((name, group) -> group.offsets().forEach((partition, offset) -> {
                Group before = groups.groups().get(name);
                if (before == null || !offset.equals(before.offsets().get(partition))) {
                    committed
                            .computeIfAbsent(name, any -> new HashMap<>())
                            .put(partition.topic(), new Change(nowMs, true));
                }
            }));
        }
        groups = listing;
        groupsAskedMs = askedMs;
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

    /** @param members whether a member counts although it commits nothing */
    Users users(Collection<String> topics, boolean members) {
        Set<String> active = new TreeSet<>();
        ends(topics).forEach((partition, end) -> {
            Change change = written.get(partition.topic());
            if (stableEnds.getOrDefault(partition, end) < end
                    || (change.seen() && endsAskedMs - change.atMs() < IDLE_MS)) {
                active.add(partition.topic());
            }
        });
        Set<String> names = new TreeSet<>();
        if (groups != null && members) {
            groups.within(topics).forEach((name, group) -> {
                if (!group.active().isEmpty()) {
                    names.add(name);
                }
            });
        }
        Set<String> wanted = Set.copyOf(topics);
        committed.forEach((name, changes) -> changes.forEach((topic, change) -> {
            if (wanted.contains(topic) && groupsAskedMs - change.atMs() < IDLE_MS) {
                names.add(name);
            }
        }));
        return new Users(List.copyOf(active), List.copyOf(names));
    }

    /** Whether the latest readings prove that nobody has used the topics for {@link #IDLE_MS}. */
    boolean isIdle(Collection<String> topics, boolean members) {
        return groups != null
                && groupsAskedMs - groupsFirstReadMs >= IDLE_MS
                && users(topics, members).equals(Users.NONE)
                && topics.stream()
                        .allMatch(topic -> written.containsKey(topic)
                                && endsAskedMs - written.get(topic).atMs() >= IDLE_MS);
    }
}
