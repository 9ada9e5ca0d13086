package io.kagami.broker.network.peer;

import io.kagami.protocol.client.Connection;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.ApiMessage;

/** For a single node, which must never contact another. */
public final class NoPeers implements Peers {
    @Override
    public CompletionStage<Connection> connect(int broker) {
        throw new AssertionError("a single node connects to broker " + broker);
    }

    @Override
    public CompletionStage<ApiMessage> request(int broker, ApiMessage request) {
        throw new AssertionError("a single node sends a request to broker " + broker);
    }
}
