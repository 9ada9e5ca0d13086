package io.kagami.mirror.move;

import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.client.admin.TopicCalls;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.PlanSummary;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What would happen to some topics that are not being copied yet.
 *
 * @param creations the topics that the command creates itself, because the target's defaults would make them less durable than the source's
 * @param existing the topics that the target has, empty
 * @param acls those to create
 */
record Plan(
        Forecast forecast,
        List<TopicCalls.NewTopic> creations,
        Set<String> existing,
        Set<String> groups,
        List<Acl> acls,
        List<Finding> refusals,
        List<Finding> warnings) {
    /** The topics that no refusal concerns. */
    List<String> admitted() {
        return admitted(forecast.topics(), refusals);
    }

    PlanSummary summary() {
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
                warnings);
    }

    static List<String> admitted(List<SourceTopic> topics, List<Finding> refusals) {
        Set<String> refused = refusals.stream().map(Finding::topic).collect(Collectors.toCollection(HashSet::new));
        return topics.stream()
                .map(SourceTopic::name)
                .filter(name -> !refused.contains(name) && !refused.contains(null))
                .toList();
    }
}
