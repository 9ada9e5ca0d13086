package io.kagami.mirror.move;

import io.kagami.protocol.Printable;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.use.StreamsTopics;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;

/**
 * The topics that each application on the source needs together. A client has one bootstrap address, so it can neither run on the target without one of
 * them, nor stay on the source.
 *
 * @param topics by application, as a message names it
 */
record Applications(SortedMap<String, SortedSet<String>> topics) {
    /** A producer that has had no transaction for this long may belong to an application that is gone. */
    private static final long PRODUCER_MS = 3_600_000;

    static Applications read(Side source, GroupReader.Listing groups) {
        ClusterMetadata all = source.userTopics();
        SourceProducers producers = new SourceProducers(source);
        return of(all.topics().keySet(), groups, producers.describe(all), producers.names(), Pauses.wallMs());
    }

    static Applications of(
            Set<String> names,
            GroupReader.Listing groups,
            Map<TopicPartition, List<ProducerState>> producers,
            LongFunction<String> producerNames,
            long wallMs) {
        SortedMap<String, SortedSet<String>> topics = new TreeMap<>();
        BiConsumer<String, String> add = (application, topic) ->
                topics.computeIfAbsent(application, any -> new TreeSet<>()).add(topic);
        Map<String, GroupReader.Group> readers = groups.within(names);
        readers.forEach((name, group) -> group.topics().forEach(topic -> add.accept("the group " + name, topic)));
        for (String topic : names) {
            StreamsTopics.application(topic, readers::containsKey)
                    .ifPresent(group -> add.accept("the group " + group, topic));
        }
        producers.forEach((partition, states) -> states.stream()
                .filter(state -> state.coordinatorEpoch() >= 0 && wallMs - state.lastTimestamp() < PRODUCER_MS)
                .forEach(state -> add.accept(
                        "the transactional producer " + producerNames.apply(state.producerId()), partition.topic())));
        return new Applications(topics);
    }

    /**
     * One refusal for each application of these topics that needs another too.
     *
     * @param stays whether another topic would be missing on the target, without the operator having said so
     */
    List<Finding> split(Collection<String> moving, Predicate<String> stays) {
        Set<String> names = Set.copyOf(moving);
        List<Finding> refusals = new ArrayList<>();
        topics.forEach((application, needed) -> {
            List<String> behind = needed.stream()
                    .filter(topic -> !names.contains(topic) && stays.test(topic))
                    .toList();
            if (!behind.isEmpty()) {
                needed.stream()
                        .filter(names::contains)
                        .forEach(
                                topic -> refusals.add(
                                        Code.APPLICATION_SPLIT.of(
                                                topic,
                                                Printable.text(application) + " also uses "
                                                        + Printable.list(behind, Printable::of, 20)
                                                        + ", which would stay on the source. Add those to --topics, or name them in --exclude if it does not need them")));
            }
        });
        return refusals;
    }
}
