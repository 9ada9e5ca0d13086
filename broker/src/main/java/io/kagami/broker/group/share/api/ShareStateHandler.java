package io.kagami.broker.group.share.api;

import io.kagami.broker.group.core.share.ShareOffsets.Result;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Repeats;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.ShareState;
import io.kagami.mirror.core.offsets.ShareState.Delivery;
import io.kagami.mirror.core.offsets.ShareState.Range;
import io.kagami.protocol.Request;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData.ReadStateResult;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateResponseData;
import org.apache.kafka.common.message.WriteShareGroupStateResponseData.WriteStateResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * ReadShareGroupState 0 and WriteShareGroupState 0-1, with which a mirror copies acknowledgements. The brokers of this cluster do not use them, so
 * their epochs are ignored: a read changes nothing, and a write needs an empty group.
 */
final class ShareStateHandler {
    private final Cluster cluster;
    private final ShareStates states;

    ShareStateHandler(Cluster cluster, ShareStates states) {
        this.cluster = cluster;
        this.states = states;
    }

    /** Null for an unknown topic. */
    private PartitionName at(Uuid topicId, int partition) {
        return cluster.image()
                .topic(topicId)
                .map(topic -> new PartitionName(topic.name(), partition))
                .orElse(null);
    }

    private static Result check(Result result, PartitionName at) {
        return result.error() == Errors.NONE && (at == null || !result.offsets().containsKey(at))
                ? Result.failed(Errors.INVALID_REQUEST, "The group has no start offset for this partition.")
                : result;
    }

    CompletionStage<ApiMessage> read(Request request, Session session) {
        ReadShareGroupStateRequestData body = (ReadShareGroupStateRequestData) request.body();
        Repeats repeats = new Repeats();
        return states.read(body.groupId())
                .thenApply(stored -> new ReadShareGroupStateResponseData()
                        .setResults(body.topics().stream()
                                .map(topic -> new ReadStateResult()
                                        .setTopicId(topic.topicId())
                                        .setPartitions(repeats
                                                .limit(
                                                        topic.topicId(),
                                                        topic.partitions(),
                                                        partition -> partition.partition())
                                                .stream()
                                                .map(partition -> read(
                                                                stored, at(topic.topicId(), partition.partition()))
                                                        .setPartition(partition.partition()))
                                                .toList()))
                                .toList()));
    }

    private static ReadShareGroupStateResponseData.PartitionResult read(Result stored, PartitionName at) {
        Result result = check(stored, at);
        ReadShareGroupStateResponseData.PartitionResult row = new ReadShareGroupStateResponseData.PartitionResult()
                .setErrorCode(result.error().code())
                .setErrorMessage(result.message());
        if (result.error() != Errors.NONE) {
            return row;
        }
        ShareState state = ShareStates.of(stored.offsets(), at);
        return row.setStartOffset(state.startOffset())
                .setStateBatches(state.ranges().stream()
                        .filter(range -> range.isDone() || range.count() > 0)
                        .map(range -> new ReadShareGroupStateResponseData.StateBatch()
                                .setFirstOffset(range.first())
                                .setLastOffset(range.last())
                                .setDeliveryState(range.state().code())
                                .setDeliveryCount((short) range.count()))
                        .toList());
    }

    CompletionStage<ApiMessage> write(Request request, Session session) {
        WriteShareGroupStateRequestData body = (WriteShareGroupStateRequestData) request.body();
        return states.change(
                        body.groupId(),
                        (shard, token, nowMs) -> shard.shareOffsets()
                                .alter(
                                        token,
                                        body.groupId(),
                                        changes(body, shard.shareOffsets().all(body.groupId())),
                                        nowMs))
                .thenApply(written -> new WriteShareGroupStateResponseData()
                        .setResults(body.topics().stream()
                                .map(topic -> new WriteStateResult()
                                        .setTopicId(topic.topicId())
                                        .setPartitions(topic.partitions().stream()
                                                .map(partition -> {
                                                    Result result =
                                                            check(written, at(topic.topicId(), partition.partition()));
                                                    return new WriteShareGroupStateResponseData.PartitionResult()
                                                            .setPartition(partition.partition())
                                                            .setErrorCode(result.error()
                                                                    .code())
                                                            .setErrorMessage(result.message());
                                                })
                                                .toList()))
                                .toList()));
    }

    private Map<PartitionName, ShareState> changes(
            WriteShareGroupStateRequestData body, Map<PartitionName, GroupPosition> stored) {
        Map<PartitionName, ShareState> changes = new LinkedHashMap<>();
        body.topics()
                .forEach(topic -> topic.partitions().forEach(partition -> {
                    PartitionName at = at(topic.topicId(), partition.partition());
                    if (stored.containsKey(at)) {
                        changes.put(
                                at,
                                ShareStates.of(stored, at)
                                        .with(
                                                partition.startOffset(),
                                                partition.stateBatches().stream()
                                                        .limit(ShareState.SPAN_MAX)
                                                        .map(batch -> new Range(
                                                                batch.firstOffset(),
                                                                batch.lastOffset(),
                                                                Delivery.of(batch.deliveryState()),
                                                                batch.deliveryCount()))
                                                        .toList()));
                    }
                }));
        return changes;
    }
}
