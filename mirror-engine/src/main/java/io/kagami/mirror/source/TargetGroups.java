package io.kagami.mirror.source;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.Flow;
import io.kagami.mirror.Halt;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.ports.LocalGroups.Committed;
import io.kagami.protocol.Causes;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Reads and commits the offsets of the target's groups. Used on the mirror's loop only. */
public final class TargetGroups {
    private static final int REQUESTS_AT_ONCE = 64;

    /** Later versions fail for a group that does not exist. */
    private static final int DESCRIBE_VERSION_MAX = 5;

    // Later versions batch groups or name topics by id.
    private static final int FETCH_VERSION_MAX = 7;
    private static final int COMMIT_VERSION_MAX = 8;

    private final TargetClient client;
    private final Flow.Gate requests;

    public TargetGroups(TargetClient client) {
        this.client = client;
        this.requests = new Flow.Gate(client.flow(), REQUESTS_AT_ONCE);
    }

    private <T> CompletableFuture<T> send(String group, ApiMessage request, int versionMax, Class<T> type) {
        return requests.run(() -> client.flow()
                .on(client.cluster().client().coordinator((byte) 0, group))
                .thenCompose(node -> client.send(node.id(), request, versionMax, type)));
    }

    private CompletableFuture<DescribeGroupsResponseData.DescribedGroup> describe(String group) {
        DescribeGroupsRequestData request =
                new DescribeGroupsRequestData().setGroups(List.of(group)).setIncludeAuthorizedOperations(true);
        return send(group, request, DESCRIBE_VERSION_MAX, DescribeGroupsResponseData.class)
                .thenApply(response -> {
                    DescribeGroupsResponseData.DescribedGroup described =
                            response.groups().get(0);
                    Errors.forCode(described.errorCode()).maybeThrow();
                    return described;
                });
    }

    /** DescribeGroups shows only classic groups. */
    public CompletableFuture<Boolean> hasMembers(String group) {
        ConsumerGroupDescribeRequestData request = new ConsumerGroupDescribeRequestData().setGroupIds(List.of(group));
        return describe(group)
                .thenCompose(classic -> !classic.members().isEmpty()
                        ? completedFuture(true)
                        : send(group, request, Short.MAX_VALUE, ConsumerGroupDescribeResponseData.class)
                                .thenApply(response ->
                                        !response.groups().get(0).members().isEmpty()))
                // The plan names a missing ACL, and a release without the API has no such groups.
                .exceptionallyCompose(failure -> Causes.of(failure) instanceof Halt || isRefusal(Causes.of(failure))
                        ? completedFuture(false)
                        : CompletableFuture.failedFuture(failure));
    }

    public CompletableFuture<Boolean> mayCommit(String group) {
        return describe(group)
                .thenApply(described -> TargetClient.allows(described.authorizedOperations(), AclOperation.READ))
                .exceptionallyCompose(failure -> isRefusal(Causes.of(failure))
                        ? completedFuture(false)
                        : CompletableFuture.failedFuture(failure));
    }

    /** Omits the partitions that have no offset. */
    public CompletableFuture<Map<At, Long>> offsets(String group, Collection<At> partitions) {
        OffsetFetchRequestData request =
                new OffsetFetchRequestData().setGroupId(group).setRequireStable(true);
        TargetLogs.byTopic(partitions).forEach((topic, numbers) -> request.topics()
                .add(new OffsetFetchRequestTopic().setName(topic).setPartitionIndexes(numbers)));
        return fetch(request);
    }

    /** For all topics, and without waiting for open transactions, which Kafka before 2.5 cannot do. */
    public CompletableFuture<Map<At, Long>> offsets(String group) {
        return fetch(new OffsetFetchRequestData().setGroupId(group).setTopics(null));
    }

    private CompletableFuture<Map<At, Long>> fetch(OffsetFetchRequestData request) {
        return send(request.groupId(), request, FETCH_VERSION_MAX, OffsetFetchResponseData.class)
                .thenApply(response -> {
                    TargetClient.check(ApiKeys.OFFSET_FETCH, response.errorCode(), null);
                    Map<At, Long> offsets = new HashMap<>();
                    response.topics().forEach(topic -> topic.partitions().forEach(each -> {
                        TargetClient.check(ApiKeys.OFFSET_FETCH, each.errorCode(), null);
                        if (each.committedOffset() >= 0) {
                            offsets.put(new At(topic.name(), each.partitionIndex()), each.committedOffset());
                        }
                    }));
                    return offsets;
                });
    }

    /** Without leader epochs: a consumer would wait for ever for this cluster's, which the target never had. */
    public CompletableFuture<Void> commit(String group, Map<At, Committed> offsets) {
        OffsetCommitRequestData request = new OffsetCommitRequestData().setGroupId(group);
        TargetLogs.byTopic(offsets.keySet()).forEach((topic, numbers) -> request.topics()
                .add(new OffsetCommitRequestTopic()
                        .setName(topic)
                        .setPartitions(numbers.stream()
                                .map(number -> {
                                    Committed offset = offsets.get(new At(topic, number));
                                    return new OffsetCommitRequestPartition()
                                            .setPartitionIndex(number)
                                            .setCommittedOffset(offset.offset())
                                            .setCommittedLeaderEpoch(-1)
                                            .setCommittedMetadata(offset.metadata());
                                })
                                .toList())));
        return send(group, request, COMMIT_VERSION_MAX, OffsetCommitResponseData.class)
                .thenAccept(response -> response.topics().forEach(topic -> topic.partitions()
                        .forEach(each -> TargetClient.check(
                                ApiKeys.OFFSET_COMMIT,
                                each.errorCode(),
                                each.errorCode() == Errors.UNKNOWN_MEMBER_ID.code()
                                        ? "the group has members on the target; stop them"
                                        : null))));
    }

    /** Whether the group has members on the target, or the principal may not use it. */
    public static boolean isRefusal(Throwable failure) {
        Errors error =
                failure instanceof Refused refused ? Errors.forCode(refused.errorCode()) : Errors.forException(failure);
        return error == Errors.GROUP_AUTHORIZATION_FAILED
                || error == Errors.UNKNOWN_MEMBER_ID
                || error == Errors.GROUP_ID_NOT_FOUND
                || error == Errors.OFFSET_METADATA_TOO_LARGE;
    }
}
