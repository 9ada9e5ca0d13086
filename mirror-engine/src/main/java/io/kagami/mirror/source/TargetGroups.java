package io.kagami.mirror.source;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.ShareState;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import io.kagami.protocol.client.UnsupportedApi;
import io.kagami.protocol.client.admin.Call;
import io.kagami.protocol.client.admin.ConfigCalls;
import io.kagami.protocol.client.admin.Endpoint;
import io.kagami.protocol.client.admin.GroupCalls;
import io.kagami.protocol.client.admin.GroupDescription;
import io.kagami.protocol.client.admin.GroupOffsetCalls;
import io.kagami.protocol.client.admin.GroupOffsetCalls.Fetched;
import io.kagami.protocol.client.admin.Result;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Reads and commits the offsets of the target's groups. Used on the mirror's loop only. */
public final class TargetGroups {
    private static final int REQUESTS_AT_ONCE = 64;

    private final TargetClient client;
    private final Flow.Gate requests;

    public TargetGroups(TargetClient client) {
        this.client = client;
        this.requests = new Flow.Gate(client.flow(), REQUESTS_AT_ONCE);
    }

    private <T> CompletableFuture<T> onCoordinator(String group, Function<Endpoint, CompletableFuture<T>> exchange) {
        return requests.run(() -> client.coordinator(group).thenCompose(exchange));
    }

    private <T> CompletableFuture<T> send(String group, Call<T> call) {
        return onCoordinator(group, coordinator -> client.send(coordinator, call));
    }

    /** For a group of any type. */
    public CompletableFuture<Boolean> hasMembers(String group) {
        return describe(group).thenApply(result -> hasMembers(result));
    }

    /** The topics of the group's members. It is empty if the target does not show them. */
    public CompletableFuture<Set<String>> subscriptions(String group) {
        return describe(group)
                .thenApply(result ->
                        hasMembers(result) ? SourceMembers.Members.of(result).topics() : Set.of());
    }

    private CompletableFuture<Result<GroupDescription>> describe(String group) {
        return onCoordinator(group, coordinator -> GroupCalls.describe(coordinator, List.of(group)))
                .handle((results, failure) -> failure == null ? results.get(group) : Result.failed(failure));
    }

    /** Whether the target could take the offsets of a share group, or those of any other type, under this group ID. True if it does not tell. */
    public CompletableFuture<Boolean> accepts(String group, boolean share) {
        return onCoordinator(
                        group,
                        coordinator -> GroupCalls.describe(coordinator, List.of(group))
                                .thenCompose(results -> {
                                    Result<GroupDescription> found = results.get(group);
                                    if (!found.ok() || found.value().exists() || !share) {
                                        return completedFuture(
                                                !found.ok() || found.value().share() == share);
                                    }
                                    return GroupCalls.describeShare(List.of(group))
                                            .sendTo(coordinator)
                                            .handle((again, failure) -> failure == null
                                                    ? again.get(group).error() != Errors.UNSUPPORTED_VERSION
                                                    : !(Causes.of(failure) instanceof UnsupportedApi));
                                }))
                .exceptionallyCompose(failure -> isRefusal(Causes.of(failure))
                        ? completedFuture(true)
                        : CompletableFuture.failedFuture(failure));
    }

    /** False if the group cannot be described: the plan names a missing ACL or API. */
    static boolean hasMembers(Result<GroupDescription> result) {
        SourceMembers.Members members = SourceMembers.Members.of(result);
        if (members.problem() != null && !isRefusal(result.error()) && !(result.failure() instanceof UnsupportedApi)) {
            TargetClient.check(ApiKeys.DESCRIBE_GROUPS, result);
        }
        return members.exist();
    }

    public CompletableFuture<Boolean> mayCommit(String group) {
        return send(group, GroupCalls.authorizedOperations(List.of(group)))
                .thenApply(results -> TargetClient.allows(
                        TargetClient.value(ApiKeys.DESCRIBE_GROUPS, results.get(group)), AclOperation.READ))
                .exceptionallyCompose(failure -> isRefusal(Causes.of(failure))
                        ? completedFuture(false)
                        : CompletableFuture.failedFuture(failure));
    }

    /** Omits the partitions that have no offset. */
    public CompletableFuture<Map<PartitionName, Long>> offsets(
            String group, boolean share, Collection<PartitionName> partitions) {
        return share
                ? shareOffsets(group, Set.copyOf(partitions)::contains)
                : fetch(group, TargetLogs.topicPartitions(partitions), true);
    }

    /** For all topics, and without waiting for open transactions, which Kafka before 2.5 cannot do. */
    public CompletableFuture<Map<PartitionName, Long>> offsets(String group) {
        return fetch(group, null, false)
                .thenCompose(offsets -> offsets.isEmpty() ? shareOffsets(group, at -> true) : completedFuture(offsets));
    }

    private CompletableFuture<Map<PartitionName, Long>> fetch(
            String group, List<TopicPartition> partitions, boolean stable) {
        return send(group, GroupOffsetCalls.fetch(group, partitions, stable)).thenApply(results -> {
            Map<PartitionName, Long> offsets = new HashMap<>();
            for (Fetched row : TargetClient.value(ApiKeys.OFFSET_FETCH, results.get(group))) {
                offsets.put(
                        new PartitionName(
                                row.partition().topic(), row.partition().partition()),
                        TargetClient.value(ApiKeys.OFFSET_FETCH, row.result()).offset());
            }
            return offsets;
        });
    }

    private CompletableFuture<Map<PartitionName, Long>> shareOffsets(String group, Predicate<PartitionName> wanted) {
        return onCoordinator(
                        group, coordinator -> client.cluster().shares().read(coordinator, List.of(group), wanted, true))
                .thenApply(results -> {
                    Map<PartitionName, Long> offsets = new HashMap<>();
                    Map<PartitionName, SourceShares.Row> rows =
                            TargetClient.value(ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS, results.get(group));
                    rows.keySet().removeIf(wanted.negate());
                    rows.forEach((at, row) -> {
                        TargetClient.check(
                                ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
                                row.error().code(),
                                null);
                        if (row.state() != null) {
                            offsets.put(at, row.state().startOffset());
                        }
                    });
                    return offsets;
                });
    }

    /** Without leader epochs: a consumer would wait for ever for this cluster's, which the target never had. */
    public CompletableFuture<Void> commit(String group, Map<PartitionName, GroupPosition> offsets) {
        if (offsets.values().stream().anyMatch(GroupPosition::isShare)) {
            Map<PartitionName, ShareState> states = new LinkedHashMap<>();
            offsets.forEach((at, offset) -> states.put(at, offset.shareState()));
            return onCoordinator(group, coordinator -> client.cluster().shares().write(coordinator, group, states));
        }
        Map<TopicPartition, GroupOffsetCalls.Offset> rows = new LinkedHashMap<>();
        offsets.forEach((at, offset) -> rows.put(
                TargetLogs.topicPartition(at), new GroupOffsetCalls.Offset(offset.offset(), -1, offset.metadata())));
        return send(group, GroupOffsetCalls.commit(group, rows))
                .thenAccept(results -> results.values().forEach(result -> {
                    if (result.error() == Errors.UNKNOWN_MEMBER_ID) {
                        TargetClient.check(
                                ApiKeys.OFFSET_COMMIT,
                                result.errorCode(),
                                "the group has members on the target; stop them");
                    }
                    TargetClient.check(ApiKeys.OFFSET_COMMIT, result);
                }));
    }

    /** Whether the group has members on the target, its type cannot be there, or the principal may not use it. */
    public static boolean isRefusal(Throwable failure) {
        return isRefusal(
                failure instanceof Refused refused
                        ? Errors.forCode(refused.errorCode())
                        : Errors.forException(failure));
    }

    /** It never fails. */
    public CompletableFuture<Result<Void>> setConfigs(String group, Map<String, String> values, boolean validateOnly) {
        return client.sendToAny(ConfigCalls.alter(ConfigCalls.GROUP, group, values, List.of(), validateOnly))
                .exceptionally(Result::failed);
    }

    private static boolean isRefusal(Errors error) {
        return error == Errors.GROUP_AUTHORIZATION_FAILED
                || error == Errors.UNKNOWN_MEMBER_ID
                || error == Errors.NON_EMPTY_GROUP
                || error == Errors.UNSUPPORTED_VERSION
                || error == Errors.GROUP_ID_NOT_FOUND
                || error == Errors.OFFSET_METADATA_TOO_LARGE;
    }
}
