package io.kagami.raft.core;

import io.kagami.raft.Node;

/**
 * One period of a node's membership. A node that is removed and added again is a different member.
 *
 * @param generation index of the entry that added the node; 0 for a founder
 */
public record Member(Node node, long generation) {
    public static Member read(Decoder in) {
        return new Member(in.node(), in.natural());
    }

    public void write(Encoder out) {
        out.node(node).int64(generation);
    }

    /** Whether both are the same member, whatever their addresses are. */
    public boolean sameAs(Member other) {
        return generation == other.generation && node.sameAs(other.node);
    }
}
