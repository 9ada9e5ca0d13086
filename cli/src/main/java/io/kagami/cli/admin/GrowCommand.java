package io.kagami.cli.admin;

import static io.kagami.cli.admin.GrowthPlan.COPIES;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Confirmation;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.client.admin.MetadataCalls;
import io.kagami.protocol.client.admin.QuorumCalls;
import io.kagami.protocol.client.admin.ReassignmentCalls;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AddRaftVoterResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kagami cluster grow}: the voters and replicas that a cluster needs once two nodes have joined its first. */
@Command(
        name = "grow",
        description = {
            "Give the quorum three voters, and each partition three replicas.",
            "It removes nothing, and waits until the new replicas are in sync. After an interruption, run it again."
        },
        footer = {"  kagami cluster grow --dry-run", "  kagami cluster grow"})
final class GrowCommand extends AdminCommand {
    private static final Duration REQUEST_TIME = Duration.ofSeconds(60);
    private static final Duration POLL = Duration.ofSeconds(1);
    private static final int POLLS_PER_REPORT = 10;

    @Option(names = "--dry-run", description = "Show what is missing, and change nothing.")
    private boolean dryRun;

    @Option(names = "--yes", description = "Skip the prompt in a terminal.")
    private boolean yes;

    GrowCommand(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    @Override
    int run() {
        try (Wire wire = connection.connect(clusters, REQUEST_TIME)) {
            MetadataResponseData cluster = wire.callAny(MetadataCalls.withReplicas(
                    List.copyOf(wire.metadata(null).topics().keySet())));
            List<Node> brokers = cluster.brokers().stream()
                    .map(each -> new Node(each.nodeId(), each.host(), each.port(), each.rack()))
                    .toList();
            if (brokers.size() < COPIES) {
                throw new Refused("Nothing was changed. The cluster at " + wire.address() + " has "
                        + Numbers.of(brokers.size(), "running broker")
                        + ", and needs three. Start the other nodes, and wait until they are ready.");
            }
            DescribeQuorumResponseData.PartitionData quorum = quorum(wire);
            int voters = Math.max(0, COPIES - quorum.currentVoters().size());
            Map<TopicPartition, List<Integer>> plan = GrowthPlan.of(replicas(wire, cluster), brokers);
            String missing = "The quorum lacks " + Numbers.of(voters, "voter") + ". Fewer than three replicas: "
                    + Numbers.of(plan.size(), "partition") + ".";
            if (!dryRun) {
                if (!yes && screen.keyboard() != null && (voters > 0 || !plan.isEmpty())) {
                    Confirmation.ask(
                            screen,
                            missing + " Their records are copied without a throttle.",
                            "Grow " + connection.target(clusters) + "?");
                }
                addVoters(wire, cluster.clusterId(), quorum.observers(), voters);
                reassign(wire, plan);
                awaitReassignments(wire);
            }
            GrowthJson result = new GrowthJson(dryRun, voters, plan.size());
            String text = dryRun ? missing : "The quorum and every partition now have at least three nodes.";
            screen.out().println(json ? Json.write(result) : text);
            return ExitCode.DONE;
        }
    }

    private record GrowthJson(boolean dryRun, int addedVoters, int reassignedPartitions) {}

    private static DescribeQuorumResponseData.PartitionData quorum(Wire wire) {
        DescribeQuorumResponseData response = wire.callAny(QuorumCalls.describe());
        wire.check(response.errorCode(), response.errorMessage(), "Cannot describe the quorum");
        DescribeQuorumResponseData.PartitionData quorum =
                response.topics().get(0).partitions().get(0);
        wire.check(quorum.errorCode(), quorum.errorMessage(), "Cannot describe the quorum");
        return quorum;
    }

    private static Map<TopicPartition, List<Integer>> replicas(Wire wire, MetadataResponseData cluster) {
        Map<TopicPartition, List<Integer>> replicas = new HashMap<>();
        for (MetadataResponseTopic topic : cluster.topics()) {
            wire.check(topic.errorCode(), null, "Topic " + topic.name());
            topic.partitions()
                    .forEach(each ->
                            replicas.put(new TopicPartition(topic.name(), each.partitionIndex()), each.replicaNodes()));
        }
        return replicas;
    }

    /** No response tells which observers have the controller role, so the cluster's refusal skips the others. */
    private static void addVoters(Wire wire, String clusterId, List<ReplicaState> observers, int wanted) {
        List<String> refusals = new ArrayList<>();
        int added = 0;
        for (ReplicaState observer : observers.stream()
                .sorted(Comparator.comparingInt(ReplicaState::replicaId))
                .toList()) {
            if (added == wanted) {
                break;
            }
            AddRaftVoterResponseData response =
                    wire.callAny(QuorumCalls.addVoter(clusterId, observer, (int) REQUEST_TIME.toMillis()));
            if (response.errorCode() == Errors.NONE.code()) {
                added++;
            } else {
                refusals.add(Wire.sentence(response.errorCode(), response.errorMessage()));
            }
        }
        if (added < wanted) {
            throw new Refused("The quorum still lacks " + Numbers.of(wanted - added, "voter")
                    + ", and no replica was added. Three running nodes need controller in process.roles. Run this command again when they have it. "
                    + String.join("; ", refusals));
        }
    }

    private static void reassign(Wire wire, Map<TopicPartition, List<Integer>> plan) {
        AlterPartitionReassignmentsResponseData response = wire.callAny(ReassignmentCalls.begin(plan));
        wire.check(response.errorCode(), response.errorMessage(), "Cannot add replicas");
        response.responses()
                .forEach(topic -> topic.partitions()
                        .forEach(each -> wire.check(
                                each.errorCode(),
                                each.errorMessage(),
                                "Cannot add replicas to " + topic.name() + "-" + each.partitionIndex())));
    }

    /** Asks every broker, because one that has yet to apply the reassignments would report none. */
    private void awaitReassignments(Wire wire) {
        for (int polls = 1; ; polls++) {
            int copying = wire.metadata(List.of()).nodes().keySet().stream()
                    .mapToInt(broker -> reassigning(wire, broker))
                    .max()
                    .orElseThrow();
            if (copying == 0) {
                return;
            }
            if (polls % POLLS_PER_REPORT == 0) {
                screen.err().println("Copying " + Numbers.of(copying, "partition") + ". Ctrl-C does not cancel that.");
                screen.err().flush();
            }
            LockSupport.parkNanos(POLL.toNanos());
        }
    }

    private static int reassigning(Wire wire, int broker) {
        ListPartitionReassignmentsResponseData response = wire.call(broker, ReassignmentCalls.listAll());
        wire.check(response.errorCode(), response.errorMessage(), "Cannot list the reassignments");
        return response.topics().stream()
                .mapToInt(topic -> topic.partitions().size())
                .sum();
    }
}
