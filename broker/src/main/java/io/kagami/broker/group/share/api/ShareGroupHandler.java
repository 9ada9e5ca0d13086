package io.kagami.broker.group.share.api;

import io.kagami.broker.group.GroupCoordinator;
import io.kagami.broker.group.api.GroupHandler;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.CoordinatorResponses;
import io.kagami.broker.network.api.Repeats;
import io.kagami.protocol.Request;
import io.kagami.protocol.platform.Tasks;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** ShareGroupHeartbeat 1 and ShareGroupDescribe 1. */
final class ShareGroupHandler {
    private final GroupCoordinator coordinator;

    ShareGroupHandler(GroupCoordinator coordinator) {
        this.coordinator = coordinator;
    }

    CompletionStage<ApiMessage> heartbeat(Request request, Session session) {
        ShareGroupHeartbeatRequestData body = (ShareGroupHeartbeatRequestData) request.body();
        String problem = problem(body);
        if (problem != null) {
            return CompletableFuture.completedFuture(new ShareGroupHeartbeatResponseData()
                    .setErrorCode(Errors.INVALID_REQUEST.code())
                    .setErrorMessage(problem));
        }
        String clientId = Objects.requireNonNullElse(request.header().clientId(), "");
        String clientHost = String.valueOf(session.peer().getAddress());
        return CoordinatorResponses.orElse(
                GroupHandler.atShard(
                        coordinator,
                        body.groupId(),
                        host -> host.change(
                                ShareGroupHeartbeatResponseData.class,
                                (shard, token, nowMs) ->
                                        shard.onShareHeartbeat(token, body, clientId, clientHost, nowMs))),
                error -> new ShareGroupHeartbeatResponseData().setErrorCode(error.code()));
    }

    /** Null if the request is well-formed. */
    private static String problem(ShareGroupHeartbeatRequestData body) {
        if (!ShareFetchHandler.isValid(body.memberId()) || body.memberId().isBlank()) {
            return "MemberId must have 1 to 36 characters.";
        }
        if (body.groupId().isBlank() || (body.rackId() != null && body.rackId().isBlank())) {
            return "GroupId and RackId must not be empty.";
        }
        if (body.memberEpoch() == 0
                && (body.subscribedTopicNames() == null
                        || body.subscribedTopicNames().isEmpty())) {
            return "The first heartbeat must have SubscribedTopicNames.";
        }
        return body.memberEpoch() < -1 ? "MemberEpoch must be at least -1." : null;
    }

    CompletionStage<ApiMessage> describe(Request request, Session session) {
        ShareGroupDescribeRequestData body = (ShareGroupDescribeRequestData) request.body();
        return Tasks.all(Repeats.limit(body.groupIds()).stream()
                        .map(this::describe)
                        .toList())
                .thenApply(all -> {
                    if (body.includeAuthorizedOperations()) {
                        all.stream()
                                .filter(group -> group.errorCode() == 0)
                                .forEach(group -> group.setAuthorizedOperations(GroupHandler.everythingOnGroups()));
                    }
                    return new ShareGroupDescribeResponseData().setGroups(all);
                });
    }

    private CompletableFuture<DescribedGroup> describe(String groupId) {
        return groupId.isEmpty()
                ? CompletableFuture.completedFuture(failed(groupId, Errors.INVALID_GROUP_ID))
                : GroupHandler.atShard(
                                coordinator,
                                groupId,
                                host -> host.read(DescribedGroup.class, shard -> shard.describeShareGroup(groupId)))
                        .exceptionally(failure -> failed(groupId, CoordinatorResponses.errorOf(failure)))
                        .toCompletableFuture();
    }

    private static DescribedGroup failed(String groupId, Errors error) {
        return new DescribedGroup().setGroupId(groupId).setErrorCode(error.code());
    }
}
