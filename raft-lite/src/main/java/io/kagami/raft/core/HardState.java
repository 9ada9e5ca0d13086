package io.kagami.raft.core;

import io.kagami.raft.Node;

/**
 * What a node must never forget. It is durable before any message that depends on it is sent.
 *
 * @param term highest term seen as a member; never decreases
 * @param votedFor who got this node's vote in {@code term}; null if nobody did
 * @param seat null in an empty store and in a store of version 1
 */
public record HardState(long term, Member votedFor, Seat seat) {
    public static final HardState INITIAL = new HardState(0, null, null);

    /**
     * A node's place in its group.
     *
     * @param founders identify the group
     * @param generation of the node's current or last membership; {@link #NEVER} if it has had none
     * @param member whether the node keeps the log; otherwise it is an observer
     */
    public record Seat(Node owner, Membership founders, long generation, boolean member) {
        public static final long NEVER = -1;
    }

    public HardState {
        if (term < 0) {
            throw new IllegalArgumentException("a term must not be negative: " + term);
        }
    }

    public boolean observer() {
        return seat != null && !seat.member();
    }

    /** Whether the state was read from a store of version 1, which always belongs to a sole voter. */
    public boolean legacy() {
        return seat == null && term > 0;
    }

    public HardState withSeat(Seat newSeat) {
        return new HardState(term, votedFor, newSeat);
    }
}
