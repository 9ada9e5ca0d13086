package io.kagami.raft;

import java.util.Objects;
import java.util.UUID;

/**
 * A node of the cluster. Its identity is the id plus the directory id, so a node with a wiped disk is a different node.
 *
 * @param address an opaque "host:port" for the {@link Transport}; empty if the node has no controller listener
 */
public record Node(int id, UUID directoryId, String address) {
    public Node {
        Objects.requireNonNull(directoryId, "directoryId");
        Objects.requireNonNull(address, "address");
    }

    /** Whether both have the same identity, whatever their addresses are. */
    public boolean sameAs(Node other) {
        return id == other.id && directoryId.equals(other.directoryId);
    }

    public Node withAddress(String newAddress) {
        return new Node(id, directoryId, newAddress);
    }
}
