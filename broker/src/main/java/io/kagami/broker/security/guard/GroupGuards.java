package io.kagami.broker.security.guard;

import static io.kagami.protocol.acl.AclResource.GROUP;
import static io.kagami.protocol.acl.AclResource.TOPIC;
import static io.kagami.protocol.acl.AclResource.TRANSACTIONAL_ID;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.READ;

import io.kagami.protocol.acl.AclResource;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest;

/** Guards of the APIs that find, describe and delete groups. */
final class GroupGuards {

    static final String HIDDEN_TOPICS = "Describing a group needs DESCRIBE on all of its topics.";

    private static final short BATCHED_LOOKUP_FROM = 4;

    private GroupGuards() {}

    static CompletionStage<ApiMessage> findCoordinator(Call call) {
        FindCoordinatorRequestData body = call.body(FindCoordinatorRequestData.class);
        if (body.keyType() == FindCoordinatorRequest.CoordinatorType.SHARE.id()) {
            return Guard.cluster(AclOperation.CLUSTER_ACTION).check(call);
        }
        boolean group = body.keyType() == FindCoordinatorRequest.CoordinatorType.GROUP.id();
        if (!group && body.keyType() != FindCoordinatorRequest.CoordinatorType.TRANSACTION.id()) {
            return call.proceed(); // the handler rejects all other key types
        }
        AclResource type = group ? GROUP : TRANSACTIONAL_ID;
        if (call.version() < BATCHED_LOOKUP_FROM) {
            return call.require(DESCRIBE, type, body.key(), Call::proceed);
        }
        List<String> denied = call.removeDenied(body.coordinatorKeys(), DESCRIBE, type, key -> key);
        return call.proceed(
                FindCoordinatorResponseData.class,
                response ->
                        response.setCoordinators(Call.append(response.coordinators(), denied, key -> new Coordinator()
                                .setKey(key)
                                .setNodeId(-1)
                                .setPort(-1)
                                .setErrorCode(Call.errorOf(type).code()))));
    }

    /** The coordinator filters the topics of a regular expression. */
    static CompletionStage<ApiMessage> consumerHeartbeat(Call call) {
        ConsumerGroupHeartbeatRequestData body = call.body(ConsumerGroupHeartbeatRequestData.class);
        return subscription(call, body.groupId(), body.subscribedTopicNames());
    }

    /** @param topics may be null */
    static CompletionStage<ApiMessage> subscription(Call call, String groupId, List<String> topics) {
        return call.require(READ, GROUP, groupId, allowed -> {
            for (String topic : Objects.requireNonNullElse(topics, List.<String>of())) {
                if (!call.access().check(DESCRIBE, TOPIC, topic)) {
                    return call.fail(Errors.TOPIC_AUTHORIZATION_FAILED, call.denial(DESCRIBE, TOPIC, topic));
                }
            }
            return call.proceed();
        });
    }

    static CompletionStage<ApiMessage> describe(Call call) {
        List<String> denied =
                call.removeDenied(call.body(DescribeGroupsRequestData.class).groups(), DESCRIBE, GROUP, id -> id);
        return call.proceed(DescribeGroupsResponseData.class, response -> {
            response.groups()
                    .forEach(group -> group.setAuthorizedOperations(
                            call.access().restrict(group.authorizedOperations(), GROUP, group.groupId())));
            response.setGroups(
                    Call.append(response.groups(), denied, id -> new DescribeGroupsResponseData.DescribedGroup()
                            .setGroupId(id)
                            .setErrorCode(Call.GROUP_DENIED)));
        });
    }

    static CompletionStage<ApiMessage> describeConsumerGroups(Call call) {
        List<String> denied = call.removeDenied(
                call.body(ConsumerGroupDescribeRequestData.class).groupIds(), DESCRIBE, GROUP, id -> id);
        return call.proceed(
                ConsumerGroupDescribeResponseData.class,
                response -> response.setGroups(Call.append(
                        Call.map(response.groups(), group -> restrict(call, group)),
                        denied,
                        id -> new DescribedGroup().setGroupId(id).setErrorCode(Call.GROUP_DENIED))));
    }

    private static DescribedGroup restrict(Call call, DescribedGroup group) {
        boolean visible = group.members().stream()
                .flatMap(member -> Stream.of(member.assignment(), member.targetAssignment()))
                .flatMap(assignment -> assignment.topicPartitions().stream())
                .allMatch(topic -> call.seesTopic(topic.topicName()));
        return visible
                ? group.setAuthorizedOperations(
                        call.access().restrict(group.authorizedOperations(), GROUP, group.groupId()))
                : new DescribedGroup()
                        .setGroupId(group.groupId())
                        .setErrorCode(Call.TOPIC_DENIED)
                        .setErrorMessage(HIDDEN_TOPICS);
    }

    static CompletionStage<ApiMessage> list(Call call) {
        return call.access().allowsOnCluster(DESCRIBE)
                ? call.proceed()
                : call.proceed(
                        ListGroupsResponseData.class,
                        response -> response.setGroups(Call.filter(
                                response.groups(), group -> call.access().allows(DESCRIBE, GROUP, group.groupId()))));
    }

    static CompletionStage<ApiMessage> delete(Call call) {
        List<String> denied =
                call.removeDenied(call.body(DeleteGroupsRequestData.class).groupsNames(), DELETE, GROUP, id -> id);
        return call.proceed(
                DeleteGroupsResponseData.class,
                response -> denied.stream().distinct().forEach(id -> response.results()
                        .add(new DeletableGroupResult().setGroupId(id).setErrorCode(Call.GROUP_DENIED))));
    }
}
