package io.kagami.broker.network.api;

import io.kagami.broker.network.Session;
import io.kagami.protocol.ApiVersionsAnswer;
import io.kagami.protocol.Request;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/** ApiVersions 0 to 5: the rows of the API table. An unknown version is answered in version 0 with error 35. */
public final class ApiVersionsHandler implements Handler {

    private final Supplier<String> clusterId;
    private final int nodeId;

    public ApiVersionsHandler(Supplier<String> clusterId, int nodeId) {
        this.clusterId = clusterId;
        this.nodeId = nodeId;
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        ApiVersionsRequestData body = (ApiVersionsRequestData) request.body();
        return CompletableFuture.completedFuture(
                ApiVersionsAnswer.build(request.version(), body, clusterId.get(), nodeId));
    }
}
