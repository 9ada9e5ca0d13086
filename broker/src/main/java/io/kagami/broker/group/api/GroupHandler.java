package io.kagami.broker.group.api;

import io.kagami.broker.group.GroupCoordinator;
import io.kagami.broker.group.ShardHost;
import io.kagami.broker.group.core.classic.Join;
import io.kagami.broker.metadata.core.Uuids;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.CoordinatorResponses;
import io.kagami.broker.network.api.Repeats;
import io.kagami.broker.network.api.ShardUnavailable;
import io.kagami.protocol.Printable;
import io.kagami.protocol.Request;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * JoinGroup 0-9, SyncGroup 0-5, Heartbeat 0-4, LeaveGroup 0-5, ListGroups 0-5, DescribeGroups 0-6, DeleteGroups 0-3 of the classic
 * protocol. The other protocols have their own handlers, but lists and deletions cover groups of all types.
 */
public final class GroupHandler {
    private static final short NO_PROTOCOL_FROM = 7;
    private static final short PROTOCOL_NAMED_FROM = 5;
    private static final short LEAVE_IN_BATCHES_FROM = 3;
    private static final short GROUP_ID_NOT_FOUND_FROM = 6;
    private static final short AUTHORIZED_OPERATIONS_FROM = 3;

    private final GroupCoordinator coordinator;

    public GroupHandler(GroupCoordinator coordinator) {
        this.coordinator = coordinator;
    }

    public CompletionStage<ApiMessage> join(Request request, Session session) {
        JoinGroupRequestData body = (JoinGroupRequestData) request.body();
        String clientId =
                request.header().clientId() == null ? "" : request.header().clientId();
        String host = String.valueOf(session.peer().getAddress());
        Join join = new Join(
                body,
                request.version(),
                clientId,
                host,
                Uuids.toJava(Platform.current().randomUuid()).toString());
        return CoordinatorResponses.orElse(
                atShard(
                                body.groupId(),
                                host(JoinGroupResponseData.class, (s, token, now) -> s.onJoin(token, join, now)))
                        .thenApply(reply -> unnamed(reply, request.version())),
                error -> unnamed(
                        new JoinGroupResponseData().setMemberId(body.memberId()).setErrorCode(error.code()),
                        request.version()));
    }

    /** Beside an error no protocol is named, for which older clients know an empty name only. */
    private static JoinGroupResponseData unnamed(JoinGroupResponseData reply, short version) {
        return reply.errorCode() == 0 || version < NO_PROTOCOL_FROM ? reply : reply.setProtocolName(null);
    }

    public CompletionStage<ApiMessage> sync(Request request, Session session) {
        SyncGroupRequestData body = (SyncGroupRequestData) request.body();
        if (request.version() >= PROTOCOL_NAMED_FROM && (body.protocolType() == null || body.protocolName() == null)) {
            return CompletableFuture.completedFuture(
                    new SyncGroupResponseData().setErrorCode(Errors.INCONSISTENT_GROUP_PROTOCOL.code()));
        }
        return CoordinatorResponses.orElse(
                atShard(
                        body.groupId(),
                        host(SyncGroupResponseData.class, (s, token, now) -> s.onSync(token, body, now))),
                error -> new SyncGroupResponseData().setErrorCode(error.code()));
    }

    public CompletionStage<ApiMessage> heartbeat(Request request, Session session) {
        HeartbeatRequestData body = (HeartbeatRequestData) request.body();
        return CoordinatorResponses.orElse(
                atShard(
                        body.groupId(),
                        host(HeartbeatResponseData.class, (s, token, now) -> s.onHeartbeat(token, body, now))),
                // a member that waits for a load needs no other word than "go on" (as in Kafka)
                error -> new HeartbeatResponseData()
                        .setErrorCode(error == Errors.COORDINATOR_LOAD_IN_PROGRESS ? 0 : error.code()));
    }

    public CompletionStage<ApiMessage> leave(Request request, Session session) {
        LeaveGroupRequestData body = (LeaveGroupRequestData) request.body();
        boolean single = request.version() < LEAVE_IN_BATCHES_FROM;
        List<MemberIdentity> leaving =
                single ? List.of(new MemberIdentity().setMemberId(body.memberId())) : body.members();
        return CoordinatorResponses.orElse(
                atShard(
                                body.groupId(),
                                host(
                                        LeaveGroupResponseData.class,
                                        (s, token, now) -> s.onLeave(token, body.groupId(), leaving, now)))
                        .thenApply(reply -> single ? single(reply) : reply),
                error -> new LeaveGroupResponseData().setErrorCode(error.code()));
    }

    private static LeaveGroupResponseData single(LeaveGroupResponseData reply) {
        short own = reply.members().isEmpty() ? 0 : reply.members().get(0).errorCode();
        return new LeaveGroupResponseData().setErrorCode(reply.errorCode() != 0 ? reply.errorCode() : own);
    }

    public CompletionStage<ApiMessage> list(Request request, Session session) {
        ListGroupsRequestData body = (ListGroupsRequestData) request.body();
        Predicate<String> states = filter(body.statesFilter());
        Predicate<String> types = filter(body.typesFilter());
        List<CompletableFuture<ListGroupsResponseData>> parts = new ArrayList<>();
        for (ShardHost host : coordinator.all()) {
            parts.add(host.read(
                            ListGroupsResponseData.class, shard -> new ListGroupsResponseData().setGroups(shard.list()))
                    .toCompletableFuture());
        }
        return CoordinatorResponses.orElse(
                Tasks.all(parts).thenApply(all -> {
                    ListGroupsResponseData reply = new ListGroupsResponseData();
                    all.forEach(part -> part.groups().stream()
                            .filter(group -> states.test(group.groupState()) && types.test(group.groupType()))
                            .forEach(reply.groups()::add));
                    return reply;
                }),
                error -> new ListGroupsResponseData()
                        .setErrorCode(CoordinatorResponses.forListing(error).code()));
    }

    /** Without regard to case; an empty filter lets everything through. */
    private static Predicate<String> filter(List<String> values) {
        Set<String> wanted = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        wanted.addAll(values);
        return value -> wanted.isEmpty() || wanted.contains(value);
    }

    public CompletionStage<ApiMessage> describe(Request request, Session session) {
        DescribeGroupsRequestData body = (DescribeGroupsRequestData) request.body();
        List<CompletableFuture<DescribedGroup>> parts = new ArrayList<>();
        for (String groupId : Repeats.limit(body.groups())) {
            CompletionStage<DescribedGroup> part = atShard(
                    groupId,
                    host -> host.read(DescribedGroup.class, shard -> {
                        DescribedGroup found = shard.describe(groupId);
                        return found == null ? unknown(groupId, shard.has(groupId), request.version()) : found;
                    }));
            parts.add(part.exceptionally(failure -> new DescribedGroup()
                            .setGroupId(groupId)
                            .setErrorCode(CoordinatorResponses.errorOf(failure).code()))
                    .toCompletableFuture());
        }
        boolean operations = request.version() >= AUTHORIZED_OPERATIONS_FROM && body.includeAuthorizedOperations();
        return Tasks.all(parts).thenApply(all -> {
            if (operations) {
                all.stream()
                        .filter(group -> group.errorCode() == 0)
                        .forEach(group -> group.setAuthorizedOperations(everythingOnGroups()));
            }
            return new DescribeGroupsResponseData().setGroups(all);
        });
    }

    private static DescribedGroup unknown(String groupId, boolean ofOtherType, short version) {
        DescribedGroup group = new DescribedGroup().setGroupId(groupId).setGroupState("Dead");
        return version < GROUP_ID_NOT_FOUND_FROM
                ? group
                : group.setErrorCode(Errors.GROUP_ID_NOT_FOUND.code())
                        .setErrorMessage("Group " + Printable.of(groupId)
                                + (ofOtherType ? " is not a classic group." : " not found."));
    }

    /** Without access control everybody may do all there is to do with a group. */
    public static int everythingOnGroups() {
        int bits = 0;
        for (AclOperation operation : List.of(
                AclOperation.READ,
                AclOperation.DELETE,
                AclOperation.DESCRIBE,
                AclOperation.DESCRIBE_CONFIGS,
                AclOperation.ALTER_CONFIGS)) {
            bits |= 1 << operation.code();
        }
        return bits;
    }

    public CompletionStage<ApiMessage> delete(Request request, Session session) {
        DeleteGroupsRequestData body = (DeleteGroupsRequestData) request.body();
        List<CompletableFuture<DeletableGroupResult>> parts = new ArrayList<>();
        for (String groupId : body.groupsNames().stream().distinct().toList()) {
            CompletionStage<DeletableGroupResult> part = atShard(
                    groupId,
                    host(DeletableGroupResult.class, (shard, token, now) -> shard.onDeleteGroup(token, groupId, now)));
            parts.add(part.exceptionally(failure -> new DeletableGroupResult()
                            .setGroupId(groupId)
                            .setErrorCode(CoordinatorResponses.errorOf(failure).code()))
                    .toCompletableFuture());
        }
        return Tasks.all(parts).thenApply(all -> {
            DeleteGroupsResponseData reply = new DeleteGroupsResponseData();
            all.forEach(reply.results()::add);
            return reply;
        });
    }

    private <T> CompletionStage<T> atShard(String groupId, Function<ShardHost, CompletionStage<T>> question) {
        return atShard(coordinator, groupId, question);
    }

    public static <T> CompletionStage<T> atShard(
            GroupCoordinator coordinator, String groupId, Function<ShardHost, CompletionStage<T>> question) {
        try {
            return question.apply(coordinator.hostOf(groupId));
        } catch (ShardUnavailable e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    static <T> Function<ShardHost, CompletionStage<T>> host(Class<T> replyType, ShardHost.Event event) {
        return host -> host.change(replyType, event);
    }
}
