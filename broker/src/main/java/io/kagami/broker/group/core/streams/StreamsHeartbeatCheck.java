package io.kagami.broker.group.core.streams;

import static io.kagami.broker.group.core.consumer.HeartbeatCheck.need;

import io.kagami.broker.group.core.classic.GroupRefusal;
import io.kagami.broker.group.core.consumer.ReconciledGroups;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Holding;
import io.kagami.broker.group.core.record.StreamsTopology;
import io.kagami.broker.group.core.record.TaskKey.Role;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.protocol.Printable;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.CopartitionGroup;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskIds;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;

/** What a StreamsGroupHeartbeat must look like, whatever the group and the topics are like. */
public final class StreamsHeartbeatCheck {
    // Every heartbeat compares the topology with the cluster's topics, and every assignment repeats the subtopology
    // IDs.
    public static final int SUBTOPOLOGIES_MAX = 1_000;
    static final int SUBTOPOLOGY_ID_CHARACTERS_MAX = 255;
    static final int COPARTITION_GROUPS_MAX = 1_000;
    static final int TOPOLOGY_BYTES_MAX = 1 << 20;

    private StreamsHeartbeatCheck() {}

    /** @throws GroupRefusal INVALID_REQUEST or STREAMS_INVALID_TOPOLOGY */
    static void check(StreamsGroupHeartbeatRequestData request) {
        int epoch = request.memberEpoch();
        need(!request.memberId().isBlank() && !request.groupId().isBlank(), "MemberId and GroupId must not be empty.");
        need(
                Stream.of(request.instanceId(), request.rackId()).noneMatch(id -> id != null && id.isBlank()),
                "InstanceId and RackId must be null or not empty.");
        need(epoch >= Holding.AWAY, "MemberEpoch must be at least -2.");
        need(epoch != Holding.AWAY || request.instanceId() != null, "MemberEpoch -2 needs an InstanceId.");
        List<List<TaskIds>> tasks = Stream.of(request.activeTasks(), request.standbyTasks(), request.warmupTasks())
                .filter(Objects::nonNull)
                .toList();
        boolean allRoles = tasks.size() == Role.values().length;
        need(allRoles || tasks.isEmpty(), "Send all of ActiveTasks, StandbyTasks and WarmupTasks, or none.");
        need(
                (epoch == ReconciledGroups.JOINING) == (request.topology() != null),
                "Send the Topology with MemberEpoch 0, and only then.");
        if (epoch == ReconciledGroups.JOINING) {
            need(request.rebalanceTimeoutMs() != -1, "A member needs RebalanceTimeoutMs to join.");
            need(allRoles && tasks.stream().allMatch(List::isEmpty), "A member must join with empty lists of tasks.");
            check(request.topology());
        }
    }

    private static void check(Topology topology) {
        List<Subtopology> all = topology.subtopologies();
        valid(topology.epoch() >= 0, "The topology's epoch must not be negative.");
        valid(
                all.size() <= SUBTOPOLOGIES_MAX
                        && all.stream()
                                        .mapToLong(
                                                each -> each.copartitionGroups().size())
                                        .sum()
                                <= COPARTITION_GROUPS_MAX
                        && topology.size(new ObjectSerializationCache(), (short) 0) <= TOPOLOGY_BYTES_MAX,
                "A topology may have " + SUBTOPOLOGIES_MAX + " subtopologies, " + COPARTITION_GROUPS_MAX
                        + " copartition groups and " + TOPOLOGY_BYTES_MAX + " bytes. Split the application.");
        List<String> illegal = new StreamsTopology(topology)
                .topics().stream()
                        .filter(topic -> !Topic.isValid(topic) || OwnTopics.contains(topic))
                        .toList();
        valid(
                illegal.isEmpty(),
                "The topic names " + TopologyLayout.named(illegal) + " are invalid or reserved. Use other names.");
        valid(
                all.stream().map(Subtopology::subtopologyId).distinct().count() == all.size(),
                "Each subtopology needs its own ID.");
        all.forEach(StreamsHeartbeatCheck::check);
        // Whether the counts can be derived does not depend on their values, so a topology that passes cannot fail
        // later.
        new TopologyLayout(new StreamsTopology(topology), topic -> 1);
    }

    private static void check(Subtopology subtopology) {
        String name = "Subtopology " + Printable.of(subtopology.subtopologyId());
        need(
                subtopology.sourceTopicRegex().isEmpty(),
                name + " selects its source topics by a pattern. Name them, or use group.protocol=classic.");
        valid(
                subtopology.subtopologyId().length() <= SUBTOPOLOGY_ID_CHARACTERS_MAX,
                name + " needs an ID of at most " + SUBTOPOLOGY_ID_CHARACTERS_MAX + " characters.");
        valid(!StreamsTopology.inputs(subtopology).isEmpty(), name + " needs a source topic.");
        valid(
                subtopology.stateChangelogTopics().stream().allMatch(topic -> topic.partitions() == 0),
                name + " must leave the partition counts of its changelogs at 0.");
        valid(
                subtopology.repartitionSourceTopics().stream().allMatch(topic -> topic.partitions() >= 0),
                name + " has a repartition topic with a negative partition count. Use 0 for a derived count.");
        for (CopartitionGroup group : subtopology.copartitionGroups()) {
            valid(
                    group.sourceTopicRegex().isEmpty()
                            && isWithin(group.sourceTopics(), subtopology.sourceTopics())
                            && isWithin(group.repartitionSourceTopics(), subtopology.repartitionSourceTopics()),
                    name + " may only have indexes of its own topics in a copartition group.");
        }
    }

    private static boolean isWithin(List<Short> indexes, List<?> topics) {
        return indexes.stream().allMatch(index -> index >= 0 && index < topics.size());
    }

    private static void valid(boolean good, String message) {
        if (!good) {
            throw new GroupRefusal(Errors.STREAMS_INVALID_TOPOLOGY, message);
        }
    }
}
