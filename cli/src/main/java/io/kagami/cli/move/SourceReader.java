package io.kagami.cli.move;

import io.kagami.cli.wire.Offsets;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.admin.LogCalls;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.protocol.ApiKeys;

/** Reads the source for a {@link SourceWatch}, as often as the size of the cluster allows. */
final class SourceReader {
    private static final long EVERY_MS = 1_000;
    private static final long EAGERLY_MS = 100;
    private static final int PAUSE_PER_READING = 4;
    private static final long RECENT_MS = 10_000;

    private final Side source;
    private final SourceWatch watch = new SourceWatch();
    private final Pace endsPace = new Pace();
    private final Pace groupsPace = new Pace();
    private final Pace producersPace = new Pace();
    private Predicate<String> wanted = name -> true;
    private Set<String> topics = Set.of();
    private ClusterMetadata metadata;
    private Map<String, List<String>> producers = Map.of();

    private static final class Pace {
        private Long endedMs;
        private long tookMs;

        void run(long everyMs, Runnable reading) {
            long beganMs = Pauses.nowMs();
            if (endedMs == null || beganMs - endedMs >= Math.max(everyMs, tookMs * PAUSE_PER_READING)) {
                reading.run();
                endedMs = Pauses.nowMs();
                tookMs = Math.min(endedMs - beganMs, 10 * everyMs);
            }
        }
    }

    SourceReader(Side source) {
        this.source = source;
    }

    SourceWatch watch() {
        return watch;
    }

    /** The wanted ones that the source had at the last {@link #refresh}. */
    Set<String> topics() {
        return topics;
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

    void readAll() {
        readGroups();
        readTopics();
    }

    private void readTopics() {
        ClusterMetadata all = source.metadata(null);
        ClusterMetadata selected =
                Side.only(all, name -> Side.isUserTopic(all.topics().get(name)) && wanted.test(name));
        readEnds(selected);
        topics = selected.topics().keySet();
    }

    /** A topic with a partition that does not respond is left out, so that it is neither idle nor caught up. */
    void readEnds(ClusterMetadata selected) {
        long askedMs = Pauses.nowMs();
        Offsets offsets = new Offsets(source.wire());
        Map<TopicPartition, Long> stable = offsets.stableEnds(selected);
        Map<TopicPartition, Long> ends = offsets.ends(selected);
        Set<String> incomplete = new HashSet<>();
        selected.topics().forEach((name, topic) -> topic.partitions().forEach(info -> {
            TopicPartition partition = new TopicPartition(name, info.partition());
            if (!ends.containsKey(partition) || !stable.containsKey(partition)) {
                incomplete.add(name);
            }
        }));
        ends.keySet().removeIf(partition -> incomplete.contains(partition.topic()));
        stable.keySet().retainAll(ends.keySet());
        watch.onEnds(ends, stable, askedMs, Pauses.nowMs());
        metadata = selected;
    }

    GroupReader.Listing readGroups() {
        long askedMs = Pauses.nowMs();
        GroupReader.Listing listing = GroupReader.read(source.wire(), group -> true);
        watch.onGroups(listing, askedMs, Pauses.nowMs());
        return listing;
    }

    Outcome.Users users(Collection<String> names, boolean members) {
        SourceWatch.Users users = watch.users(names, members);
        if (!users.written().isEmpty()) {
            producersPace.run(2 * EVERY_MS, () -> producers = producers(users.written()));
        }
        SortedMap<String, List<String>> written = new TreeMap<>();
        users.written().forEach(topic -> written.put(topic, producers.getOrDefault(topic, List.of())));
        return new Outcome.Users(written, users.groups(), watch.unstable(names));
    }

    /** Kafka shows only idempotent producers, from 2.8 on, and their transactional IDs from 3.0 on. */
    private Map<String, List<String>> producers(List<String> names) {
        if (!source.supports(ApiKeys.DESCRIBE_PRODUCERS)) {
            return Map.of();
        }
        Map<Integer, List<TopicPartition>> byLeader = new HashMap<>();
        names.forEach(name -> metadata.topics().get(name).partitions().forEach(info -> byLeader.computeIfAbsent(
                        info.leader(), leader -> new ArrayList<>())
                .add(new TopicPartition(name, info.partition()))));
        Map<Long, String> transactionalIds = transactionalIds();
        long sinceMs = InstantSource.system().millis() - RECENT_MS;
        Map<String, Set<String>> found = new HashMap<>();
        byLeader.forEach((leader, partitions) -> source.wire()
                .call(leader, LogCalls.producers(partitions))
                .forEach((partition, result) -> {
                    for (ProducerState producer : result.ok() ? result.value() : List.<ProducerState>of()) {
                        if (producer.lastTimestamp() >= sinceMs || producer.currentTxnStartOffset() >= 0) {
                            found.computeIfAbsent(partition.topic(), topic -> new TreeSet<>())
                                    .add(transactionalIds.getOrDefault(
                                            producer.producerId(), "producer ID " + producer.producerId()));
                        }
                    }
                }));
        return found.entrySet().stream()
                .collect(Collectors.toMap(Map.Entry::getKey, entry -> List.copyOf(entry.getValue())));
    }

    private Map<Long, String> transactionalIds() {
        Map<Long, String> ids = new HashMap<>();
        if (source.supports(ApiKeys.LIST_TRANSACTIONS)) {
            metadata.nodes()
                    .keySet()
                    .forEach(broker -> ids.putAll(source.wire().call(broker, LogCalls.transactionalIds())));
        }
        return ids;
    }
}
