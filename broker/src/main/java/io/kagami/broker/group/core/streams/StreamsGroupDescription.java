package io.kagami.broker.group.core.streams;

import io.kagami.broker.group.core.consumer.ReconciledGroup.Seat;
import io.kagami.broker.group.core.consumer.Reconciler;
import io.kagami.broker.group.core.record.StreamsGroupRecord.StreamsMember;
import io.kagami.broker.group.core.record.TaskKey;
import io.kagami.broker.group.core.record.TaskKey.Role;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Assignment;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Endpoint;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.KeyValue;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Member;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TaskIds;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TaskOffset;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Topology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;

/** A streams group as StreamsGroupDescribe shows it. */
final class StreamsGroupDescription {
    private StreamsGroupDescription() {}

    static DescribedGroup of(StreamsGroup group, TopologyLayout layout, StreamsReports reports) {
        return new DescribedGroup()
                .setGroupId(group.groupId())
                .setGroupState(group.state())
                .setGroupEpoch(group.epoch())
                .setAssignmentEpoch(group.targetEpoch())
                .setAssignorName(TaskAssignment.NAME)
                .setTopology(new Topology()
                        .setEpoch(group.topology().epoch())
                        .setSubtopologies(group.topology().subtopologies().stream()
                                .map(each -> subtopology(each, layout))
                                .toList()))
                .setMembers(group.members().stream()
                        .map(seat -> member(group, seat, reports.of(seat.memberId())))
                        .toList());
    }

    private static Subtopology subtopology(StreamsGroupHeartbeatRequestData.Subtopology stored, TopologyLayout layout) {
        return new Subtopology()
                .setSubtopologyId(stored.subtopologyId())
                .setSourceTopics(stored.sourceTopics().stream().sorted().toList())
                .setRepartitionSinkTopics(
                        stored.repartitionSinkTopics().stream().sorted().toList())
                .setRepartitionSourceTopics(topics(stored.repartitionSourceTopics(), layout))
                .setStateChangelogTopics(topics(stored.stateChangelogTopics(), layout));
    }

    /** With the derived partition counts, once the topics exist. */
    private static List<TopicInfo> topics(
            List<StreamsGroupHeartbeatRequestData.TopicInfo> stored, TopologyLayout layout) {
        return stored.stream()
                .map(topic -> new TopicInfo()
                        .setName(topic.name())
                        .setPartitions(layout.isReady() ? layout.partitionsOf(topic) : topic.partitions())
                        .setReplicationFactor(topic.replicationFactor())
                        .setTopicConfigs(topic.topicConfigs().stream()
                                .map(config ->
                                        new KeyValue().setKey(config.key()).setValue(config.value()))
                                .toList()))
                .sorted(Comparator.comparing(TopicInfo::name))
                .toList();
    }

    private static Member member(
            StreamsGroup group, Seat<StreamsMember, TaskKey> seat, StreamsReports.Progress progress) {
        StreamsMember profile = seat.profile();
        return new Member()
                .setMemberId(seat.memberId())
                .setMemberEpoch(seat.holding().epoch())
                .setInstanceId(profile.instanceId())
                .setRackId(profile.rackId())
                .setClientId(profile.clientId())
                .setClientHost(profile.clientHost())
                .setTopologyEpoch(profile.topologyEpoch())
                .setProcessId(profile.processId())
                .setUserEndpoint(
                        profile.endpoint() == null
                                ? null
                                : new Endpoint()
                                        .setHost(profile.endpoint().host())
                                        .setPort(profile.endpoint().port()))
                .setClientTags(profile.tags().entrySet().stream()
                        .map(tag -> new KeyValue().setKey(tag.getKey()).setValue(tag.getValue()))
                        .toList())
                .setTaskOffsets(offsets(progress.offsets()))
                .setTaskEndOffsets(offsets(progress.endOffsets()))
                .setAssignment(assignment(Reconciler.partitions(seat.holding().assigned())))
                .setTargetAssignment(assignment(group.target(seat.memberId())));
    }

    private static List<TaskOffset> offsets(List<StreamsGroupHeartbeatRequestData.TaskOffset> reported) {
        return reported.stream()
                .map(each -> new TaskOffset()
                        .setSubtopologyId(each.subtopologyId())
                        .setPartition(each.partition())
                        .setOffset(each.offset()))
                .toList();
    }

    private static Assignment assignment(Map<TaskKey, Set<Integer>> tasks) {
        return new Assignment()
                .setActiveTasks(taskIds(tasks, Role.ACTIVE))
                .setStandbyTasks(taskIds(tasks, Role.STANDBY))
                .setWarmupTasks(taskIds(tasks, Role.WARMUP));
    }

    private static List<TaskIds> taskIds(Map<TaskKey, Set<Integer>> tasks, Role role) {
        return TaskKey.list(tasks, role, (id, partitions) -> new TaskIds()
                .setSubtopologyId(id)
                .setPartitions(partitions));
    }
}
