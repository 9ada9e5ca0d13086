package io.kagami.broker.tools.recover;

import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.Recovery;
import io.kagami.broker.metadata.core.Recovery.Copy;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.peer.NodeProbe;
import io.kagami.raft.store.QuorumRecovery;
import java.io.PrintStream;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.internals.Topic;

/** Prints what a recovery keeps and what it may lose, in a bounded number of lines. */
final class RecoveryReport {
    static final int TOPICS_MAX = 30;
    private static final int PARTITIONS_MAX = 12;

    private static final Map<String, String> CONTENTS = Map.of(
            Topic.GROUP_METADATA_TOPIC_NAME,
            "group offsets",
            Topic.TRANSACTION_STATE_TOPIC_NAME,
            "transactions",
            OwnTopics.MIRROR_STATE,
            "mirror states and failover positions",
            OwnTopics.MIRROR_LEDGER,
            "receipts and ledger entries");

    private final PrintStream out;

    RecoveryReport(PrintStream out) {
        this.out = out;
    }

    void probes(List<NodeProbe.Result> results) {
        out.println("No node of the old quorum responds:");
        results.forEach(result -> out.println("  " + result.address() + ": " + result.detail()));
    }

    void plan(int self, QuorumRecovery log, ClusterState state, Recovery recovery) {
        List<Integer> voters = log.membership().voters().stream()
                .map(voter -> voter.node().id())
                .sorted()
                .toList();
        out.println("The metadata log of cluster " + state.clusterId() + " ends at term " + log.lastTerm() + ", index "
                + log.lastIndex() + " on this node.");
        out.println("Node " + self + " replaces the voters " + voters + ". All replicas move to the brokers "
                + recovery.brokers() + ", and the nodes " + recovery.removed() + " are removed.");
        out.println("Kept: " + state.topics().size() + " topics, "
                + state.mirrors().size() + " mirrors, and all configs, ACLs and credentials in that log.");
        out.println();
        out.println("Partitions with an in-sync replica on a survivor: " + count(recovery, Copy.COMPLETE) + " of "
                + state.partitions());
        list(
                recovery,
                Copy.INCOMPLETE,
                "Partitions that may lose their newest records, because no survivor was in sync");
        list(recovery, Copy.NONE, "Partitions that lose all records, because no survivor has their log");
        out.println("The contents of the logs were not read. A damaged log is found at the start, and stays offline.");
        out.println("If the other voters went on without this node, everything that they accepted since is lost too:"
                + " records, offsets, failovers and changes of metadata.");
        out.println();
    }

    private void list(Recovery recovery, Copy copy, String heading) {
        out.println(heading + ": " + count(recovery, copy));
        List<TopicImage> topics = recovery.topics().stream()
                .filter(topic -> !partitions(recovery, topic, copy).isEmpty())
                .sorted(Comparator.comparing(topic -> !OwnTopics.contains(topic.name())))
                .toList();
        for (TopicImage topic : topics.subList(0, Math.min(topics.size(), TOPICS_MAX))) {
            List<Integer> numbers = partitions(recovery, topic, copy);
            out.println("  " + topic.name() + remark(topic) + ": "
                    + numbers.stream()
                            .limit(PARTITIONS_MAX)
                            .map(String::valueOf)
                            .collect(Collectors.joining(", "))
                    + (numbers.size() > PARTITIONS_MAX ? " and " + (numbers.size() - PARTITIONS_MAX) + " more" : ""));
        }
        if (topics.size() > TOPICS_MAX) {
            out.println("  and " + (topics.size() - TOPICS_MAX) + " more topics");
        }
    }

    private static String remark(TopicImage topic) {
        if (topic.mirrored()) {
            return " (mirror " + topic.mirror() + " fetches them again if its source is available)";
        }
        return CONTENTS.containsKey(topic.name()) ? " (" + CONTENTS.get(topic.name()) + ")" : "";
    }

    private static int count(Recovery recovery, Copy copy) {
        return recovery.topics().stream()
                .mapToInt(topic -> partitions(recovery, topic, copy).size())
                .sum();
    }

    private static List<Integer> partitions(Recovery recovery, TopicImage topic, Copy copy) {
        return IntStream.range(0, topic.partitions())
                .filter(number -> recovery.copy(topic, number) == copy)
                .boxed()
                .toList();
    }
}
