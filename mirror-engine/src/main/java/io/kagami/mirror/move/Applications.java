package io.kagami.mirror.move;

import io.kagami.mirror.ports.InternalRecords;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.use.StreamsTopics;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;

/**
 * The topics that each application on the source needs together. A client has one bootstrap address, so it can neither run on the target without one of
 * them, nor stay on the source. It can read a topic there that is still being copied, but not write to it.
 *
 * @param hidden the topics of transactional producers for which the source does not show whether they commit a group's offsets
 */
record Applications(List<Application> all, SortedSet<String> hidden) {
    /** A producer that has had no transaction for this long may belong to an application that is gone. */
    private static final long PRODUCER_MS = 3_600_000;

    /**
     * @param name as a message has it
     * @param group null for a producer
     * @param writes as far as the source shows them
     */
    record Application(String name, String group, SortedSet<String> reads, SortedSet<String> writes) {
        List<String> topics() {
            return Stream.concat(reads.stream(), writes.stream())
                    .distinct()
                    .sorted()
                    .toList();
        }
    }

    static final Applications NONE = new Applications(List.of(), Collections.emptySortedSet());

    static Applications read(Side source, InternalRecords records, GroupReader.Listing groups) {
        ClusterMetadata all = source.userTopics();
        SourceProducers producers = new SourceProducers(source);
        Map<Long, SortedSet<String>> written = transactional(producers.describe(all), Pauses.wallMs());
        return of(
                all.topics().keySet(),
                groups,
                written,
                producers.names(),
                written.isEmpty() || groups.groups().isEmpty()
                        ? Optional.of(Map.of())
                        : new CommittingProducers(source, records).read(written.keySet()));
    }

    /** By producer ID, the topics of its recent transactions. */
    static Map<Long, SortedSet<String>> transactional(Map<TopicPartition, List<ProducerState>> producers, long wallMs) {
        Map<Long, SortedSet<String>> written = new TreeMap<>();
        producers.forEach((partition, states) -> states.stream()
                .filter(state -> state.coordinatorEpoch() >= 0 && wallMs - state.lastTimestamp() < PRODUCER_MS)
                .forEach(state -> written.computeIfAbsent(state.producerId(), any -> new TreeSet<>())
                        .add(partition.topic())));
        return written;
    }

    /** @param committers by group, the producers that commit its offsets; empty if the source hides them */
    static Applications of(
            Set<String> names,
            GroupReader.Listing groups,
            Map<Long, SortedSet<String>> written,
            LongFunction<String> producerNames,
            Optional<Map<String, Set<Long>>> committers) {
        Map<String, Application> readers = new TreeMap<>();
        groups.within(names)
                .forEach((name, group) -> readers.put(
                        name,
                        new Application("the group " + name, name, new TreeSet<>(group.topics()), new TreeSet<>())));
        for (String topic : names) {
            StreamsTopics.application(topic, readers::containsKey)
                    .ifPresent(group -> readers.get(group).writes().add(topic));
        }
        committers
                .orElse(Map.of())
                .forEach((group, ids) -> ids.stream()
                        .filter(id -> readers.containsKey(group) && written.containsKey(id))
                        .forEach(id -> readers.get(group).writes().addAll(written.get(id))));
        List<Application> all = new ArrayList<>(readers.values());
        SortedSet<String> hidden = new TreeSet<>();
        written.forEach((id, topics) -> {
            all.add(new Application(
                    "the transactional producer " + producerNames.apply(id), null, new TreeSet<>(), topics));
            if (committers.isEmpty()) {
                hidden.addAll(topics);
            }
        });
        return new Applications(all, hidden);
    }

    /** Without those of some groups. */
    Applications without(Predicate<String> groups) {
        return new Applications(
                all.stream()
                        .filter(each -> each.group() == null || !groups.test(each.group()))
                        .toList(),
                hidden);
    }

    /** The topics that the group's application writes. */
    List<String> writtenBy(String group) {
        return all.stream()
                .filter(each -> group.equals(each.group()))
                .flatMap(each -> each.writes().stream())
                .toList();
    }

    /**
     * One refusal for each application of these topics that needs another too.
     *
     * @param stays whether another topic would be missing on the target, without the operator having said so
     */
    List<Finding> split(Collection<String> moving, Predicate<String> stays) {
        Set<String> names = Set.copyOf(moving);
        List<Finding> refusals = new ArrayList<>();
        for (Application application : all) {
            List<String> behind = application.topics().stream()
                    .filter(topic -> !names.contains(topic) && stays.test(topic))
                    .toList();
            if (!behind.isEmpty()) {
                String text =
                        Printable.text(application.name()) + " also uses " + Printable.list(behind, Printable::of, 20)
                                + ", which would stay on the source. Add those to --topics, or name them in --exclude if it does not need them"
                                + (application.group() != null && Collections.disjoint(behind, application.writes())
                                        ? ". If this move copies them, the group can read them on the target: add it to --groups of a finish"
                                        : "");
                application.topics().stream()
                        .filter(names::contains)
                        .forEach(topic -> refusals.add(Code.APPLICATION_SPLIT.of(topic, text)));
            }
        }
        return refusals;
    }

    /**
     * Divides the topics into the smallest sets that split no application, ordered by size.
     *
     * @param needs those of an application's topics that count
     */
    List<List<String>> sets(Collection<String> topics, Function<Application, Collection<String>> needs) {
        Map<String, SortedSet<String>> sets = new HashMap<>();
        topics.forEach(topic -> sets.put(topic, new TreeSet<>(Set.of(topic))));
        for (Application application : all) {
            List<String> needed =
                    needs.apply(application).stream().filter(sets::containsKey).toList();
            for (String topic : needed) {
                SortedSet<String> joined = sets.get(needed.getFirst());
                if (!joined.contains(topic)) {
                    joined.addAll(sets.get(topic));
                    sets.get(topic).forEach(member -> sets.put(member, joined));
                }
            }
        }
        return sets.entrySet().stream()
                .filter(set -> set.getKey().equals(set.getValue().first()))
                .map(set -> List.copyOf(set.getValue()))
                .sorted(Comparator.<List<String>>comparingInt(List::size).thenComparing(List::getFirst))
                .toList();
    }
}
