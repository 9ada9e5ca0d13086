package io.kagami.raft.group;

import io.kagami.raft.Node;
import io.kagami.raft.ProposalFailed;
import io.kagami.raft.ProposalFailed.Reason;
import io.kagami.raft.Quorum;
import io.kagami.raft.consensus.Consensus;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Membership;
import java.util.List;
import java.util.UUID;

/** Finds the node that a voter change names. A change that is not allowed causes a {@link ProposalFailed} with the reason REFUSED. */
final class VoterRules {
    private static final UUID ANY_DIRECTORY = new UUID(0, 0);
    /** A learner has caught up when it lacks no more committed entries than this. */
    private static final long LAG_ENTRIES_MAX = 100;

    private VoterRules() {}

    static Node toAdd(int id, UUID directoryId, Node leader, Membership membership, Feed feed, Links links) {
        if (leader.address().isEmpty()) {
            throw refused("The leader has no controller listener, so other voters could not reach it."
                    + " Restart it with controller.listener.names.");
        }
        if (membership.voters().stream().anyMatch(voter -> voter.node().id() == id)) {
            throw refused("Node " + id
                    + " is already a voter. A controller with a new directory replaces its former voter by itself.");
        }
        List<Node> candidates = feed.observers().stream()
                .map(Quorum.Peer::node)
                .filter(node -> matches(node, id, directoryId) && links.live(node))
                .toList();
        if (candidates.isEmpty()) {
            throw refused("Node " + id + " is not a live observer" + withDirectory(directoryId)
                    + ". Start it with controller.quorum.bootstrap.servers, and wait until the quorum lists it.");
        }
        if (candidates.size() > 1) {
            throw refused("Several live observers have the node id " + id
                    + ". Stop the duplicates, or give the directory id.");
        }
        Node node = candidates.get(0);
        if (!feed.hasVoterRole(node)) {
            throw refused("Node " + id + " is a broker-only node. Add controller to its process.roles and restart it.");
        }
        return node;
    }

    static Member toRemove(int id, UUID directoryId, Membership membership, Links links) {
        Member member = membership
                .members()
                .filter(voter -> matches(voter.node(), id, directoryId))
                .findFirst()
                .orElseThrow(() -> refused("Node " + id + " is not a voter" + withDirectory(directoryId)
                        + ". Describe the quorum to see its voters."));
        if (membership.voter(member.node()).isEmpty()) {
            return member;
        }
        if (membership.voters().size() == 1) {
            throw refused("Node " + id + " is the last voter. Add another voter first.");
        }
        if (!leavesLiveMajority(member, membership, links)) {
            throw refused("Without node " + id + ", too few of the remaining voters are live to form a majority."
                    + " Start or remove the voters that are down first.");
        }
        return member;
    }

    static boolean leavesLiveMajority(Member removed, Membership membership, Links links) {
        long live = membership.voters().stream()
                .filter(voter -> !voter.sameAs(removed) && links.live(voter.node()))
                .count();
        return 2 * live > membership.voters().size() - 1;
    }

    static boolean caughtUp(Member learner, Consensus leader, Links links) {
        long needed = Math.max(learner.generation(), leader.commitIndex() - LAG_ENTRIES_MAX);
        return leader.matchIndex(learner) >= needed && links.live(learner.node());
    }

    static ProposalFailed refused(String message) {
        return new ProposalFailed(Reason.REFUSED, message);
    }

    private static boolean matches(Node node, int id, UUID directoryId) {
        return node.id() == id && (directoryId.equals(ANY_DIRECTORY) || directoryId.equals(node.directoryId()));
    }

    private static String withDirectory(UUID directoryId) {
        return directoryId.equals(ANY_DIRECTORY) ? "" : " with the given directory id";
    }
}
