package io.kagami.cli.move;

import io.kagami.cli.view.ExitCode;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.command.Times;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.PushCost;
import io.kagami.protocol.use.TopicUse.Producers;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * How a command has ended.
 *
 * @param topics those that the state applies to
 * @param unfinished the move's other topics that are still being copied
 * @param receipts of the topics that have moved, also if the command has failed for others
 * @param plan null unless the command has made one
 */
record Outcome(
        State state,
        MoveState.Cluster source,
        MoveState.Cluster target,
        List<String> topics,
        List<String> unfinished,
        Plan plan,
        List<Receipt> receipts,
        Users users,
        List<Finding> errors,
        List<Finding> warnings) {
    /** The exit code of a move that has caught up. Its applications must not start on the target yet. */
    static final int AWAITS_FINISH = 3;

    enum State {
        PLANNED(ExitCode.DONE),
        /** Nothing was written to the target. */
        REFUSED(ExitCode.FAILED),
        CAUGHT_UP(AWAITS_FINISH),
        FINISHED(ExitCode.DONE),
        ABANDONED(ExitCode.DONE),
        FAILED(ExitCode.FAILED);

        final int exitCode;

        State(int exitCode) {
            this.exitCode = exitCode;
        }
    }

    /**
     * @param producers the IDs of those that have recently written, by topic, as far as the source tells
     * @param unstable by topic, the offsets from its first open transactions on, which cannot be copied yet
     * @param paused by topic, the producers that may be between two writes
     */
    record Users(
            SortedMap<String, List<String>> producers,
            List<String> groups,
            SortedMap<String, Long> unstable,
            SortedMap<String, Producers> paused) {
        static final Users NONE = new Users(new TreeMap<>(), List.of(), new TreeMap<>(), new TreeMap<>());

        boolean isEmpty() {
            return producers.isEmpty() && groups.isEmpty();
        }
    }

    static Outcome error(String text) {
        return new Outcome(
                State.FAILED,
                null,
                null,
                List.of(),
                List.of(),
                null,
                List.of(),
                Users.NONE,
                List.of(Finding.Code.ERROR.of(null, text)),
                List.of());
    }

    Map<String, Object> toJson() {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("state", state.name());
        json.put("source", toJson(source));
        json.put("target", toJson(target));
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

    private static Map<String, Object> toJson(MoveState.Cluster cluster) {
        return cluster == null ? null : object("clusterId", cluster.id(), "servers", cluster.servers());
    }

    private static Map<String, Object> toJson(Plan plan) {
        Set<String> urgent = plan.forecast().urgentNames();
        List<Map<String, Object>> topics = new ArrayList<>();
        for (SourceTopic topic : plan.forecast().topics()) {
            PushCost cost = plan.forecast().cost(topic);
            topics.add(object(
                    "topic", topic.name(),
                    "partitions", topic.partitions().size(),
                    "offsets", cost.offsets(),
                    "bytes", cost.bytes(),
                    "offsetsBelowStart", cost.leading(),
                    "holes", cost.holes() + cost.fillers(),
                    "existsOnTarget", plan.existing().contains(topic.name()),
                    "copiedFirst", urgent.contains(topic.name())));
        }
        return object(
                "topics", topics,
                "groups", List.copyOf(plan.groups()),
                "acls", plan.acls().stream().map(Acl::fields).toList(),
                "forecastMs", plan.forecast().durationMs());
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
