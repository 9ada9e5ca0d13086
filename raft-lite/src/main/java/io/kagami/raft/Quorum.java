package io.kagami.raft;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One node's view of the group. Only the leader knows the observers and the progress of other nodes.
 *
 * @param leaderId -1 if unknown
 * @param leaderAddress empty if unknown
 * @param leading whether this node is the leader and has applied the first entry of its term
 * @param voter whether this node is a voter
 * @param learners the nodes that become voters once they have caught up
 * @param problem empty if a leader is known; otherwise why there is no quorum or founding is refused, with the remedy
 */
public record Quorum(
        int leaderId,
        String leaderAddress,
        long term,
        boolean leading,
        boolean voter,
        long commitIndex,
        List<Peer> voters,
        List<Peer> learners,
        List<Peer> observers,
        String problem) {

    /**
     * A node and its progress.
     *
     * @param matchIndex the last index that the node is known to have; -1 if unknown
     * @param silentMs time since its last message; -1 if unknown
     */
    public record Peer(Node node, long matchIndex, long silentMs) {
        /** A node that has been silent for this long is taken to be down. */
        public static final long DOWN_AFTER_MS = 3000;
    }

    public Quorum {
        voters = List.copyOf(voters);
        learners = List.copyOf(learners);
        observers = List.copyOf(observers);
    }

    /** Without learners. */
    public Quorum(
            int leaderId,
            String leaderAddress,
            long term,
            boolean leading,
            boolean voter,
            long commitIndex,
            List<Peer> voters,
            List<Peer> observers,
            String problem) {
        this(leaderId, leaderAddress, term, leading, voter, commitIndex, voters, List.of(), observers, problem);
    }

    /** The address of a voter, learner or observer. */
    public Optional<String> addressOf(int nodeId) {
        return Stream.of(voters, learners, observers)
                .flatMap(List::stream)
                .filter(peer -> peer.node().id() == nodeId)
                .map(peer -> peer.node().address())
                .findFirst();
    }
}
