package io.kagami.broker.config;

import io.kagami.broker.BrokerConfig;
import io.kagami.broker.peer.PeerSettings;

/** Derives the settings of the network between nodes. */
public final class PeerConfig {
    private PeerConfig() {}

    public static PeerSettings of(BrokerConfig config) {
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
                security.controllerLogin(),
                cluster.interBrokerListener(),
                security.interBrokerLogin(cluster.interBrokerListener()),
                security.authorizer(),
                cluster.fetchWaitMaxMs(),
                Math.max(batchBytesMax, cluster.fetchResponseBytesMax()));
    }
}
