package io.kagami.mirror.move;

import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.move.Users;
import io.kagami.protocol.use.TopicUse;
import io.kagami.protocol.use.TopicUse.Producers;
import io.kagami.protocol.use.TopicUse.Writes;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/** Reads the source for a {@link SourceWatch}, as often as the size of the cluster allows. */
final class SourceReader {
    private static final long EVERY_MS = 1_000;
    private static final long EAGERLY_MS = 100;
    private static final long RECENT_MS = 10_000;

    private final Side source;
    private final SourceWatch watch;
    private final Pace endsPace = new Pace();
    private final Pace groupsPace = new Pace();
    private final Pace producersPace = new Pace();
    private Predicate<String> wanted = name -> true;
    private Set<String> topics = Set.of();
    private ClusterMetadata metadata;
    private Map<String, List<String>> producers = Map.of();

    /** @param independent see {@link SourceWatch} */
    SourceReader(Side source, Predicate<String> independent) {
        this.source = source;
        this.watch = new SourceWatch(independent);
    }

    SourceWatch watch() {
        return watch;
    }

    /** The wanted ones that the source had at the last {@link #refresh}. */
    Set<String> topics() {
        return topics;
    }

    /** Of a topic whose end offsets were read. */
    Uuid id(String topic) {
        return metadata.topics().get(topic).topicId();
    }

    /** Reads the topics and their end offsets, if that is due. */
    void refresh(Predicate<String> filter, boolean eagerly) {
        wanted = filter;
        endsPace.run(eagerly ? EAGERLY_MS : EVERY_MS, this::readTopics);
    }

    GroupReader.Listing refreshGroups(boolean eagerly) {
        groupsPace.run(eagerly ? EAGERLY_MS : EVERY_MS, this::readGroups);
        return watch.groups();
    }

    /** The first reading, from which the source's idle time counts. */
    GroupReader.Listing observe(ClusterMetadata selected) {
        readEnds(selected);
        return readGroups();
    }

    void readAll() {
        readGroups();
        readTopics();
    }

    private void readTopics() {
        ClusterMetadata selected = Side.only(source.userTopics(), wanted);
        readEnds(selected);
        topics = selected.topics().keySet();
    }

    /** A topic with a partition that does not respond gets no end offsets, so that it is neither idle nor caught up. */
    private void readEnds(ClusterMetadata selected) {
        long askedMs = Pauses.nowMs();
        Offsets offsets = new Offsets(source.wire());
        Map<TopicPartition, Long> ends = offsets.ends(selected);
        Map<TopicPartition, Long> stable = offsets.stableEnds(selected);
        Set<String> incomplete = new HashSet<>();
        selected.topics()
                .forEach((name, topic) -> topic.partitions().forEach(info -> {
                    TopicPartition partition = new TopicPartition(name, info.partition());
                    if (!ends.containsKey(partition) || !stable.containsKey(partition)) {
                        incomplete.add(name);
                    }
                }));
        ends.keySet().removeIf(partition -> incomplete.contains(partition.topic()));
        watch.onEnds(selected.topics().keySet(), ends, stable, askedMs, Pauses.nowMs());
        metadata = selected;
    }

    GroupReader.Listing readGroups() {
        long askedMs = Pauses.nowMs();
        GroupReader.Listing listing = GroupReader.read(source.wire(), group -> true);
        watch.onGroups(listing, askedMs, Pauses.nowMs());
        return listing;
    }

    /** Reads how the producers have written to those of the topics that have become still. */
    private void readHistories(Collection<String> names) {
        Set<String> due = names.stream()
                .filter(name -> watch.use(name).filter(TopicUse::needsHistory).isPresent())
                .collect(Collectors.toSet());
        if (!due.isEmpty()) {
            long beganMs = Pauses.nowMs();
            new SourceProducers(source)
                    .histories(Side.only(metadata, due::contains), watch.ends(due))
                    .forEach((name, history) -> watch.use(name).orElseThrow().onHistory(history, beganMs));
        }
    }

    /** @param patient see {@link SourceWatch#users} */
    Users users(Collection<String> names, boolean patient) {
        readHistories(names);
        SourceWatch.Users users = watch.users(names, patient);
        if (!users.written().isEmpty()) {
            producersPace.run(2 * EVERY_MS, () -> producers = producers(users.written()));
        }
        SortedMap<String, List<String>> written = new TreeMap<>();
        SortedMap<String, Producers> paused = new TreeMap<>();
        users.written().forEach((topic, found) -> {
            written.put(topic, producers.getOrDefault(topic, List.of()));
            if (found.writes() == Writes.PAUSED) {
                paused.put(topic, found);
            }
        });
        return new Users(written, users.groups(), watch.unstable(names), paused);
    }

    /** By topic, the names of those that have recently written. */
    private Map<String, List<String>> producers(Map<String, Producers> written) {
        SourceProducers reader = new SourceProducers(source);
        LongFunction<String> names = reader.names();
        long wallMs = Pauses.wallMs();
        Map<String, Set<String>> found = new HashMap<>();
        reader.describe(Side.only(metadata, written::containsKey)).forEach((partition, states) -> {
            long sinceMs =
                    wallMs - Math.max(RECENT_MS, written.get(partition.topic()).quietMs());
            states.stream()
                    .filter(state -> state.lastTimestamp() >= sinceMs || state.currentTxnStartOffset() >= 0)
                    .forEach(state -> found.computeIfAbsent(partition.topic(), topic -> new TreeSet<>())
                            .add(names.apply(state.producerId())));
        });
        return found.entrySet().stream()
                .collect(Collectors.toMap(Map.Entry::getKey, entry -> List.copyOf(entry.getValue())));
    }
}
