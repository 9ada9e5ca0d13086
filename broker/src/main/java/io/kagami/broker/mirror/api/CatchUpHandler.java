package io.kagami.broker.mirror.api;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.CurrentImage;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.KeptLogs;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Handler;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DeleteClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeKeptRangesRequest;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.MirrorRequest;
import io.kagami.protocol.MirrorMessages.ReadKeptRangeRequest;
import io.kagami.protocol.MirrorMessages.WriteProduceJournalRequest;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.Request;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.ApiMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays a mirror request until this node runs the mirrors that it names, which another node may just have created. A barrier costs a metadata
 * record, so it is used only if the local image would refuse the request or may be too old for a deletion or a listing.
 */
final class CatchUpHandler implements Handler {
    private static final Logger LOG = LoggerFactory.getLogger(CatchUpHandler.class);

    private final Cluster cluster;
    private final CurrentImage currentImage;
    private final Handler handler;

    CatchUpHandler(Cluster cluster, CurrentImage currentImage, Handler handler) {
        this.cluster = cluster;
        this.currentImage = currentImage;
        this.handler = handler;
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        ClusterImage image = cluster.image();
        Body body = ((PrivateMessage) request.body()).body();
        boolean mayBeStale = body instanceof DeleteClusterMirrorRequest
                || body instanceof ListClusterMirrorsRequest
                || body instanceof DescribeKeptRangesRequest
                || lacksRange(body, image)
                || !image.mirrors().keySet().containsAll(named(body));
        CompletionStage<?> caughtUp = mayBeStale && cluster.quorum().problem().isEmpty()
                ? currentImage.get()
                : cluster.published(image.index());
        return caughtUp.handle((done, failure) -> {
                    if (failure != null) {
                        LOG.warn("A mirror request uses metadata that may be stale: {}", failure.toString());
                    }
                    return handler.handle(request, session);
                })
                .thenCompose(response -> response);
    }

    private static boolean lacksRange(Body body, ClusterImage image) {
        return switch (body) {
            case ReadKeptRangeRequest read ->
                KeptLogs.find(image, read.range())
                        .filter(range -> read.offset() < range.toOffset())
                        .isEmpty();
            case WriteProduceJournalRequest write ->
                KeptLogs.find(image, write.range())
                        .filter(range -> !range.isEmpty())
                        .isEmpty();
            default -> false;
        };
    }

    private static List<String> named(Body body) {
        if (body instanceof MirrorRequest request && !(body instanceof CreateClusterMirrorRequest)) {
            return List.of(request.mirror());
        }
        return body instanceof DescribeClusterMirrorsRequest description ? description.mirrors() : List.of();
    }
}
