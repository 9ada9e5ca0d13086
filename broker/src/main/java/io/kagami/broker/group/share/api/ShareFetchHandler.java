package io.kagami.broker.group.share.api;

import io.kagami.broker.group.share.core.Acknowledgement;
import io.kagami.broker.group.share.core.Acknowledgement.Batch;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.network.Session;
import io.kagami.broker.partition.Partition;
import io.kagami.protocol.Request;
import io.kagami.protocol.platform.Tasks;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.ShareAcknowledgeTopicResponse;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.message.ShareFetchResponseData.ShareFetchableTopicResponse;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ShareRequestMetadata;

/** ShareFetch and ShareAcknowledge 1-2 (KIP-932). A fetch locks records only after its acknowledgements are confirmed. */
final class ShareFetchHandler {
    private static final int MEMBER_ID_CHARS_MAX = 36;
    private static final int OVER_LIMIT_WAIT_MS_MAX = 5_000;

    private final WaitingShareFetch.Context context;
    private final ShareSessions sessions;

    ShareFetchHandler(WaitingShareFetch.Context context) {
        this.context = context;
        this.sessions = new ShareSessions(context.leader());
    }

    static boolean isValid(String memberId) {
        return memberId != null && !memberId.isEmpty() && memberId.length() <= MEMBER_ID_CHARS_MAX;
    }

    CompletionStage<ApiMessage> fetch(Request request, Session connection) {
        ShareFetchRequestData body = (ShareFetchRequestData) request.body();
        Map<PartitionId, List<Batch>> batches = new LinkedHashMap<>();
        body.topics().forEach(topic -> topic.partitions()
                .forEach(partition -> batches.put(
                        new PartitionId(topic.topicId(), partition.partitionIndex()),
                        partition.acknowledgementBatches().stream()
                                .map(batch ->
                                        new Batch(batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes()))
                                .toList())));
        boolean acknowledges = batches.values().stream().anyMatch(each -> !each.isEmpty());
        boolean initial = body.shareSessionEpoch() == ShareRequestMetadata.INITIAL_EPOCH;
        boolean fetches =
                body.maxBytes() != 0 || body.minBytes() != 0 || body.maxRecords() != 0 || body.maxWaitMs() != 0;
        if (body.groupId() == null
                || !isValid(body.memberId())
                || (body.isRenewAck() && fetches)
                || (initial && acknowledges)) {
            return CompletableFuture.completedFuture(failed(Errors.INVALID_REQUEST));
        }
        ShareSession.Key key = new ShareSession.Key(body.groupId(), body.memberId());
        ShareSession session = initial ? sessions.open(key, connection) : sessions.find(key);
        if (initial && session == null) {
            return overLimit(body);
        }
        Errors error = initial ? Errors.NONE : advance(session, body.shareSessionEpoch());
        if (error != Errors.NONE) {
            return CompletableFuture.completedFuture(failed(error));
        }
        boolean last = body.shareSessionEpoch() == ShareRequestMetadata.FINAL_EPOCH;
        if (!last && !session.update(batches.keySet(), forgotten(body))) {
            sessions.close(session);
            return overLimit(body);
        }
        WaitingShareFetch fetch =
                last || body.isRenewAck() ? null : new WaitingShareFetch(context, body, session, connection);
        return acknowledge(session, connection, acknowledges ? batches : Map.of(), body.isRenewAck(), last)
                .thenCompose(acknowledged -> (fetch == null
                                ? CompletableFuture.completedFuture(new LinkedHashMap<PartitionId, PartitionData>())
                                : fetch.start())
                        .thenApply(found -> response(session, connection, found, acknowledged)));
    }

    private static List<PartitionId> forgotten(ShareFetchRequestData body) {
        return body.forgottenTopicsData().stream()
                .flatMap(topic ->
                        topic.partitions().stream().map(partition -> new PartitionId(topic.topicId(), partition)))
                .toList();
    }

    private static Errors advance(ShareSession session, int epoch) {
        return session == null
                ? Errors.SHARE_SESSION_NOT_FOUND
                : epoch == ShareRequestMetadata.FINAL_EPOCH || session.advance(epoch)
                        ? Errors.NONE
                        : Errors.INVALID_SHARE_SESSION_EPOCH;
    }

    private static ApiMessage failed(Errors error) {
        return new ShareFetchResponseData().setErrorCode(error.code());
    }

    /** Clients try again at once, so the error waits as a fetch would. */
    private CompletionStage<ApiMessage> overLimit(ShareFetchRequestData body) {
        return Tasks.completeOnTimeout(
                new CompletableFuture<>(),
                failed(Errors.SHARE_SESSION_LIMIT_REACHED),
                Math.max(0, Math.min(body.maxWaitMs(), OVER_LIMIT_WAIT_MS_MAX)));
    }

    private ApiMessage response(
            ShareSession session,
            Session connection,
            Map<PartitionId, PartitionData> found,
            Map<PartitionId, Errors> acknowledged) {
        acknowledged.forEach((key, error) -> found.computeIfAbsent(key, WaitingShareFetch::empty)
                .setAcknowledgeErrorCode(error.code())
                .setAcknowledgeErrorMessage(messageOf(error)));
        ShareFetchResponseData response = new ShareFetchResponseData()
                .setAcquisitionLockTimeoutMs(session.group().rules().lockMs());
        found.forEach((key, data) -> {
            if (data.errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code()) {
                ShareLookup.Leader leader = new ShareLookup(context.leader().partitions(), connection).leaderOf(key);
                data.currentLeader().setLeaderId(leader.id()).setLeaderEpoch(leader.epoch());
                if (leader.endpoint() != null && response.nodeEndpoints().find(leader.id()) == null) {
                    response.nodeEndpoints()
                            .add(new ShareFetchResponseData.NodeEndpoint()
                                    .setNodeId(leader.id())
                                    .setHost(leader.endpoint().host())
                                    .setPort(leader.endpoint().port()));
                }
            }
            if (response.responses().find(key.topicId()) == null) {
                response.responses().add(new ShareFetchableTopicResponse().setTopicId(key.topicId()));
            }
            response.responses().find(key.topicId()).partitions().add(data);
        });
        return response;
    }

    private static String messageOf(Errors error) {
        return switch (error) {
            case NONE -> null;
            case INVALID_REQUEST ->
                "The acknowledgements are malformed, out of order, or beyond the delivered records.";
            case INVALID_RECORD_STATE -> "The member does not hold the lock of every record, or may not renew it.";
            default -> error.message();
        };
    }

    CompletionStage<ApiMessage> acknowledge(Request request, Session connection) {
        ShareAcknowledgeRequestData body = (ShareAcknowledgeRequestData) request.body();
        ShareSession session = sessions.find(new ShareSession.Key(body.groupId(), body.memberId()));
        Errors error = body.groupId() == null || !isValid(body.memberId())
                ? Errors.INVALID_REQUEST
                : body.shareSessionEpoch() == ShareRequestMetadata.INITIAL_EPOCH
                        ? Errors.INVALID_SHARE_SESSION_EPOCH
                        : advance(session, body.shareSessionEpoch());
        if (error != Errors.NONE) {
            return CompletableFuture.completedFuture(new ShareAcknowledgeResponseData().setErrorCode(error.code()));
        }
        Map<PartitionId, List<Batch>> batches = new LinkedHashMap<>();
        body.topics().forEach(topic -> topic.partitions()
                .forEach(partition -> batches.put(
                        new PartitionId(topic.topicId(), partition.partitionIndex()),
                        partition.acknowledgementBatches().stream()
                                .map(batch ->
                                        new Batch(batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes()))
                                .toList())));
        return acknowledge(
                        session,
                        connection,
                        batches,
                        body.isRenewAck(),
                        body.shareSessionEpoch() == ShareRequestMetadata.FINAL_EPOCH)
                .thenApply(acknowledged -> response(session, acknowledged));
    }

    private static ApiMessage response(ShareSession session, Map<PartitionId, Errors> acknowledged) {
        ShareAcknowledgeResponseData response = new ShareAcknowledgeResponseData()
                .setAcquisitionLockTimeoutMs(session.group().rules().lockMs());
        acknowledged.forEach((key, error) -> {
            ShareAcknowledgeResponseData.PartitionData data = new ShareAcknowledgeResponseData.PartitionData()
                    .setPartitionIndex(key.partition())
                    .setErrorCode(error.code())
                    .setErrorMessage(messageOf(error));
            if (error == Errors.NOT_LEADER_OR_FOLLOWER) {
                data.currentLeader().setLeaderId(-1).setLeaderEpoch(-1);
            }
            if (response.responses().find(key.topicId()) == null) {
                response.responses().add(new ShareAcknowledgeTopicResponse().setTopicId(key.topicId()));
            }
            response.responses().find(key.topicId()).partitions().add(data);
        });
        return response;
    }

    /** @param last whether the session ends with this request */
    private CompletableFuture<Map<PartitionId, Errors>> acknowledge(
            ShareSession session,
            Session connection,
            Map<PartitionId, List<Batch>> batches,
            boolean mayRenew,
            boolean last) {
        ShareLookup lookup = new ShareLookup(context.leader().partitions(), connection);
        Map<PartitionId, Errors> results = new LinkedHashMap<>();
        Map<Partition, List<Acknowledgement>> valid = new LinkedHashMap<>();
        batches.forEach((key, each) -> {
            ShareLookup.Found found = lookup.find(key);
            Optional<List<Acknowledgement>> runs = Acknowledgement.parse(each, mayRenew);
            results.put(
                    key,
                    runs.isEmpty() && found.error() != Errors.UNKNOWN_TOPIC_ID
                            ? Errors.INVALID_REQUEST
                            : found.error());
            if (results.get(key) == Errors.NONE && !each.isEmpty()) {
                valid.put(found.partition(), runs.orElseThrow());
            }
        });
        Map<Partition, CompletableFuture<Errors>> pending =
                session.group().acknowledge(session.key().memberId(), valid);
        if (last) {
            sessions.close(session);
        }
        return Tasks.all(List.copyOf(pending.values())).thenApply(done -> {
            pending.forEach((partition, error) ->
                    results.put(new PartitionId(partition.topicId(), partition.partition()), error.join()));
            return results;
        });
    }
}
