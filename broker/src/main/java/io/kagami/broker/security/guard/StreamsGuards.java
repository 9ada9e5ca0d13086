package io.kagami.broker.security.guard;

import static io.kagami.protocol.acl.AclResource.GROUP;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;

import io.kagami.broker.group.core.record.StreamsTopology;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/** Guards of the APIs of streams groups. The handler checks the right to create internal topics. */
final class StreamsGuards {
    private StreamsGuards() {}

    static CompletionStage<ApiMessage> heartbeat(Call call) {
        StreamsGroupHeartbeatRequestData body = call.body(StreamsGroupHeartbeatRequestData.class);
        return GroupGuards.subscription(
                call,
                body.groupId(),
                body.topology() == null ? null : List.copyOf(new StreamsTopology(body.topology()).topics()));
    }

    static CompletionStage<ApiMessage> describe(Call call) {
        List<String> denied = call.removeDenied(
                call.body(StreamsGroupDescribeRequestData.class).groupIds(), DESCRIBE, GROUP, id -> id);
        return call.proceed(
                StreamsGroupDescribeResponseData.class,
                response -> response.setGroups(Call.append(
                        Call.map(response.groups(), group -> restrict(call, group)),
                        denied,
                        id -> new DescribedGroup().setGroupId(id).setErrorCode(Call.GROUP_DENIED))));
    }

    private static DescribedGroup restrict(Call call, DescribedGroup group) {
        boolean visible = group.topology() == null
                || group.topology().subtopologies().stream()
                        .flatMap(StreamsGuards::topics)
                        .allMatch(call::seesTopic);
        return visible
                ? group.setAuthorizedOperations(
                        call.access().restrict(group.authorizedOperations(), GROUP, group.groupId()))
                : new DescribedGroup()
                        .setGroupId(group.groupId())
                        .setErrorCode(Call.TOPIC_DENIED)
                        .setErrorMessage(GroupGuards.HIDDEN_TOPICS);
    }

    private static Stream<String> topics(Subtopology subtopology) {
        return Stream.concat(
                Stream.concat(subtopology.sourceTopics().stream(), subtopology.repartitionSinkTopics().stream()),
                Stream.concat(
                                subtopology.repartitionSourceTopics().stream(),
                                subtopology.stateChangelogTopics().stream())
                        .map(TopicInfo::name));
    }
}
