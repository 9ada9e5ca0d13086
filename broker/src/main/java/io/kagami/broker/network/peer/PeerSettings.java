package io.kagami.broker.network.peer;

import io.kagami.broker.config.BrokerConfig.Listener;
import io.kagami.broker.core.security.Authorizer;
import io.kagami.protocol.security.ClientSecurity;
import java.util.Optional;

/**
 * What the network between nodes takes from the server file.
 *
 * @param standalone whether the node can run without a controller listener
 * @param controllerListener null if none is to be bound
 * @param controllerAddress the advertised "host:port", or ""; port 0 stands for the port that is bound
 * @param controllerLogin how this node connects to the controller listeners of others
 * @param interBrokerLogin how this node connects to the inter-broker listeners of others
 * @param batchBytesMax the largest record data that a leader may return in one response
 */
public record PeerSettings(
        int nodeId,
        boolean standalone,
        Listener controllerListener,
        String controllerAddress,
        ClientSecurity controllerLogin,
        String interBrokerListener,
        ClientSecurity interBrokerLogin,
        Optional<Authorizer> authorizer,
        int fetchWaitMaxMs,
        int batchBytesMax) {
    /** Whether this is a broker without a controller listener, which fetches its messages from the other nodes. */
    boolean polls() {
        return !standalone && controllerListener == null;
    }
}
