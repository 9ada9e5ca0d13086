package io.kagami.broker.api.groups;

import static io.kagami.broker.api.groups.GroupHandler.atShard;
import static io.kagami.broker.api.groups.GroupHandler.host;

import io.kagami.broker.api.CoordinatorResponses;
import io.kagami.broker.api.Repeats;
import io.kagami.broker.coordinator.GroupCoordinator;
import io.kagami.broker.core.group.GroupShard;
import io.kagami.broker.net.Session;
import io.kagami.protocol.Printable;
import io.kagami.protocol.Request;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** ConsumerGroupHeartbeat 0-1 and ConsumerGroupDescribe 0-1: the consumer protocol (KIP-848). */
public final class ConsumerGroupHandler {
    private final GroupCoordinator coordinator;

    public ConsumerGroupHandler(GroupCoordinator coordinator) {
        this.coordinator = coordinator;
    }

    public CompletionStage<ApiMessage> heartbeat(Request request, Session session) {
        ConsumerGroupHeartbeatRequestData body = (ConsumerGroupHeartbeatRequestData) request.body();
        String clientId = request.header().clientId();
        GroupShard.Heartbeat beat = new GroupShard.Heartbeat(
                body,
                request.version(),
                clientId == null ? "" : clientId,
                String.valueOf(session.peer().getAddress()),
                Platform.current().randomUuid().toString(),
                topic -> session.access().allows(AclOperation.DESCRIBE, AclResource.TOPIC, topic));
        return CoordinatorResponses.orElse(
                atShard(
                        coordinator,
                        body.groupId(),
                        host(
                                ConsumerGroupHeartbeatResponseData.class,
                                (shard, token, now) -> shard.onConsumerHeartbeat(token, beat, now))),
                error -> new ConsumerGroupHeartbeatResponseData().setErrorCode(error.code()));
    }

    public CompletionStage<ApiMessage> describe(Request request, Session session) {
        ConsumerGroupDescribeRequestData body = (ConsumerGroupDescribeRequestData) request.body();
        List<CompletableFuture<DescribedGroup>> parts = new ArrayList<>();
        for (String groupId : Repeats.limit(body.groupIds())) {
            CompletionStage<DescribedGroup> part = groupId.isEmpty()
                    ? CompletableFuture.completedFuture(failed(groupId, Errors.INVALID_GROUP_ID))
                    : atShard(
                            coordinator,
                            groupId,
                            host -> host.read(DescribedGroup.class, shard -> {
                                DescribedGroup found = shard.describeConsumerGroup(groupId);
                                return found == null
                                        ? failed(groupId, Errors.GROUP_ID_NOT_FOUND)
                                                .setErrorMessage("Group " + Printable.shorten(groupId)
                                                        + (!shard.has(groupId)
                                                                ? " not found."
                                                                : " is not a consumer group."))
                                        : found;
                            }));
            parts.add(part.exceptionally(failure -> failed(groupId, CoordinatorResponses.errorOf(failure)))
                    .toCompletableFuture());
        }
        return Tasks.all(parts).thenApply(all -> {
            if (body.includeAuthorizedOperations()) {
                all.stream()
                        .filter(group -> group.errorCode() == 0)
                        .forEach(group -> group.setAuthorizedOperations(GroupHandler.everythingOnGroups()));
            }
            return new ConsumerGroupDescribeResponseData().setGroups(all);
        });
    }

    private static DescribedGroup failed(String groupId, Errors error) {
        return new DescribedGroup().setGroupId(groupId).setErrorCode(error.code());
    }
}
