package io.kagami.broker.group.core.record;

import io.kagami.broker.group.core.record.ConsumerGroupRecord.GroupEpoch;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Holding;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.TargetStamp;
import java.util.Map;
import java.util.Set;

/** What the log holds of a streams group (KIP-1071), beside its offsets. A null value is a tombstone. */
public sealed interface StreamsGroupRecord extends GroupRecord {
    /** The group itself. Its epoch rises whenever a new assignment is due. */
    record Epoch(String groupId, StreamsEpoch value) implements StreamsGroupRecord {}

    record Topology(String groupId, StreamsTopology value) implements StreamsGroupRecord {}

    record Profile(String groupId, String memberId, StreamsMember value) implements StreamsGroupRecord {}

    /** The group epoch for which the targets were computed. */
    record TargetEpoch(String groupId, TargetStamp value) implements StreamsGroupRecord {}

    /** The tasks that a member is to have. */
    record Target(String groupId, String memberId, Map<TaskKey, Set<Integer>> value) implements StreamsGroupRecord {}

    /** The tasks that a member has. */
    record Current(String groupId, String memberId, Holding<TaskKey> value) implements StreamsGroupRecord {}

    /**
     * The epoch, and the inputs of its assignment.
     *
     * @param readyTopologyEpoch the topology's epoch if all its topics exist with the right partition counts, or else {@link #NOT_READY}
     */
    record StreamsEpoch(GroupEpoch group, int readyTopologyEpoch, int standbyReplicas) {
        public static final int NOT_READY = -1;
    }

    /**
     * What a member states about itself.
     *
     * @param instanceId null for a dynamic member
     * @param rackId may be null
     * @param processId the same for all members that share a state directory
     * @param endpoint null unless it serves interactive queries
     */
    record StreamsMember(
            String instanceId,
            String rackId,
            String clientId,
            String clientHost,
            int rebalanceTimeoutMs,
            int topologyEpoch,
            String processId,
            QueryEndpoint endpoint,
            Map<String, String> tags)
            implements MemberProfile {}

    record QueryEndpoint(String host, int port) {}
}
