package io.kagami.sim.mirror;

import io.kagami.sim.client.Client;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;

/** A member of the consumer protocol on the destination, which checks {@link Invariant#GROUP_MOVES} whenever it gets its partition. */
final class MovingMember {
    static final String GROUP = "billing";
    static final String TOPIC = "t0";
    /** The last version with topic names. */
    private static final int COMMIT_VERSION = 9;

    /** The offset at which it may start; -1 while it must wait. */
    long mayStartAt = -1;

    List<String> subscription = List.of(TOPIC);

    private final MirrorWorld world;
    private final Client client;
    private List<ConsumerGroupHeartbeatRequestData.TopicPartitions> owned = List.of();
    private int epoch;

    MovingMember(MirrorWorld world) {
        this.world = world;
        this.client = new Client(world.world, GROUP, Duration.ofSeconds(3));
    }

    boolean consumes() {
        return !owned.isEmpty();
    }

    int coordinator() {
        return client.coordinator((byte) 0, GROUP);
    }

    void run(long ms) {
        for (long endMs = world.nowMs() + ms; world.nowMs() < endMs; ) {
            heartbeat();
            world.run(200);
        }
    }

    private void heartbeat() {
        var response = client.retry(60_000, () -> {
            var sent = client.send(
                    coordinator(),
                    new ConsumerGroupHeartbeatRequestData()
                            .setGroupId(GROUP)
                            .setMemberId("member")
                            .setMemberEpoch(epoch)
                            .setRebalanceTimeoutMs(60_000)
                            .setSubscribedTopicNames(subscription)
                            .setTopicPartitions(owned),
                    ConsumerGroupHeartbeatResponseData.class);
            RequestFailed.check(sent.errorCode(), "ConsumerGroupHeartbeat");
            return sent;
        });
        boolean consumed = consumes();
        epoch = Math.max(0, response.memberEpoch());
        owned = epoch == 0
                ? List.of()
                : response.assignment().topicPartitions().stream()
                        .map(topic -> new ConsumerGroupHeartbeatRequestData.TopicPartitions()
                                .setTopicId(topic.topicId())
                                .setPartitions(topic.partitions()))
                        .toList();
        world.auditor.audit();
        long offset = world.committed(GROUP, TOPIC, 0);
        Violation.require(
                consumed || !consumes() || (mayStartAt >= 0 && offset == mayStartAt),
                Invariant.GROUP_MOVES,
                () -> "The member starts at offset " + offset + " instead of " + mayStartAt);
    }

    void leave() {
        epoch = -1;
        heartbeat();
    }

    void commit(long offset) {
        var request = new OffsetCommitRequestData()
                .setGroupId(GROUP)
                .setMemberId("member")
                .setGenerationIdOrMemberEpoch(epoch)
                .setTopics(List.of(new OffsetCommitRequestData.OffsetCommitRequestTopic()
                        .setName(TOPIC)
                        .setPartitions(List.of(new OffsetCommitRequestData.OffsetCommitRequestPartition()
                                .setCommittedOffset(offset)))));
        client.retry(60_000, () -> {
            var response = client.send(coordinator(), request, COMMIT_VERSION, OffsetCommitResponseData.class);
            RequestFailed.check(response.topics().get(0).partitions().get(0).errorCode(), "OffsetCommit");
            return response;
        });
    }
}
