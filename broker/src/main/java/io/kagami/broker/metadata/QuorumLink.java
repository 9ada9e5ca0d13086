package io.kagami.broker.metadata;

import io.kagami.broker.metadata.core.Registration;
import io.kagami.raft.Node;
import io.kagami.raft.Quorum;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.StoreFault;
import io.kagami.raft.Transport;
import java.util.UUID;
import java.util.function.Consumer;

/** Port: how the metadata log of this node reaches the other nodes. */
public interface QuorumLink extends Transport {
    /** For tools that work on the files of a stopped node, which must be the only voter. */
    QuorumLink OFFLINE = new QuorumLink() {
        @Override
        public RaftConfig config(int nodeId, UUID directoryId) {
            return RaftConfig.single(new Node(nodeId, directoryId, ""));
        }

        @Override
        public void send(String address, byte[] message) {}

        @Override
        public void connect(String clusterId, Consumer<byte[]> receiver) {}

        @Override
        public void onWaiting(Quorum quorum) {
            throw new StoreFault(ClusterReader.NOT_OFFLINE);
        }

        @Override
        public void onIdInUse(Registration holder, Registration self) {
            throw new StoreFault(ClusterReader.NOT_OFFLINE);
        }
    };

    RaftConfig config(int nodeId, UUID directoryId);

    /** Called when the log has started, and again when the cluster id, null until then, becomes known. */
    void connect(String clusterId, Consumer<byte[]> receiver);

    /** Called repeatedly while a starting node waits for the quorum. An exception ends the start. */
    void onWaiting(Quorum quorum);

    /** Called repeatedly while a node with the same ID and another directory has a session. An exception ends the start. */
    void onIdInUse(Registration holder, Registration self);

    /** Called repeatedly while a starting node waits for something else. The status continues "This node is". */
    default void onStatus(String status) {}
}
