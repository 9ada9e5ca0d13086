package io.kagami.raft.group;

import io.kagami.raft.Node;
import io.kagami.raft.ProposalFailed;
import io.kagami.raft.ProposalFailed.Reason;
import io.kagami.raft.consensus.Consensus;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.MembershipChange.Step;
import io.kagami.raft.wire.Message;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Adds and removes voters, one at a time. A new voter is a learner until it has caught up; a leader removes every learner that it is
 * not about to promote, except for {@link Replacements}, which advance while no other change is open. A leader that is to be removed hands over the leadership and asks its successor to remove it.
 */
public final class VoterChanges {
    private static final long TIMEOUT_MS = 20_000;
    private static final long LEAVE_PERIOD_MS = 300;

    private static final class Change {
        private final boolean add;
        private final Node node;
        private final long term;
        private final long deadlineMs;
        private final CompletableFuture<Void> outcome;
        /** Whether the step that changes the voters may be in some log. */
        private boolean submitted;

        Change(boolean add, Node node, long term, long deadlineMs, CompletableFuture<Void> outcome) {
            this.add = add;
            this.node = node;
            this.term = term;
            this.deadlineMs = deadlineMs;
            this.outcome = outcome;
        }
    }

    private final Node self;
    private final AppliedLog applied;
    private final Handover handover;
    private final Replacements replacements;
    private final Links links;
    private final LongSupplier clockMs;
    private Change change;
    private long leaveAtMs;

    public VoterChanges(
            Node self,
            AppliedLog applied,
            Handover handover,
            Replacements replacements,
            Links links,
            LongSupplier clockMs) {
        this.replacements = replacements;
        this.self = self;
        this.applied = applied;
        this.handover = handover;
        this.links = links;
        this.clockMs = clockMs;
    }

    public CompletableFuture<Void> add(Consensus leader, Feed feed, int id, UUID directoryId) {
        try {
            requireIdle(leader);
            return begin(true, VoterRules.toAdd(id, directoryId, self, leader.membership(), feed, links), leader);
        } catch (ProposalFailed refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
    }

    public CompletableFuture<Void> remove(Consensus leader, int id, UUID directoryId) {
        try {
            requireIdle(leader);
            return begin(
                    false,
                    VoterRules.toRemove(id, directoryId, leader.membership(), links)
                            .node(),
                    leader);
        } catch (ProposalFailed refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
    }

    /** A request that cannot be carried out now is dropped; its sender repeats it. */
    public void receive(Consensus leader, Node sender, Message.Leave leave) {
        Member member = new Member(sender, leave.generation());
        Membership membership = leader.membership();
        if (change == null
                && membership.index() <= applied.index()
                && membership.contains(member)
                && !sender.sameAs(self)
                && VoterRules.leavesLiveMajority(member, membership, links)) {
            begin(false, sender, leader);
        }
    }

    /** Takes the next step as a leader that has applied an entry of its term. */
    public void lead(Consensus leader, Feed feed) {
        Membership membership = leader.membership();
        if (membership.index() > applied.index() || handover.active()) {
            return;
        }
        membership.voters().forEach(voter -> feed.forget(voter.node()));
        Optional<Member> abandoned = membership.learners().stream()
                .filter(learner -> change == null || !change.add || !change.node.sameAs(learner.node()))
                .filter(learner -> !Replacements.includes(learner, membership))
                .findFirst();
        if (abandoned.isPresent()) {
            leader.change(Step.REMOVE, abandoned.get());
        } else if (change != null && change.node.sameAs(self)) {
            handover.begin();
        } else if (change != null && !change.submitted && change.term == leader.term()) {
            advance(leader, membership);
        } else if (change == null) {
            replacements.advance(leader, feed);
        }
    }

    /** Asks the leader to remove this node, if that is the change in progress. */
    public void follow(Consensus follower) {
        long now = clockMs.getAsLong();
        if (change != null && change.node.sameAs(self) && follower.leader() != null && now >= leaveAtMs) {
            leaveAtMs = now + LEAVE_PERIOD_MS;
            change.submitted = true;
            links.send(
                    follower.leader().node(), new Message.Leave(follower.self().generation()));
        }
    }

    /** @param leadingTerm the term in which this node leads; -1 if it does not */
    public void complete(long leadingTerm) {
        if (change == null) {
            return;
        }
        Membership membership = applied.membership();
        boolean voter = membership.voter(change.node).isPresent();
        if (change.add ? voter : !voter && membership.learner(change.node).isEmpty()) {
            take().outcome.complete(null);
        } else if (clockMs.getAsLong() >= change.deadlineMs) {
            String goal = change.add ? " did not catch up and become a voter" : " was not removed";
            fail(
                    Reason.REFUSED,
                    "Node " + change.node.id() + goal + " within " + TIMEOUT_MS / 1000
                            + " s. Check that the nodes can reach each other, and try again");
        } else if (!change.submitted && leadingTerm != change.term && !change.node.sameAs(self)) {
            fail(Reason.NOT_LEADER, "The leader has changed. Try again");
        }
    }

    public void stop(String cause) {
        if (change != null) {
            fail(Reason.NOT_LEADER, cause);
        }
    }

    private void advance(Consensus leader, Membership membership) {
        if (!change.add) {
            // A learner with the same id would otherwise take the seat that the operator has given up.
            Optional<Member> successor = membership.learners().stream()
                    .filter(learner -> learner.node().id() == change.node.id()
                            && !learner.node().sameAs(change.node))
                    .findFirst();
            if (successor.isPresent()) {
                leader.change(Step.REMOVE, successor.get());
            } else {
                membership
                        .voter(change.node)
                        .or(() -> membership.learner(change.node))
                        .ifPresent(member -> submit(leader, Step.REMOVE, member));
            }
            return;
        }
        Optional<Member> learner = membership.learner(change.node);
        if (learner.isPresent()) {
            if (VoterRules.caughtUp(learner.get(), leader, links)) {
                submit(leader, Step.PROMOTE, learner.get());
            }
        } else {
            leader.change(Step.ADD_LEARNER, new Member(change.node, leader.lastIndex() + 1));
        }
    }

    private void submit(Consensus leader, Step step, Member member) {
        change.submitted = leader.change(step, member);
    }

    private void requireIdle(Consensus leader) {
        if (change != null || leader.membership().index() > applied.index()) {
            throw VoterRules.refused("Another change of the voters is in progress. Try again when it has finished.");
        }
    }

    private CompletableFuture<Void> begin(boolean add, Node node, Consensus leader) {
        leaveAtMs = clockMs.getAsLong();
        change = new Change(add, node, leader.term(), leaveAtMs + TIMEOUT_MS, new CompletableFuture<>());
        return change.outcome;
    }

    private void fail(Reason unlessSubmitted, String message) {
        Change failed = take();
        failed.outcome.completeExceptionally(
                failed.submitted
                        ? new ProposalFailed(Reason.OUTCOME_UNKNOWN, message + "; the change may still happen.")
                        : new ProposalFailed(unlessSubmitted, message + "."));
    }

    private Change take() {
        Change taken = change;
        change = null;
        return taken;
    }
}
