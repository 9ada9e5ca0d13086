package io.kagami.broker.monitoring.status;

import io.kagami.broker.config.BrokerConfig.HostPort;
import io.kagami.broker.metadata.QuorumHealth;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.monitoring.metrics.PartitionCounts;
import io.kagami.raft.Quorum;
import java.util.ArrayList;
import java.util.List;

/**
 * The cluster as one node sees it.
 *
 * @param clusterId null while the node is not ready
 * @param notReady why the node serves no clients; null if it does
 * @param troubles the lines of {@code /health/ready}
 * @param hasQuorum if false, the metadata of this node may be out of date
 */
public record ClusterStatus(
        int nodeId, String clusterId, String notReady, List<String> troubles, boolean hasQuorum, List<Node> nodes) {
    /** A registered node, with the number of partitions that it leads and hosts. */
    public record Node(
            int id,
            boolean broker,
            boolean fenced,
            String quorumRole,
            List<String> listeners,
            String rack,
            int leaders,
            int replicas) {}

    public static ClusterStatus notReady(int nodeId, String reason) {
        return new ClusterStatus(nodeId, null, reason, List.of(), false, List.of());
    }

    public static ClusterStatus of(int nodeId, ClusterImage image, Quorum quorum, List<String> troubles) {
        List<Node> nodes = image.brokers().nodes().stream()
                .map(node -> node(node, image, quorum))
                .toList();
        return new ClusterStatus(
                nodeId, image.clusterId(), null, troubles, quorum.problem().isEmpty(), nodes);
    }

    private static Node node(BrokerImage node, ClusterImage image, Quorum quorum) {
        int id = node.id();
        PartitionCounts counts = PartitionCounts.of(image, id);
        Registration registration = node.registration();
        List<String> listeners = new ArrayList<>();
        registration
                .endpoints()
                .forEach((name, at) -> listeners.add(name + "://" + new HostPort(at.host(), at.port())));
        listeners.sort(null);
        boolean voter = quorum.voters().stream().anyMatch(peer -> peer.node().id() == id);
        String role = quorum.leaderId() == id ? "leader" : voter ? "voter" : "observer";
        if (QuorumHealth.of(quorum, image.brokers()).replacing().contains(id)) {
            role = "observer, not yet a voter";
        }
        return new Node(
                id,
                registration.broker(),
                node.fenced(),
                role,
                listeners,
                registration.rack(),
                counts.leaders(),
                counts.replicas());
    }

    /** Such a node runs no mirrors and cannot describe them. */
    boolean controllerOnly() {
        return nodes.stream().anyMatch(node -> node.id() == nodeId && !node.broker());
    }
}
