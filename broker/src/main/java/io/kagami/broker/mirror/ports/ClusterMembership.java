package io.kagami.broker.mirror.ports;

import io.kagami.broker.metadata.Cluster;
import io.kagami.mirror.credentials.MirrorCredentials;
import java.util.OptionalInt;

/**
 * Whether this node has peers, which must share its key for mirror credentials. The voters count too, because the founders of a cluster
 * register one after another.
 */
public record ClusterMembership(Cluster cluster) implements MirrorCredentials.Membership {
    @Override
    public OptionalInt clusterNodeId() {
        boolean alone = cluster.image().brokers().singleNode()
                && cluster.quorum().voters().size() <= 1;
        return alone ? OptionalInt.empty() : OptionalInt.of(cluster.nodeId());
    }
}
