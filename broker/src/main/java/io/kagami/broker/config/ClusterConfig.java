package io.kagami.broker.config;

import io.kagami.raft.RaftConfig;
import java.util.List;
import java.util.Map;

/**
 * The roles of this node, how it finds the cluster, and how it replicates. Voters and bootstrap servers apply to a node without metadata;
 * afterwards the metadata log defines the membership.
 *
 * @param voters "host:port" by node ID; non-empty only if this node may found a cluster that has other nodes
 * @param bootstrapServers non-empty only if this node must join a cluster; never contains this node's own address
 * @param controllerListener null if none is bound
 * @param controllerAddress the advertised "host:port" of the controller listener, or ""; port 0 stands for the port that is bound
 * @param interBrokerListener "" on a node that is only a controller
 * @param rack null if unset
 * @param leaderRebalanceIntervalMs 0 if preferred leaders are not elected automatically
 */
public record ClusterConfig(
        boolean broker,
        boolean controller,
        Map<Integer, String> voters,
        List<String> bootstrapServers,
        BrokerConfig.Listener controllerListener,
        String controllerAddress,
        String interBrokerListener,
        String rack,
        int heartbeatIntervalMs,
        int sessionTimeoutMs,
        long replicaLagMaxMs,
        int fetchWaitMaxMs,
        int fetchPartitionBytesMax,
        int fetchResponseBytesMax,
        int fetchers,
        boolean controlledShutdown,
        long leaderRebalanceIntervalMs,
        int offsetsReplicationFactor,
        int transactionsReplicationFactor,
        int mirrorStateReplicationFactor,
        int minIsr,
        boolean uncleanElection,
        RaftConfig.Timeouts quorumTimeouts) {

    /** The defaults: a cluster of one node without a controller listener. */
    public static ClusterConfig singleNode(List<BrokerConfig.Listener> listeners) {
        return ClusterConfigReader.defaults(listeners);
    }

    /** Whether the server file describes a complete cluster of one node. Other nodes may have joined it since. */
    public boolean standalone() {
        return broker && voters.isEmpty() && bootstrapServers.isEmpty();
    }
}
