package io.kagami.protocol.move;

import io.kagami.protocol.JsonText;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.command.Times;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.PushCost;
import java.util.List;
import java.util.Map;

/** An {@link Outcome} as {@code --json} and {@code receipt.json} have it. */
public record OutcomeJson(
        Outcome.State state,
        Cluster source,
        Cluster target,
        List<String> topics,
        List<String> unfinished,
        Plan plan,
        List<Moved> receipts,
        @JsonText.IfSet List<String> movedGroups,
        @JsonText.IfSet List<String> stayingGroups,
        @JsonText.IfSet MoveStatus status,
        Map<String, List<String>> activeProducers,
        List<String> activeGroups,
        Map<String, Long> offsetsBehindTransactions,
        List<Problem> errors,
        List<Problem> warnings) {
    record Cluster(String clusterId, String servers) {}

    record Plan(
            List<Topic> topics,
            List<String> groups,
            List<Map<String, String>> acls,
            long forecastMs,
            List<String> rollbackNeeds,
            @JsonText.IfSet List<List<String>> directories) {}

    record Topic(
            String topic,
            int partitions,
            long offsets,
            long bytes,
            long offsetsBelowStart,
            long holes,
            boolean existsOnTarget,
            boolean copiedFirst) {}

    record Moved(String topic, String finishedAt, List<Long> endOffsets, List<Group> groups, int groupsOmitted) {}

    record Group(String group, int partition, long offset) {}

    record Problem(
            String code, String topic, @JsonText.IfSet String group, String text) {}

    public static OutcomeJson of(Outcome outcome) {
        Route route = outcome.route();
        return new OutcomeJson(
                outcome.state(),
                route == null ? null : of(route.source()),
                route == null ? null : of(route.target()),
                outcome.topics(),
                outcome.unfinished(),
                outcome.plan() == null ? null : of(outcome.plan()),
                outcome.receipts().stream().map(OutcomeJson::of).toList(),
                outcome.groups(),
                outcome.staying(),
                outcome.status(),
                outcome.users().producers(),
                outcome.users().groups(),
                outcome.users().unstable(),
                of(outcome.errors()),
                of(outcome.warnings()));
    }

    private static Cluster of(Route.Cluster cluster) {
        return new Cluster(cluster.id(), cluster.servers());
    }

    private static Plan of(PlanSummary plan) {
        return new Plan(
                plan.topics().stream().map(OutcomeJson::of).toList(),
                plan.groups(),
                plan.acls().stream().map(Acl::fields).toList(),
                plan.durationMs(),
                plan.rollbackNeeds(),
                plan.directories());
    }

    private static Topic of(PlanSummary.Topic topic) {
        PushCost cost = topic.cost();
        return new Topic(
                topic.name(),
                topic.partitions(),
                cost.offsets(),
                cost.bytes(),
                cost.leading(),
                cost.holes() + cost.fillers(),
                topic.existsOnTarget(),
                topic.copiedFirst());
    }

    private static Moved of(Receipt receipt) {
        return new Moved(
                receipt.topic(),
                Times.format(receipt.stoppedAtMs()),
                receipt.endOffsets(),
                receipt.groups().stream()
                        .map(row -> new Group(row.group(), row.partition(), row.offset()))
                        .toList(),
                receipt.groupsOmitted());
    }

    private static List<Problem> of(List<Finding> findings) {
        return findings.stream()
                .map(each -> new Problem(each.code(), each.topic(), each.group(), each.text()))
                .toList();
    }
}
