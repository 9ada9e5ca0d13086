package io.kagami.mirror.move;

import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.client.admin.TopicCalls;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.PlanSummary;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What would happen to some topics that are not being copied yet.
 *
 * @param starts see {@link CopyStarts}
 * @param creations the topics that the command creates itself, because the target's defaults would make them less durable than the source's
 * @param existing the topics that the target has, empty
 * @param acls those to create
 */
record Plan(
        Forecast forecast,
        Map<String, List<Long>> starts,
        List<TopicCalls.NewTopic> creations,
        Set<String> existing,
        Set<String> groups,
        List<Acl> acls,
        List<Finding> refusals,
        List<Finding> warnings) {
    /** The default heap has room for 8,700. */
    private static final double PARTITIONS_PER_DIRECTORY = 8_000;

    /** About a day at the assumed rate. */
    private static final double BYTES_PER_DIRECTORY = 8e12;

    /** The topics that no refusal concerns. */
    List<String> admitted() {
        return admitted(forecast.topics(), refusals);
    }

    /** @param sets of topics that no application joins */
    PlanSummary summary(List<List<String>> sets, List<String> rollbackNeeds) {
        Set<String> urgent = forecast.urgentNames();
        List<PlanSummary.Topic> topics = forecast.topics().stream()
                .map(topic -> new PlanSummary.Topic(
                        topic.name(),
                        topic.partitions().size(),
                        forecast.cost(topic),
                        topic.hasPolicy("compact"),
                        existing.contains(topic.name()),
                        urgent.contains(topic.name())))
                .toList();
        return new PlanSummary(
                topics,
                List.copyOf(groups),
                acls,
                forecast.durationMs(),
                forecast.roundTripMs(),
                forecast.bytesPerSecond(),
                shares(topics, sets),
                rollbackNeeds,
                warnings);
    }

    /** Gives each set, the largest first, to the directory that has the least so far. */
    static List<List<String>> shares(List<PlanSummary.Topic> topics, List<List<String>> sets) {
        Map<String, Double> loads = topics.stream()
                .collect(Collectors.toMap(
                        PlanSummary.Topic::name,
                        topic -> Math.max(
                                topic.partitions() / PARTITIONS_PER_DIRECTORY,
                                topic.cost().bytes() / BYTES_PER_DIRECTORY)));
        ToDoubleFunction<List<String>> load = names -> names.stream()
                .mapToDouble(name -> loads.getOrDefault(name, 0.0))
                .sum();
        int count = (int) Math.min(sets.size(), Math.ceil(load.applyAsDouble(List.copyOf(loads.keySet()))));
        if (count < 2) {
            return List.of();
        }
        List<List<String>> shares =
                Stream.<List<String>>generate(ArrayList::new).limit(count).toList();
        sets.stream()
                .sorted(Comparator.comparingDouble(load).reversed())
                .forEach(set -> Collections.min(shares, Comparator.comparingDouble(load))
                        .addAll(set));
        return shares;
    }

    static List<String> admitted(List<SourceTopic> topics, List<Finding> refusals) {
        Set<String> refused = refusals.stream().map(Finding::topic).collect(Collectors.toCollection(HashSet::new));
        return topics.stream()
                .map(SourceTopic::name)
                .filter(name -> !refused.contains(name) && !refused.contains(null))
                .toList();
    }
}
