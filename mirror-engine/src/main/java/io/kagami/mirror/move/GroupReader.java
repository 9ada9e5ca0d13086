package io.kagami.mirror.move;

import io.kagami.protocol.Printable;
import io.kagami.protocol.client.admin.Batches;
import io.kagami.protocol.client.admin.Endpoint;
import io.kagami.protocol.client.admin.GroupCalls;
import io.kagami.protocol.client.admin.GroupDescription;
import io.kagami.protocol.client.admin.GroupOffsetCalls;
import io.kagami.protocol.client.admin.GroupOffsetCalls.Fetched;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.blocking.Groups;
import io.kagami.protocol.client.blocking.Wire;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/** Reads all groups of a cluster with few round trips. It looks up no coordinator, because that can create the cluster's offsets topic. */
final class GroupReader {
    private static final int GROUPS_AT_ONCE = 200;

    /**
     * @param active the topics that its members use, as far as the cluster shows them
     */
    record Group(Map<TopicPartition, Long> offsets, Set<String> active, boolean share) {
        static final Group NONE = new Group(Map.of(), Set.of(), false);

        /** Those for which it has offsets or members. */
        Set<String> topics() {
            return Stream.concat(offsets.keySet().stream().map(TopicPartition::topic), active.stream())
                    .collect(Collectors.toSet());
        }

        Group within(Collection<String> topics) {
            Map<TopicPartition, Long> kept = new HashMap<>(offsets);
            kept.keySet().removeIf(partition -> !topics.contains(partition.topic()));
            return new Group(kept, active.stream().filter(topics::contains).collect(Collectors.toSet()), share);
        }

        boolean isEmpty() {
            return offsets.isEmpty() && active.isEmpty();
        }
    }

    /** @param denied those that the cluster lists, but does not describe */
    record Listing(SortedMap<String, Group> groups, Set<String> denied) {
        static final Listing NONE = new Listing(Collections.emptySortedMap(), Set.of());

        /** An empty one if the cluster does not have it. */
        Group get(String name) {
            return groups.getOrDefault(name, Group.NONE);
        }

        Listing without(Predicate<String> names) {
            SortedMap<String, Group> kept = new TreeMap<>(groups);
            kept.keySet().removeIf(names);
            return new Listing(kept, denied);
        }

        /** The groups that use these topics. */
        SortedMap<String, Group> within(Collection<String> topics) {
            Set<String> names = Set.copyOf(topics);
            SortedMap<String, Group> kept = new TreeMap<>(groups);
            kept.replaceAll((name, group) -> group.within(names));
            kept.values().removeIf(Group::isEmpty);
            return kept;
        }

        /** By group, its offsets in these topics. */
        Map<String, Map<TopicPartition, Long>> offsets(Collection<String> topics) {
            Map<String, Map<TopicPartition, Long>> offsets = new TreeMap<>();
            within(topics).forEach((name, group) -> offsets.put(name, group.offsets()));
            offsets.values().removeIf(Map::isEmpty);
            return offsets;
        }
    }

    private GroupReader() {}

    static Listing read(Wire wire, Predicate<String> wanted) {
        Groups groups = new Groups(wire);
        Listing listing = new Listing(new TreeMap<>(), new TreeSet<>());
        groups.list().stream()
                .filter(listed -> wanted.test(listed.group()))
                .collect(Collectors.groupingBy(Groups.Listed::coordinator))
                .forEach((broker, all) ->
                        Batches.split(all, GROUPS_AT_ONCE).forEach(slice -> read(wire, broker, slice, listing)));
        return listing;
    }

    private static void read(Wire wire, int broker, List<Groups.Listed> slice, Listing into) {
        Endpoint coordinator = Endpoint.of(wire.client(), broker);
        Map<String, CompletableFuture<Map<String, Result<List<Fetched>>>>> fetched = new HashMap<>();
        slice.stream()
                .filter(listed -> !listed.isShare())
                .forEach(listed -> fetched.put(
                        listed.group(),
                        GroupOffsetCalls.fetch(listed.group(), null, false).sendTo(coordinator)));
        Map<String, Result<GroupDescription>> described = wire.await(GroupCalls.describe(
                coordinator, slice.stream().map(Groups.Listed::group).toList()));
        for (Groups.Listed listed : slice) {
            String name = listed.group();
            if (described.get(name).error() == Errors.GROUP_AUTHORIZATION_FAILED) {
                into.denied().add(name);
                continue;
            }
            String what = "Cannot read group " + Printable.of(name);
            Map<TopicPartition, Long> offsets = new HashMap<>();
            if (listed.isShare()) {
                new Groups(wire)
                        .positions(name, true)
                        .forEach((partition, position) -> offsets.put(partition, position.offset()));
            } else {
                for (Fetched row : wire.value(wire.await(fetched.get(name)).get(name), what)) {
                    offsets.put(row.partition(), wire.value(row.result(), what).offset());
                }
            }
            into.groups()
                    .put(
                            name,
                            new Group(
                                    offsets, active(wire.value(described.get(name), what), offsets), listed.isShare()));
        }
    }

    private static Set<String> active(GroupDescription group, Map<TopicPartition, Long> offsets) {
        if (group.members() == 0) {
            return Set.of();
        }
        return group.subscriptions() == GroupDescription.Subscriptions.KNOWN
                ? group.topics()
                : offsets.keySet().stream().map(TopicPartition::topic).collect(Collectors.toSet());
    }
}
