package io.kagami.raft.core;

import io.kagami.raft.Node;
import java.util.List;
import java.util.UUID;

/**
 * How the founders of a recovered group relate to the group that it replaces. Every status message carries the founders, so an old member can
 * tell from one message that its group has been replaced.
 *
 * <ul>
 *   <li>Their index is that of the snapshot with which the recovered log begins. It is 0 for a group that was founded empty.
 *   <li>Their only voter has a new directory id, which gives the group a new id. Its first half is inherited and identifies the lineage.
 *   <li>Their learners are the old nodes that may rejoin with their data. They do so as observers.
 * </ul>
 */
public final class Succession {
    /** More entries than the lost voters can have committed, so that no index of the old group is used again. */
    private static final long INDEX_GAP = 10_000_000_000L;

    private Succession() {}

    /**
     * The founders of the group that replaces another one. The index is rounded, so that two nodes that were recovered separately from the
     * same group do not supersede each other.
     */
    public static Membership founders(Membership old, long lastIndex, Node owner, long random, List<Node> survivors) {
        long index = (lastIndex / INDEX_GAP + 2) * INDEX_GAP;
        Node voter = new Node(owner.id(), new UUID(lineage(old), random), owner.address());
        return new Membership(
                index,
                List.of(new Member(voter, 0)),
                survivors.stream().map(node -> new Member(node, index)).toList());
    }

    /** Whether the group was founded by a recovery. */
    public static boolean recovered(Membership founders) {
        return founders.index() > 0;
    }

    /** Whether the first group has replaced the second, directly or through several recoveries. */
    public static boolean supersedes(Membership founders, Membership old) {
        return founders.index() > old.index() && lineage(founders) == lineage(old);
    }

    /** Whether a recovery has stored its founders, but not yet its snapshot. The log is then still that of the old group. */
    public static boolean unfinished(HardState state, long snapshotIndex) {
        return state.seat() != null
                && state.seat().member()
                && snapshotIndex < state.seat().founders().index();
    }

    /** The sign bit is cleared because Kafka's tools take a directory id that begins with a dash for an option. */
    private static long lineage(Membership founders) {
        return founders.groupId().getMostSignificantBits() & Long.MAX_VALUE;
    }
}
