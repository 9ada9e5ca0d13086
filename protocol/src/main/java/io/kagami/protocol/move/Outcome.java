package io.kagami.protocol.move;

import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.command.Times;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.PushCost;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * How a command has ended.
 *
 * @param route null if the command has failed before it could begin or continue the copy
 * @param topics those that the state applies to
 * @param unfinished the move's other topics that are still being copied
 * @param plan null unless the command has made one
 * @param receipts of the topics that have moved, also if the command has failed for others
 */
public record Outcome(
        State state,
        Route route,
        List<String> topics,
        List<String> unfinished,
        PlanSummary plan,
        List<Receipt> receipts,
        Users users,
        List<Finding> errors,
        List<Finding> warnings) {
    public enum State {
        PLANNED,
        /** Nothing was written to the target. */
        REFUSED,
        /** The applications must not start on the target yet. */
        CAUGHT_UP,
        FINISHED,
        ABANDONED,
        FAILED
    }

    public static Outcome error(String text) {
        return new Outcome(
                State.FAILED,
                null,
                List.of(),
                List.of(),
                null,
                List.of(),
                Users.NONE,
                List.of(Finding.Code.ERROR.of(null, text)),
                List.of());
    }

    public Map<String, Object> toJson() {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("state", state.name());
        json.put("source", route == null ? null : toJson(route.source()));
        json.put("target", route == null ? null : toJson(route.target()));
        json.put("topics", topics);
        json.put("unfinished", unfinished);
        json.put("plan", plan == null ? null : toJson(plan));
        json.put("receipts", receipts.stream().map(Outcome::toJson).toList());
        json.put("activeProducers", users.producers());
        json.put("activeGroups", users.groups());
        json.put("offsetsBehindTransactions", users.unstable());
        json.put("errors", toJson(errors));
        json.put("warnings", toJson(warnings));
        return json;
    }

    private static Map<String, Object> toJson(Route.Cluster cluster) {
        return object("clusterId", cluster.id(), "servers", cluster.servers());
    }

    private static Map<String, Object> toJson(PlanSummary plan) {
        List<Map<String, Object>> topics = new ArrayList<>();
        for (PlanSummary.Topic topic : plan.topics()) {
            PushCost cost = topic.cost();
            topics.add(object(
                    "topic", topic.name(),
                    "partitions", topic.partitions(),
                    "offsets", cost.offsets(),
                    "bytes", cost.bytes(),
                    "offsetsBelowStart", cost.leading(),
                    "holes", cost.holes() + cost.fillers(),
                    "existsOnTarget", topic.existsOnTarget(),
                    "copiedFirst", topic.copiedFirst()));
        }
        return object(
                "topics", topics,
                "groups", plan.groups(),
                "acls", plan.acls().stream().map(Acl::fields).toList(),
                "forecastMs", plan.durationMs());
    }

    private static Map<String, Object> toJson(Receipt receipt) {
        return object(
                "topic", receipt.topic(),
                "finishedAt", Times.format(receipt.stoppedAtMs()),
                "endOffsets",
                        receipt.partitions().stream()
                                .map(Receipt.PartitionReceipt::endOffset)
                                .toList(),
                "groups",
                        receipt.groups().stream()
                                .map(row -> object(
                                        "group", row.group(), "partition", row.partition(), "offset", row.offset()))
                                .toList(),
                "groupsOmitted", receipt.groupsOmitted());
    }

    private static List<Map<String, Object>> toJson(List<Finding> findings) {
        return findings.stream()
                .map(each -> object("code", each.code(), "topic", each.topic(), "text", each.text()))
                .toList();
    }

    private static Map<String, Object> object(Object... pairs) {
        Map<String, Object> json = new LinkedHashMap<>();
        for (int i = 0; i < pairs.length; i += 2) {
            json.put((String) pairs[i], pairs[i + 1]);
        }
        return json;
    }
}
