package io.kagami.raft.group;

import io.kagami.raft.Node;
import io.kagami.raft.Quorum;
import io.kagami.raft.consensus.Consensus;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.MembershipChange.Step;
import java.util.List;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces a silent voter by a node with the same id and another directory. The leader adds that node as a learner, removes the voter
 * once the learner has caught up, and promotes the learner. In this order, no step needs more of the live voters than were needed before.
 *
 * <p>The membership alone shows how far a replacement has come, so any later leader continues it.
 */
public final class Replacements {
    private static final Logger LOG = LoggerFactory.getLogger(Replacements.class);
    /** MicroRaft's limit. */
    private static final int LEARNERS_MAX = 2;

    private final Links links;
    private final Predicate<Node> accepted;

    /** @param accepted whether the cluster has accepted a node as the holder of its id */
    public Replacements(Links links, Predicate<Node> accepted) {
        this.links = links;
        this.accepted = accepted;
    }

    /**
     * Whether a learner is a replacement and not an operator's addition. Its predecessor is still a member, or has been removed by a later
     * change; after an addition, the next change is always the learner's own promotion or removal.
     */
    static boolean includes(Member learner, Membership membership) {
        return learner.generation() < membership.index()
                || membership.withId(learner.node().id()).size() > 1;
    }

    /** Takes at most one step, as a leader whose membership is committed. */
    void advance(Consensus leader, Feed feed) {
        Membership membership = leader.membership();
        for (Member learner : membership.learners()) {
            if (advance(leader, membership, learner)) {
                return;
            }
        }
        if (membership.learners().size() < LEARNERS_MAX) {
            feed.observers().stream()
                    .map(Quorum.Peer::node)
                    .filter(node -> succeeds(node, membership) && feed.hasVoterRole(node) && accepted.test(node))
                    .findFirst()
                    .ifPresent(node -> begin(leader, node));
        }
    }

    private boolean succeeds(Node observer, Membership membership) {
        List<Member> holders = membership.withId(observer.id());
        return holders.size() == 1
                && !holders.get(0).node().sameAs(observer)
                && links.down(holders.get(0).node())
                && links.live(observer);
    }

    private static void begin(Consensus leader, Node node) {
        if (leader.change(Step.ADD_LEARNER, new Member(node, leader.lastIndex() + 1))) {
            LOG.info(
                    "Node {} has a new metadata directory. It replaces its former voter once it has caught up",
                    node.id());
        }
    }

    private boolean advance(Consensus leader, Membership membership, Member learner) {
        Member other = membership.withId(learner.node().id()).stream()
                .filter(member -> !member.sameAs(learner))
                .findFirst()
                .orElse(null);
        if (other == null) {
            // A learner that is down keeps the vacant seat, for itself or for the next directory of its node.
            return VoterRules.caughtUp(learner, leader, links) && leader.change(Step.PROMOTE, learner);
        }
        if (membership.voter(other.node()).isEmpty()) {
            return learner.generation() < other.generation() && leader.change(Step.REMOVE, learner);
        }
        if (links.live(other.node()) || links.down(learner.node()) || !accepted.test(learner.node())) {
            return leader.change(Step.REMOVE, learner);
        }
        return links.down(other.node())
                && VoterRules.caughtUp(learner, leader, links)
                && VoterRules.leavesLiveMajority(other, membership, links)
                && leader.change(Step.REMOVE, other);
    }
}
