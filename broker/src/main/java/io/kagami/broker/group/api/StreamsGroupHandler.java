package io.kagami.broker.group.api;

import io.kagami.broker.group.GroupCoordinator;
import io.kagami.broker.group.core.GroupShard;
import io.kagami.broker.group.core.streams.StreamsHeartbeat;
import io.kagami.broker.group.core.streams.StreamsReply;
import io.kagami.broker.network.Access;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.CoordinatorResponses;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.network.api.Repeats;
import io.kagami.protocol.Printable;
import io.kagami.protocol.Request;
import io.kagami.protocol.platform.Tasks;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatResponse.Status;

/** StreamsGroupHeartbeat 0-1 and StreamsGroupDescribe 0-1 (KIP-1071). */
public final class StreamsGroupHandler {
    /** The status of a topology description. No member is ever asked for one. */
    private static final byte NOT_STORED = 1;

    private final GroupCoordinator coordinator;
    private final InternalTopics topics;

    public interface InternalTopics {
        /** Completes with the reason why a topic cannot be created, if there is one. */
        CompletionStage<Optional<String>> create(List<CreatableTopic> missing, Access access);
    }

    public StreamsGroupHandler(GroupCoordinator coordinator, InternalTopics topics) {
        this.coordinator = coordinator;
        this.topics = topics;
    }

    public Map<Short, Handler> handlers() {
        return Map.of(
                ApiKeys.STREAMS_GROUP_HEARTBEAT.id, this::heartbeat, ApiKeys.STREAMS_GROUP_DESCRIBE.id, this::describe);
    }

    private CompletionStage<ApiMessage> heartbeat(Request request, Session session) {
        StreamsGroupHeartbeatRequestData body = (StreamsGroupHeartbeatRequestData) request.body();
        StreamsHeartbeat beat = new StreamsHeartbeat(
                body,
                request.version(),
                Objects.requireNonNullElse(request.header().clientId(), ""),
                String.valueOf(session.peer().getAddress()));
        Access access = session.access();
        return CoordinatorResponses.orElse(
                GroupHandler.atShard(
                                coordinator,
                                body.groupId(),
                                GroupHandler.host(
                                        StreamsReply.class,
                                        (shard, token, nowMs) -> shard.onStreamsHeartbeat(token, beat, nowMs)))
                        .thenCompose(reply -> createTopics(reply, access)),
                error -> StreamsReply.failed(error, null).response());
    }

    /** The response waits for the result, so that its status can say why a topic is still missing. */
    private CompletionStage<StreamsGroupHeartbeatResponseData> createTopics(StreamsReply reply, Access access) {
        if (reply.topicsToCreate().isEmpty()) {
            return CompletableFuture.completedFuture(reply.response());
        }
        return topics.create(reply.topicsToCreate(), access).thenApply(obstacle -> {
            obstacle.ifPresent(text -> reply.response().status().stream()
                    .filter(status -> status.statusCode() == Status.MISSING_INTERNAL_TOPICS.code())
                    .forEach(status -> status.setStatusDetail(status.statusDetail() + " " + text)));
            return reply.response();
        });
    }

    private CompletionStage<ApiMessage> describe(Request request, Session session) {
        StreamsGroupDescribeRequestData body = (StreamsGroupDescribeRequestData) request.body();
        return Tasks.all(Repeats.limit(body.groupIds()).stream()
                        .map(this::describe)
                        .toList())
                .thenApply(all -> {
                    for (DescribedGroup group : all) {
                        if (group.errorCode() == 0 && body.includeAuthorizedOperations()) {
                            group.setAuthorizedOperations(GroupHandler.everythingOnGroups());
                        }
                        if (group.errorCode() == 0 && body.includeTopologyDescription()) {
                            group.setTopologyDescriptionStatus(NOT_STORED);
                        }
                    }
                    return new StreamsGroupDescribeResponseData().setGroups(all);
                });
    }

    private CompletableFuture<DescribedGroup> describe(String groupId) {
        return groupId.isEmpty()
                ? CompletableFuture.completedFuture(failed(groupId, Errors.INVALID_GROUP_ID))
                : GroupHandler.atShard(
                                coordinator,
                                groupId,
                                host -> host.read(DescribedGroup.class, shard -> describe(shard, groupId)))
                        .exceptionally(failure -> failed(groupId, CoordinatorResponses.errorOf(failure)))
                        .toCompletableFuture();
    }

    private static DescribedGroup describe(GroupShard shard, String groupId) {
        DescribedGroup found = shard.describeStreamsGroup(groupId);
        return found != null
                ? found
                : failed(groupId, Errors.GROUP_ID_NOT_FOUND)
                        .setErrorMessage("Group " + Printable.of(groupId)
                                + (shard.has(groupId) ? " is not a streams group." : " not found."));
    }

    private static DescribedGroup failed(String groupId, Errors error) {
        return new DescribedGroup().setGroupId(groupId).setErrorCode(error.code());
    }
}
