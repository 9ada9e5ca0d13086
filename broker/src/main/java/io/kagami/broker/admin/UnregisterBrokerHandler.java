package io.kagami.broker.admin;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.MetadataErrors;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerUnregistered;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Handler;
import io.kagami.protocol.Request;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** UnregisterBroker 0. Unlike Kafka's, the metadata rules refuse a broker that is running or still has replicas. */
final class UnregisterBrokerHandler implements Handler {
    private final Cluster cluster;

    UnregisterBrokerHandler(Cluster cluster) {
        this.cluster = cluster;
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        int id = ((UnregisterBrokerRequestData) request.body()).brokerId();
        if (id == cluster.nodeId() && cluster.image().brokers().singleNode()) {
            return CompletableFuture.completedFuture(refused(Refusal.of(
                    Errors.INVALID_REQUEST,
                    "Broker ID " + id + " is the only broker of this cluster and runs, so it stays registered")));
        }
        return cluster.propose(new BrokerUnregistered(id))
                .handle((image, failure) -> failure == null
                        ? new UnregisterBrokerResponseData()
                        : refused(MetadataErrors.refusalIn(failure)));
    }

    private static ApiMessage refused(Refusal refusal) {
        return new UnregisterBrokerResponseData()
                .setErrorCode(refusal.errorCode())
                .setErrorMessage(refusal.message());
    }
}
