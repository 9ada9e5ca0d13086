package io.kagami.broker.network.peer;

import io.kagami.protocol.client.Connection;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.ApiMessage;

/** The other brokers, reached on the inter-broker listener at their registered addresses. Thread-safe; nothing blocks or retries. */
public interface Peers {
    /** Opens an authenticated connection, which the caller owns. */
    CompletionStage<Connection> connect(int broker);

    /** As {@link #connect}, on threads that serve only replica fetchers, so that callbacks may block on the disk. */
    default CompletionStage<Connection> connectFetcher(int broker) {
        return connect(broker);
    }

    /**
     * Sends a request whose response has no records. Each API has its own connection, because responses are ordered. Fails if the broker is
     * unknown, unreachable or silent for the request timeout; the request may then have been handled. It must not be changed afterwards.
     */
    CompletionStage<ApiMessage> request(int broker, ApiMessage request);
}
