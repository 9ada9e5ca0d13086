package io.kagami.broker.group.share.api;

import io.kagami.broker.group.core.share.ShareOffsets.Result;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.Access;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Repeats;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.api.fetch.HighWatermarks;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.ShareState;
import io.kagami.protocol.Request;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.platform.Tasks;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData.DeleteShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** DescribeShareGroupOffsets 0-1, AlterShareGroupOffsets 0 and DeleteShareGroupOffsets 0. It checks the rights on topics itself. */
final class ShareOffsetsHandler {
    private static final short LAG_FROM = 1;

    /** The lag of a partition whose leader takes longer is unknown. */
    private static final long LAG_TIMEOUT_MS = 3_000;

    private final Cluster cluster;
    private final NodeCalls calls;
    private final ShareStates states;

    ShareOffsetsHandler(Cluster cluster, NodeCalls calls, ShareStates states) {
        this.cluster = cluster;
        this.calls = calls;
        this.states = states;
    }

    private Uuid idOf(String topic) {
        TopicImage image = cluster.image().topics().get(topic);
        return image == null ? Uuid.ZERO_UUID : image.id();
    }

    private static String messageOf(Errors error) {
        return error == Errors.NONE ? null : error.message();
    }

    CompletionStage<ApiMessage> describe(Request request, Session session) {
        DescribeShareGroupOffsetsRequestData body = (DescribeShareGroupOffsetsRequestData) request.body();
        return Tasks.all(new Repeats()
                        .limit(body.groups(), DescribeShareGroupOffsetsRequestGroup::groupId).stream()
                                .map(group -> describe(group, session.access(), request.version() >= LAG_FROM))
                                .toList())
                .thenApply(groups -> new DescribeShareGroupOffsetsResponseData().setGroups(groups));
    }

    private CompletableFuture<DescribeShareGroupOffsetsResponseGroup> describe(
            DescribeShareGroupOffsetsRequestGroup wanted, Access access, boolean lag) {
        DescribeShareGroupOffsetsResponseGroup group =
                new DescribeShareGroupOffsetsResponseGroup().setGroupId(wanted.groupId());
        if (!access.check(AclOperation.DESCRIBE, AclResource.GROUP, wanted.groupId())) {
            return CompletableFuture.completedFuture(group.setErrorCode(Errors.GROUP_AUTHORIZATION_FAILED.code()));
        }
        return states.read(wanted.groupId())
                .thenCompose(stored -> highWatermarks(lag ? stored.offsets().keySet() : Set.of())
                        .thenApply(ends -> {
                            if (stored.error() != Errors.NONE) {
                                return group.setErrorCode(stored.error().code()).setErrorMessage(stored.message());
                            }
                            partitions(wanted, stored, access).forEach((topic, indexes) -> {
                                boolean visible = access.check(AclOperation.DESCRIBE, AclResource.TOPIC, topic);
                                group.topics()
                                        .add(new DescribeShareGroupOffsetsResponseTopic()
                                                .setTopicName(topic)
                                                .setTopicId(visible ? idOf(topic) : Uuid.ZERO_UUID)
                                                .setPartitions(indexes.stream()
                                                        .map(index -> new PartitionName(topic, index))
                                                        .map(at -> visible
                                                                ? row(
                                                                        at,
                                                                        ShareStates.of(stored.offsets(), at),
                                                                        ends.get(at))
                                                                : row(at, null, null)
                                                                        .setErrorCode(
                                                                                Errors.TOPIC_AUTHORIZATION_FAILED
                                                                                        .code())
                                                                        .setErrorMessage(
                                                                                Errors.TOPIC_AUTHORIZATION_FAILED
                                                                                        .message()))
                                                        .toList()));
                            });
                            return group;
                        }));
    }

    private static Map<String, List<Integer>> partitions(
            DescribeShareGroupOffsetsRequestGroup wanted, Result stored, Access access) {
        Map<String, List<Integer>> partitions = new LinkedHashMap<>();
        if (wanted.topics() == null) {
            stored.offsets().keySet().stream()
                    .filter(at -> access.allows(AclOperation.DESCRIBE, AclResource.TOPIC, at.topic()))
                    .forEach(at -> partitions
                            .computeIfAbsent(at.topic(), topic -> new ArrayList<>())
                            .add(at.partition()));
        } else {
            Repeats repeats = new Repeats();
            wanted.topics()
                    .forEach(topic -> partitions
                            .computeIfAbsent(topic.topicName(), name -> new ArrayList<>())
                            .addAll(repeats.limit(topic.topicName(), topic.partitions(), index -> index)));
        }
        return partitions;
    }

    private static DescribeShareGroupOffsetsResponsePartition row(PartitionName at, ShareState state, Long end) {
        return new DescribeShareGroupOffsetsResponsePartition()
                .setPartitionIndex(at.partition())
                .setStartOffset(state == null ? -1 : state.startOffset())
                .setLeaderEpoch(state == null ? 0 : Math.max(0, state.lastEpoch()))
                .setLag(state == null || end == null ? -1 : Math.max(0, end - state.startOffset() - state.doneCount()));
    }

    /** Lacks the partitions whose leader does not respond. */
    private CompletableFuture<Map<PartitionName, Long>> highWatermarks(Set<PartitionName> partitions) {
        Map<Integer, Map<HighWatermarks.Key, PartitionName>> byLeader = new TreeMap<>();
        for (PartitionName at : partitions) {
            TopicImage topic = cluster.image().topics().get(at.topic());
            if (topic != null
                    && at.partition() < topic.partitions()
                    && topic.partition(at.partition()).leader() >= 0) {
                byLeader.computeIfAbsent(topic.partition(at.partition()).leader(), leader -> new LinkedHashMap<>())
                        .put(new HighWatermarks.Key(topic.id(), at.partition()), at);
            }
        }
        Map<PartitionName, Long> ends = new ConcurrentHashMap<>();
        return Tasks.all(byLeader.entrySet().stream()
                        .map(each -> calls.on(each.getKey(), HighWatermarks.class, "", LAG_TIMEOUT_MS)
                                .read(List.copyOf(each.getValue().keySet()))
                                .thenAccept(found -> found.forEach(
                                        (key, end) -> ends.put(each.getValue().get(key), end)))
                                .toCompletableFuture())
                        .toList())
                .handle((done, unreachable) -> ends);
    }

    private Errors check(Access access, String topic, int partition) {
        TopicImage image = cluster.image().topics().get(topic);
        return !access.check(AclOperation.READ, AclResource.TOPIC, topic)
                ? Errors.TOPIC_AUTHORIZATION_FAILED
                : image == null || partition < 0 || partition >= image.partitions()
                        ? Errors.UNKNOWN_TOPIC_OR_PARTITION
                        : Errors.NONE;
    }

    CompletionStage<ApiMessage> alter(Request request, Session session) {
        AlterShareGroupOffsetsRequestData body = (AlterShareGroupOffsetsRequestData) request.body();
        AlterShareGroupOffsetsResponseData response = new AlterShareGroupOffsetsResponseData();
        Map<PartitionName, ShareState> changes = new LinkedHashMap<>();
        body.topics().forEach(topic -> {
            AlterShareGroupOffsetsResponseTopic row = new AlterShareGroupOffsetsResponseTopic()
                    .setTopicName(topic.topicName())
                    .setTopicId(
                            session.access().allows(AclOperation.DESCRIBE, AclResource.TOPIC, topic.topicName())
                                    ? idOf(topic.topicName())
                                    : Uuid.ZERO_UUID);
            topic.partitions().forEach(partition -> {
                Errors error = check(session.access(), topic.topicName(), partition.partitionIndex());
                row.partitions()
                        .add(new AlterShareGroupOffsetsResponsePartition()
                                .setPartitionIndex(partition.partitionIndex())
                                .setErrorCode(error.code())
                                .setErrorMessage(messageOf(error)));
                if (error == Errors.NONE) {
                    changes.put(
                            new PartitionName(topic.topicName(), partition.partitionIndex()),
                            ShareState.at(partition.startOffset()));
                }
            });
            response.responses().add(row);
        });
        return states.change(
                        body.groupId(),
                        (shard, token, nowMs) -> shard.shareOffsets().alter(token, body.groupId(), changes, nowMs))
                .thenApply(result -> result.error() == Errors.NONE
                        ? response
                        : new AlterShareGroupOffsetsResponseData()
                                .setErrorCode(result.error().code())
                                .setErrorMessage(result.message()));
    }

    CompletionStage<ApiMessage> delete(Request request, Session session) {
        DeleteShareGroupOffsetsRequestData body = (DeleteShareGroupOffsetsRequestData) request.body();
        Map<String, Errors> checked = new LinkedHashMap<>();
        body.topics().forEach(topic -> checked.put(topic.topicName(), check(session.access(), topic.topicName(), 0)));
        Set<String> allowed = checked.keySet().stream()
                .filter(topic -> checked.get(topic) == Errors.NONE)
                .collect(Collectors.toSet());
        return states.change(
                        body.groupId(),
                        (shard, token, nowMs) -> shard.shareOffsets().delete(token, body.groupId(), allowed, nowMs))
                .thenApply(result -> {
                    DeleteShareGroupOffsetsResponseData response = new DeleteShareGroupOffsetsResponseData()
                            .setErrorCode(result.error().code())
                            .setErrorMessage(result.message());
                    Set<String> deleted = result.offsets().keySet().stream()
                            .map(PartitionName::topic)
                            .collect(Collectors.toSet());
                    if (result.error() == Errors.NONE) {
                        checked.forEach((topic, error) -> {
                            boolean unused = error == Errors.NONE && !deleted.contains(topic);
                            response.responses()
                                    .add(new DeleteShareGroupOffsetsResponseTopic()
                                            .setTopicName(topic)
                                            .setTopicId(deleted.contains(topic) ? idOf(topic) : Uuid.ZERO_UUID)
                                            .setErrorCode((unused ? Errors.UNKNOWN_TOPIC_OR_PARTITION : error).code())
                                            .setErrorMessage(
                                                    unused
                                                            ? "The group has no offsets for this topic."
                                                            : messageOf(error)));
                        });
                    }
                    return response;
                });
    }
}
