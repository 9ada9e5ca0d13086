package io.kagami.broker.network.peer;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.ClusterConfig;
import io.kagami.broker.config.SecurityConfig;
import io.kagami.protocol.security.ServerTls;
import java.util.Optional;
import java.util.function.Function;

/** Derives the settings of the network between nodes. */
public final class PeerConfig {
    private PeerConfig() {}

    /** For a process without listeners, which reads the store files itself. */
    public static PeerSettings of(BrokerConfig config) {
        return of(config, listener -> Optional.empty());
    }

    /** @param openListeners the TLS state of a listener by its name */
    public static PeerSettings of(BrokerConfig config, Function<String, Optional<ServerTls>> openListeners) {
        ClusterConfig cluster = config.cluster();
        SecurityConfig security = config.security();
        // A batch is returned whole, and may be as large as the Produce request or the source's response that brought
        // it.
        int batchBytesMax =
                Math.max(config.requestBytesMax(), config.mirroring().frameBytesMax());
        return new PeerSettings(
                config.nodeId(),
                cluster.standalone(),
                cluster.controllerListener(),
                cluster.controllerAddress(),
                security.controllerLogin(openListeners),
                cluster.interBrokerListener(),
                security.interBrokerLogin(cluster.interBrokerListener(), openListeners),
                security.authorizer(),
                cluster.fetchWaitMaxMs(),
                Math.max(batchBytesMax, cluster.fetchResponseBytesMax()));
    }
}
