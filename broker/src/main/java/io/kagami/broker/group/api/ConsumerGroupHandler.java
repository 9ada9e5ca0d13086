package io.kagami.broker.group.api;

import static io.kagami.broker.group.api.GroupHandler.atShard;
import static io.kagami.broker.group.api.GroupHandler.host;

import io.kagami.broker.group.GroupCoordinator;
import io.kagami.broker.group.core.consumer.Heartbeat;
import io.kagami.broker.group.core.consumer.RegexLookup;
import io.kagami.broker.network.Access;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.CoordinatorResponses;
import io.kagami.broker.network.api.PatternLoop;
import io.kagami.broker.network.api.Repeats;
import io.kagami.broker.network.api.ShardUnavailable;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.Request;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** ConsumerGroupHeartbeat 0-1 and ConsumerGroupDescribe 0-1: the consumer protocol (KIP-848). */
public final class ConsumerGroupHandler {
    private static final Logger LOG = LoggerFactory.getLogger(ConsumerGroupHandler.class);
    /** A member that has topics must not lose its session while it waits for other users' patterns. */
    private static final long REFRESH_WAIT_MS = 1_000;

    private record Sender(Session session, String groupId, String memberId) {}

    private final GroupCoordinator coordinator;
    private final PatternLoop patterns;
    /** A heartbeat waits for its sender's previous one, so that a leave cannot pass a join whose regex is being resolved. */
    private final Map<Sender, CompletionStage<ApiMessage>> inFlight = new ConcurrentHashMap<>();

    public ConsumerGroupHandler(GroupCoordinator coordinator, PatternLoop patterns) {
        this.patterns = patterns;
        this.coordinator = coordinator;
    }

    public CompletionStage<ApiMessage> heartbeat(Request request, Session session) {
        ConsumerGroupHeartbeatRequestData body = (ConsumerGroupHeartbeatRequestData) request.body();
        String clientId = request.header().clientId();
        Heartbeat beat = new Heartbeat(
                body,
                request.version(),
                clientId == null ? "" : clientId,
                String.valueOf(session.peer().getAddress()),
                Platform.current().randomUuid().toString(),
                null);
        Sender sender = new Sender(session, body.groupId(), body.memberId());
        CompletionStage<ApiMessage> response = CoordinatorResponses.orElse(
                inFlight.getOrDefault(sender, CompletableFuture.completedFuture(null))
                        .thenCompose(previous -> send(beat, session)),
                error -> new ConsumerGroupHeartbeatResponseData().setErrorCode(error.code()));
        inFlight.put(sender, response);
        return response.whenComplete((done, failure) -> inFlight.remove(sender, response));
    }

    private CompletionStage<ApiMessage> send(Heartbeat beat, Session session) {
        String groupId = beat.request().groupId();
        return atShard(
                        coordinator,
                        groupId,
                        host(Object.class, (shard, token, now) -> shard.onConsumerHeartbeat(token, beat, now)))
                .thenCompose(reply -> reply instanceof RegexLookup lookup
                        ? resolve(lookup, groupId, session).thenCompose(result -> send(beat.with(result), session))
                        : CompletableFuture.completedFuture((ApiMessage) reply));
    }

    private CompletionStage<RegexLookup.Result> resolve(RegexLookup lookup, String groupId, Session session) {
        return patterns.submit(session, lookup.refresh() ? REFRESH_WAIT_MS : PatternLoop.WAIT_MS, budget -> {
                    Access access = session.access();
                    RegexLookup.Result result = lookup.resolve(
                            (regex, topic) -> access.allows(AclOperation.DESCRIBE, AclResource.TOPIC, topic)
                                    && budget.matches(regex, topic));
                    if (lookup.refresh() && result.error() != null) {
                        LOG.atWarn()
                                .addKeyValue("group", Printable.logValue(groupId))
                                .addKeyValue("reason", result.error())
                                .log("A regex subscription keeps its topics, but gets no new ones");
                    }
                    return result;
                })
                .exceptionallyCompose(failure -> Causes.of(failure) instanceof ShardUnavailable
                        ? CompletableFuture.completedFuture(lookup.skip())
                        : CompletableFuture.failedFuture(failure));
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
                                                .setErrorMessage("Group " + Printable.of(groupId)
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
