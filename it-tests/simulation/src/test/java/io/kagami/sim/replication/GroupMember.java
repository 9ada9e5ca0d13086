package io.kagami.sim.replication;

import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;

/** The only member of a consumer group. It commits rising offsets, and reads each back. */
final class GroupMember extends Workload {
    static final String GROUP = "group";
    static final byte GROUP_KEY = 0;

    /** The last version with topic names. */
    private static final int OFFSETS_VERSION = 9;

    private final TopicPartition partition;
    private final BooleanSupplier lossAllowed;

    /** Commits without a response, which may still take effect at any time. */
    private final Set<Long> undecided = new HashSet<>();

    private long acknowledged = -1;
    private long attempted;
    private int epoch;

    GroupMember(World world, TopicPartition partition, BooleanSupplier lossAllowed) {
        super(world, GROUP);
        this.partition = partition;
        this.lossAllowed = lossAllowed;
    }

    /** The heartbeat needs no write, but the commit does, so only a coordinator that is still the leader completes a step. */
    @Override
    void step() {
        int coordinator = client.coordinator(GROUP_KEY, GROUP);
        heartbeat(coordinator);
        long stored = fetchOffset(coordinator);
        long expected = acknowledged;
        commit(coordinator, ++attempted);
        Violation.require(
                stored == expected || undecided.contains(stored) || lossAllowed.getAsBoolean(),
                Invariant.GROUP_OFFSETS,
                () -> "The group's offset is " + stored + " after a commit of " + expected);
    }

    private void heartbeat(int coordinator) {
        ConsumerGroupHeartbeatRequestData request = new ConsumerGroupHeartbeatRequestData()
                .setGroupId(GROUP)
                .setMemberId("member")
                .setMemberEpoch(epoch);
        if (epoch == 0) {
            request.setRebalanceTimeoutMs(10_000)
                    .setSubscribedTopicNames(List.of(partition.topic()))
                    .setTopicPartitions(List.of());
        }
        var response = client.send(coordinator, request, ConsumerGroupHeartbeatResponseData.class);
        Errors error = Errors.forCode(response.errorCode());
        if (error == Errors.FENCED_MEMBER_EPOCH
                || error == Errors.UNKNOWN_MEMBER_ID
                || error == Errors.GROUP_ID_NOT_FOUND) {
            epoch = 0;
        }
        RequestFailed.check(response.errorCode(), "ConsumerGroupHeartbeat");
        epoch = response.memberEpoch();
    }

    private void commit(int coordinator, long offset) {
        OffsetCommitRequestData request = new OffsetCommitRequestData()
                .setGroupId(GROUP)
                .setMemberId("member")
                .setGenerationIdOrMemberEpoch(epoch)
                .setTopics(List.of(new OffsetCommitRequestData.OffsetCommitRequestTopic()
                        .setName(partition.topic())
                        .setPartitions(List.of(new OffsetCommitRequestData.OffsetCommitRequestPartition()
                                .setPartitionIndex(partition.partition())
                                .setCommittedOffset(offset)))));
        undecided.add(offset);
        var response = client.send(coordinator, request, OFFSETS_VERSION, OffsetCommitResponseData.class);
        RequestFailed.check(response.topics().get(0).partitions().get(0).errorCode(), "OffsetCommit");
        undecided.remove(offset);
        acknowledged = offset;
    }

    private long fetchOffset(int coordinator) {
        OffsetFetchRequestData request = new OffsetFetchRequestData()
                .setGroups(List.of(new OffsetFetchRequestData.OffsetFetchRequestGroup()
                        .setGroupId(GROUP)
                        .setTopics(List.of(new OffsetFetchRequestData.OffsetFetchRequestTopics()
                                .setName(partition.topic())
                                .setPartitionIndexes(List.of(partition.partition()))))));
        var group = client.send(coordinator, request, OFFSETS_VERSION, OffsetFetchResponseData.class)
                .groups()
                .get(0);
        RequestFailed.check(group.errorCode(), "OffsetFetch");
        var result = group.topics().get(0).partitions().get(0);
        RequestFailed.check(result.errorCode(), "OffsetFetch");
        return result.committedOffset();
    }

    @Override
    int pauseMs() {
        return 1_500;
    }

    @Override
    boolean needs(String topic, int number) {
        return topic.equals(Topic.GROUP_METADATA_TOPIC_NAME);
    }
}
