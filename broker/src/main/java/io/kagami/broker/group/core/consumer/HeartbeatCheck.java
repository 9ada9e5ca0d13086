package io.kagami.broker.group.core.consumer;

import io.kagami.broker.core.group.ConsumerLimits;
import io.kagami.broker.core.group.assign.Assignor;
import io.kagami.broker.group.core.classic.GroupRefusal;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Holding;
import io.kagami.protocol.Printable;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.Errors;

/** What a ConsumerGroupHeartbeat must look like, whatever the group is like. */
public final class HeartbeatCheck {
    /** First version in which members choose their own id. */
    private static final short OWN_ID_FROM = 1;

    private HeartbeatCheck() {}

    /** @throws GroupRefusal INVALID_REQUEST or UNSUPPORTED_ASSIGNOR */
    static void check(ConsumerGroupHeartbeatRequestData request, short version, ConsumerLimits limits) {
        int epoch = request.memberEpoch();
        if (version >= OWN_ID_FROM || epoch > 0 || epoch == -1) {
            need(!request.memberId().isEmpty(), "MemberId can not be empty.");
        }
        need(!request.groupId().isEmpty(), "GroupId can not be empty.");
        need(!"".equals(request.instanceId()), "InstanceId can not be empty.");
        need(!"".equals(request.rackId()), "RackId can not be empty.");
        need(epoch >= Holding.AWAY, "MemberEpoch can not be " + epoch + ".");
        if (epoch == 0) {
            need(request.rebalanceTimeoutMs() != -1, "RebalanceTimeoutMs is needed to join.");
            need(
                    request.topicPartitions() != null
                            && request.topicPartitions().isEmpty(),
                    "TopicPartitions must be empty to join.");
            need(
                    request.subscribedTopicNames() != null || request.subscribedTopicRegex() != null,
                    "SubscribedTopicNames or SubscribedTopicRegex is needed to join.");
        }
        need(epoch != Holding.AWAY || request.instanceId() != null, "InstanceId is needed to leave for a while.");
        if (request.serverAssignor() != null && limits.assignor(request.serverAssignor()) == null) {
            throw new GroupRefusal(
                    Errors.UNSUPPORTED_ASSIGNOR,
                    "ServerAssignor " + Printable.of(request.serverAssignor()) + " is not supported, only "
                            + limits.assignors().stream()
                                    .map(Assignor::kafkaName)
                                    .collect(Collectors.joining(", "))
                            + ".");
        }
    }

    public static void need(boolean good, String message) {
        if (!good) {
            throw new GroupRefusal(Errors.INVALID_REQUEST, message);
        }
    }
}
