package io.kagami.broker.mirror;

import io.kagami.broker.api.Handler;
import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.core.cluster.PartitionImage;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.broker.net.Session;
import io.kagami.broker.peer.Peers;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.PrivateMessages;
import io.kagami.protocol.Request;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * DescribeClusterMirrors 0 in a cluster that has grown since its mirrors were deleted. A failback asks any node for their last positions, but only
 * one node has {@code __mirror_state}. The others forward the request to it, because a response without positions would say that there are none.
 */
final class PositionsHandler implements Handler {
    private final Cluster cluster;
    private final BooleanSupplier readableHere;
    private final Peers peers;
    private final Handler local;

    PositionsHandler(Cluster cluster, BooleanSupplier readableHere, Peers peers, Handler local) {
        this.cluster = cluster;
        this.readableHere = readableHere;
        this.peers = peers;
        this.local = local;
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        DescribeClusterMirrorsRequest body = (DescribeClusterMirrorsRequest) ((PrivateMessage) request.body()).body();
        TopicImage topic = cluster.image().topics().get(InternalTopic.STATE);
        boolean wantsPositions =
                body.sourceClusterId() != null && !body.topicIds().isEmpty();
        if (!wantsPositions || topic == null || cluster.image().brokers().singleNode() || readableHere.getAsBoolean()) {
            return local.handle(request, session);
        }
        List<Integer> leaders = topic.partitionImages().stream()
                .map(PartitionImage::leader)
                .distinct()
                .toList();
        int leader = leaders.get(0);
        if (leaders.size() > 1 || leader == PartitionImage.NO_LEADER || leader == cluster.nodeId()) {
            return CompletableFuture.completedFuture(
                    unavailable("one running node must lead and have loaded all partitions of " + topic.name()));
        }
        return peers.request(leader, request.body())
                .exceptionally(failure -> unavailable("node " + leader + " has them: " + Causes.rootMessage(failure)));
    }

    private static ApiMessage unavailable(String why) {
        return PrivateMessages.response(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse(
                        Errors.COORDINATOR_NOT_AVAILABLE.code(),
                        "The last mirrored positions are not available; " + why,
                        List.of()));
    }
}
