package io.kagami.broker.api.guard;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.api.Handler;
import io.kagami.broker.net.ErrorResponses;
import io.kagami.broker.net.Session;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.Request;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Refuses Kagami's requests between brokers on every listener but the inter-broker listener, with or without an authorizer. ClusterAction alone
 * does not protect them, because an ACL sync copies that right from the source.
 */
public final class InterBrokerApis implements Handler {
    private static final Set<PrivateApi> APIS = Set.of(
            PrivateApi.READ_MIRROR_STATES,
            PrivateApi.WRITE_MIRROR_STATES,
            PrivateApi.READ_MIRROR_OFFSETS,
            PrivateApi.BUMP_LEADER_EPOCHS,
            PrivateApi.NODE_CALLS);

    private final Handler next;
    private final String interBrokerListener;

    public InterBrokerApis(Handler next, String interBrokerListener) {
        this.next = next;
        this.interBrokerListener = interBrokerListener;
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        if (request.body() instanceof PrivateMessage message
                && APIS.contains(message.api())
                && !session.listener().equals(interBrokerListener)) {
            return completedFuture(ErrorResponses.of(
                    request,
                    Errors.CLUSTER_AUTHORIZATION_FAILED,
                    request.api().name() + " is not served on listener " + session.listener()
                            + ". Send it to the inter-broker listener."));
        }
        return next.handle(request, session);
    }
}
