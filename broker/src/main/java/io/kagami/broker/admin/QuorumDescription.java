package io.kagami.broker.admin;

import io.kagami.broker.metadata.core.Uuids;
import io.kagami.broker.network.api.HostPort;
import io.kagami.raft.Quorum;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Listener;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ListenerCollection;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Node;
import org.apache.kafka.common.message.DescribeQuorumResponseData.NodeCollection;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;

/** A view of the quorum in the terms of Kafka's responses, where an entry's index is its offset. */
final class QuorumDescription {
    static final byte CONTROLLER_ENDPOINTS = 2;

    private static final long UNKNOWN = -1;

    private QuorumDescription() {}

    static PartitionData partition(Quorum quorum, long nowMs) {
        return new PartitionData()
                .setLeaderId(quorum.leaderId())
                .setLeaderEpoch(Math.toIntExact(quorum.term()))
                .setHighWatermark(quorum.commitIndex() + 1)
                .setCurrentVoters(states(quorum, quorum.voters(), nowMs))
                .setObservers(states(quorum, quorum.observers(), nowMs));
    }

    private static List<ReplicaState> states(Quorum quorum, List<Quorum.Peer> peers, long nowMs) {
        return peers.stream().map(peer -> state(quorum, peer, nowMs)).toList();
    }

    /** The quorum does not remember when a lagging node was last caught up. */
    private static ReplicaState state(Quorum quorum, Quorum.Peer peer, long nowMs) {
        long heardMs = peer.silentMs() < 0 ? UNKNOWN : nowMs - peer.silentMs();
        return new ReplicaState()
                .setReplicaId(peer.node().id())
                .setReplicaDirectoryId(peer.node().address().isEmpty() ? Uuid.ZERO_UUID : directoryId(peer))
                .setLogEndOffset(peer.matchIndex() < 0 ? UNKNOWN : peer.matchIndex() + 1)
                .setLastFetchTimestamp(heardMs)
                .setLastCaughtUpTimestamp(peer.matchIndex() >= quorum.commitIndex() ? heardMs : UNKNOWN);
    }

    static Uuid directoryId(Quorum.Peer peer) {
        UUID id = peer.node().directoryId();
        return Uuids.toKafka(id);
    }

    /** The controller listeners of the voters. A single node that has none is described by the client's listener. */
    static NodeCollection nodes(
            Quorum quorum, String controllerListener, String clientListener, Supplier<HostPort> own) {
        NodeCollection nodes = new NodeCollection();
        for (Quorum.Peer voter : quorum.voters()) {
            String address = voter.node().address();
            HostPort endpoint = address.isEmpty() ? own.get() : parse(address);
            ListenerCollection listeners = new ListenerCollection();
            listeners.add(new Listener()
                    .setName(address.isEmpty() ? clientListener : controllerListener)
                    .setHost(endpoint.host())
                    .setPort(endpoint.port()));
            nodes.add(new Node().setNodeId(voter.node().id()).setListeners(listeners));
        }
        return nodes;
    }

    /** The voters as the nodes of DescribeCluster, with the leader as the controller. */
    static DescribeClusterResponseData controllers(Quorum quorum) {
        DescribeClusterResponseData response = new DescribeClusterResponseData()
                .setEndpointType(CONTROLLER_ENDPOINTS)
                .setControllerId(quorum.leaderId());
        for (Quorum.Peer voter : quorum.voters()) {
            if (!voter.node().address().isEmpty()) {
                HostPort endpoint = parse(voter.node().address());
                response.brokers()
                        .add(new DescribeClusterBroker()
                                .setBrokerId(voter.node().id())
                                .setHost(endpoint.host())
                                .setPort(endpoint.port()));
            }
        }
        return response;
    }

    private static HostPort parse(String address) {
        var parsed = io.kagami.protocol.client.HostPort.parse(address, -1);
        return new HostPort(parsed.host(), parsed.port());
    }
}
