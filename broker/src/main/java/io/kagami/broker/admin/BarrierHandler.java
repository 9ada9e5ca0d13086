package io.kagami.broker.admin;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.MetadataErrors;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.network.ErrorResponses;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Handler;
import io.kagami.protocol.Request;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Runs a handler on an up-to-date image. Kafka's controller handles these requests, so they see every earlier change, whichever broker took
 * it. Without a quorum the request is refused before anything is proposed, so it cannot take effect later.
 */
final class BarrierHandler implements Handler {
    private final Cluster cluster;
    private final Handler handler;

    BarrierHandler(Cluster cluster, Handler handler) {
        this.cluster = cluster;
        this.handler = handler;
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        // A single node's image has every acknowledged change, so it saves the barrier's record.
        if (cluster.image().brokers().singleNode() || changesOnlyLoggers(request)) {
            return handler.handle(request, session);
        }
        return cluster.barrier()
                .handle((image, failure) -> failure == null
                        ? handler.handle(request, session)
                        : CompletableFuture.completedFuture(refuse(request, failure)))
                .thenCompose(response -> response);
    }

    /** Log levels are local, and an operator may need them most when the quorum is lost. */
    private static boolean changesOnlyLoggers(Request request) {
        return request.body() instanceof IncrementalAlterConfigsRequestData body
                && body.resources().stream()
                        .allMatch(resource -> resource.resourceType() == ConfigResource.Type.BROKER_LOGGER.id());
    }

    /** Clients retry a retriable error until they time out and then hide its message, so a lost quorum gets one that is not. */
    private ApiMessage refuse(Request request, Throwable failure) {
        String problem = cluster.quorum().problem();
        Refusal refusal = problem.isEmpty()
                ? MetadataErrors.refusalIn(failure)
                : Refusal.of(Errors.BROKER_NOT_AVAILABLE, problem);
        return ErrorResponses.of(request, Errors.forCode(refusal.errorCode()), refusal.message());
    }
}
