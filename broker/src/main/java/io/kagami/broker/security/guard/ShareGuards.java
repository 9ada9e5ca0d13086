package io.kagami.broker.security.guard;

import static io.kagami.protocol.acl.AclResource.GROUP;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.READ;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/** Guards of the APIs of share groups. The handlers check the topics of fetches and offsets. */
final class ShareGuards {
    private ShareGuards() {}

    static CompletionStage<ApiMessage> heartbeat(Call call) {
        ShareGroupHeartbeatRequestData body = call.body(ShareGroupHeartbeatRequestData.class);
        return GroupGuards.subscription(call, body.groupId(), body.subscribedTopicNames());
    }

    static CompletionStage<ApiMessage> fetch(Call call) {
        return call.require(
                READ,
                GROUP,
                Objects.requireNonNullElse(
                        call.body(ShareFetchRequestData.class).groupId(), ""),
                Call::proceed);
    }

    static CompletionStage<ApiMessage> acknowledge(Call call) {
        return call.require(
                READ,
                GROUP,
                Objects.requireNonNullElse(
                        call.body(ShareAcknowledgeRequestData.class).groupId(), ""),
                Call::proceed);
    }

    static CompletionStage<ApiMessage> describe(Call call) {
        List<String> denied =
                call.removeDenied(call.body(ShareGroupDescribeRequestData.class).groupIds(), DESCRIBE, GROUP, id -> id);
        return call.proceed(
                ShareGroupDescribeResponseData.class,
                response -> response.setGroups(Call.append(
                        Call.map(response.groups(), group -> restrict(call, group)),
                        denied,
                        id -> new DescribedGroup().setGroupId(id).setErrorCode(Call.GROUP_DENIED))));
    }

    private static DescribedGroup restrict(Call call, DescribedGroup group) {
        boolean visible = group.members().stream()
                .flatMap(member -> member.assignment().topicPartitions().stream())
                .allMatch(topic -> call.seesTopic(topic.topicName()));
        return visible
                ? group.setAuthorizedOperations(
                        call.access().restrict(group.authorizedOperations(), GROUP, group.groupId()))
                : new DescribedGroup()
                        .setGroupId(group.groupId())
                        .setErrorCode(Call.TOPIC_DENIED)
                        .setErrorMessage(GroupGuards.HIDDEN_TOPICS);
    }
}
