package io.kagami.broker.group.core.streams;

import io.kagami.broker.group.core.classic.GroupRefusal;
import io.kagami.broker.group.core.record.StreamsTopology;
import io.kagami.protocol.Printable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.CopartitionGroup;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatResponse.Status;

/**
 * The partition counts that a topology needs, given the topics that exist. They must equal Kafka's even where its rules are arbitrary, because a mirror brings
 * internal topics that Kafka has created, and hands over those that Kagami has.
 */
final class TopologyLayout {
    /** Bounds the work and the heap of one assignment. */
    static final int TASKS_MAX = 50_000;
    /** Bounds the {@link QueryEndpoints}, which list the input partitions of every task. */
    static final int INPUT_PARTITIONS_MAX = 200_000;

    private static final int NAMED_TOPICS_MAX = 3;

    /** Kafka visits them in the order of a hash map, which decides a count if only some inputs of a subtopology are known. */
    private final Map<String, Subtopology> subtopologies = new HashMap<>();

    private final ToIntFunction<String> existing;
    private final Map<String, Integer> fixed = new HashMap<>();
    private final Map<String, Integer> internal = new HashMap<>();
    private final Map<String, Integer> tasks = new TreeMap<>();
    private final Map<String, TopicInfo> missing = new TreeMap<>();
    private StreamsGroupHeartbeatResponseData.Status problem;

    /**
     * @param existing the partitions of a topic, or 0 if it does not exist
     * @throws GroupRefusal if all source topics exist, and the topology leaves the count of a repartition topic undefined
     */
    TopologyLayout(StreamsTopology topology, ToIntFunction<String> existing) {
        this.existing = existing;
        topology.subtopologies().forEach(each -> subtopologies.put(each.subtopologyId(), each));
        List<String> absent = subtopologies.values().stream()
                .flatMap(each -> each.sourceTopics().stream())
                .filter(topic -> existing.applyAsInt(topic) == 0)
                .distinct()
                .sorted()
                .toList();
        if (!absent.isEmpty()) {
            fail(Status.MISSING_SOURCE_TOPICS, "Create or mirror the missing source topics " + named(absent) + ".");
            return;
        }
        countRepartitionTopics();
        List<String> bySize = fixed.keySet().stream()
                .sorted(Comparator.comparingInt(this::count))
                .toList();
        List<String> extremes = bySize.isEmpty() ? bySize : List.of(bySize.get(0), bySize.get(bySize.size() - 1));
        subtopologies.values().forEach(each -> each.copartitionGroups()
                .forEach(group -> copartition(each, group, extremes)));
        countTasksAndChangelogs();
        compareInternalTopics();
    }

    /** Whether tasks can be assigned. */
    boolean isReady() {
        return problem == null;
    }

    /** A copy, which the caller may change; null if it is ready. */
    StreamsGroupHeartbeatResponseData.Status problem() {
        return isReady() ? null : problem.duplicate();
    }

    /** The number of tasks by subtopology; empty unless it is ready. */
    Map<String, Integer> tasks() {
        return isReady() ? tasks : Map.of();
    }

    /** Requires that it is ready. */
    int partitionsOf(TopicInfo internalTopic) {
        return internalTopic.partitions() != 0 ? internalTopic.partitions() : internal.get(internalTopic.name());
    }

    /** Empty unless these topics are the only problem. */
    List<CreatableTopic> topicsToCreate() {
        return isReady() || problem.statusCode() != Status.MISSING_INTERNAL_TOPICS.code()
                ? List.of()
                : missing.values().stream().map(this::creatable).toList();
    }

    private CreatableTopic creatable(TopicInfo topic) {
        CreatableTopic creatable = new CreatableTopic()
                .setName(topic.name())
                .setNumPartitions(partitionsOf(topic))
                .setReplicationFactor(topic.replicationFactor() == 0 ? -1 : topic.replicationFactor());
        topic.topicConfigs().forEach(config -> creatable
                .configs()
                .add(new CreatableTopicConfig().setName(config.key()).setValue(config.value())));
        return creatable;
    }

    /** Keeps the first problem. */
    private void fail(Status status, String detail) {
        if (problem == null) {
            problem = new StreamsGroupHeartbeatResponseData.Status()
                    .setStatusCode(status.code())
                    .setStatusDetail(detail);
        }
    }

    static String named(Collection<String> topics) {
        return topics.stream().limit(NAMED_TOPICS_MAX).map(Printable::shorten).collect(Collectors.joining(", "))
                + (topics.size() > NAMED_TOPICS_MAX ? " and " + (topics.size() - NAMED_TOPICS_MAX) + " more" : "");
    }

    private Stream<TopicInfo> repartitionTopics() {
        return subtopologies.values().stream().flatMap(each -> each.repartitionSourceTopics().stream());
    }

    /** Unless it is fixed, a repartition topic has as many partitions as the largest input of the subtopology that writes it. */
    private void countRepartitionTopics() {
        repartitionTopics()
                .filter(topic -> topic.partitions() != 0)
                .forEach(topic -> fixed.put(topic.name(), topic.partitions()));
        internal.putAll(fixed);
        propagateCounts();
        List<String> undefined = Stream.concat(
                        repartitionTopics().map(TopicInfo::name),
                        subtopologies.values().stream().flatMap(each -> each.repartitionSinkTopics().stream()))
                .filter(topic -> !internal.containsKey(topic))
                .distinct()
                .sorted()
                .toList();
        if (!undefined.isEmpty()) {
            throw new GroupRefusal(
                    Errors.STREAMS_INVALID_TOPOLOGY,
                    "No source topic leads to the repartition topics " + named(undefined)
                            + ". Connect them to one, or set their number of partitions.");
        }
    }

    /** Kafka passes over all subtopologies until nothing changes. This keeps its order, but visits each one once, when an input has a count. */
    private void propagateCounts() {
        List<Subtopology> all = List.copyOf(subtopologies.values());
        NavigableSet<Integer> ready = new TreeSet<>();
        Map<String, List<Integer>> readers = new HashMap<>();
        for (int i = 0; i < all.size(); i++) {
            if (largestInput(all.get(i)) > 0) {
                ready.add(i);
            }
            for (TopicInfo input : all.get(i).repartitionSourceTopics()) {
                readers.computeIfAbsent(input.name(), name -> new ArrayList<>()).add(i);
            }
        }
        Set<Integer> reached = new HashSet<>(ready);
        int at = 0;
        while (!ready.isEmpty()) {
            at = Objects.requireNonNullElse(ready.ceiling(at), ready.first());
            ready.remove(at);
            int count = largestInput(all.get(at));
            for (String sink : all.get(at).repartitionSinkTopics()) {
                if (internal.putIfAbsent(sink, count) == null) {
                    readers.getOrDefault(sink, List.of()).stream()
                            .filter(reached::add)
                            .forEach(ready::add);
                }
            }
        }
    }

    /** Returns 0 if no input has a count yet. */
    private int largestInput(Subtopology subtopology) {
        return IntStream.concat(
                        subtopology.sourceTopics().stream().mapToInt(existing),
                        subtopology.repartitionSourceTopics().stream()
                                .mapToInt(topic -> internal.getOrDefault(topic.name(), 0)))
                .max()
                .orElse(0);
    }

    private int count(String topic) {
        int actual = existing.applyAsInt(topic);
        return actual > 0 ? actual : internal.get(topic);
    }

    /**
     * The source topics decide, or else all fixed repartition topics of the topology, or else the largest topic.
     *
     * @param fixedExtremes the smallest and the largest fixed topic, which stand for all
     */
    private void copartition(Subtopology subtopology, CopartitionGroup group, List<String> fixedExtremes) {
        List<String> sources = group.sourceTopics().stream()
                .map(index -> subtopology.sourceTopics().get(index))
                .toList();
        List<String> repartitions = group.repartitionSourceTopics().stream()
                .map(index -> subtopology.repartitionSourceTopics().get(index).name())
                .toList();
        if (sources.isEmpty() && repartitions.isEmpty()) {
            return;
        }
        Set<String> deciding = new TreeSet<>(sources.isEmpty() ? fixedExtremes : sources);
        int count = (deciding.isEmpty() ? repartitions.stream() : deciding.stream())
                .mapToInt(this::count)
                .max()
                .orElseThrow();
        repartitions.stream().filter(fixed::containsKey).forEach(deciding::add);
        if (deciding.stream().anyMatch(topic -> count(topic) != count)) {
            fail(
                    Status.INCORRECTLY_PARTITIONED_TOPICS,
                    "The topics " + named(deciding) + " are joined, so they need the same number of partitions.");
        }
        repartitions.forEach(topic -> internal.put(topic, count));
    }

    private void countTasksAndChangelogs() {
        subtopologies.forEach((id, each) -> tasks.put(
                id,
                StreamsTopology.inputs(each).stream()
                        .mapToInt(this::count)
                        .max()
                        .orElseThrow()));
        subtopologies.forEach(
                (id, each) -> each.stateChangelogTopics().forEach(topic -> internal.put(topic.name(), tasks.get(id))));
        long total = tasks.values().stream().mapToLong(Integer::longValue).sum();
        if (total > TASKS_MAX) {
            fail(
                    Status.INCORRECTLY_PARTITIONED_TOPICS,
                    "The topology has " + total + " tasks, and the limit is " + TASKS_MAX
                            + ". Use fewer partitions, or split the application.");
        }
        long inputs = subtopologies.values().stream()
                .flatMap(each -> StreamsTopology.inputs(each).stream())
                .mapToLong(this::count)
                .sum();
        if (inputs > INPUT_PARTITIONS_MAX) {
            fail(
                    Status.INCORRECTLY_PARTITIONED_TOPICS,
                    "The tasks read " + inputs + " partitions, and the limit is " + INPUT_PARTITIONS_MAX
                            + ". Use fewer partitions, or split the application.");
        }
    }

    private void compareInternalTopics() {
        for (Subtopology each : subtopologies.values()) {
            for (TopicInfo topic : StreamsTopology.internalTopics(each)) {
                int actual = existing.applyAsInt(topic.name());
                if (actual == 0) {
                    missing.put(topic.name(), topic);
                } else if (actual != partitionsOf(topic)) {
                    fail(
                            Status.INCORRECTLY_PARTITIONED_TOPICS,
                            "The internal topic " + topic.name() + " has " + actual + " partitions, but needs "
                                    + partitionsOf(topic)
                                    + ". Reset the application, which deletes its internal topics.");
                }
            }
        }
        if (!missing.isEmpty()) {
            fail(
                    Status.MISSING_INTERNAL_TOPICS,
                    "The internal topics " + named(missing.keySet()) + " do not exist yet.");
        }
    }
}
