package io.kagami.raft.group;

import io.kagami.raft.ProposalFailed;
import io.kagami.raft.ProposalFailed.Reason;
import io.kagami.raft.consensus.Consensus;
import io.kagami.raft.core.Member;
import java.util.Comparator;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/** Hands the leadership to a follower. The leader takes no proposals meanwhile, so that a follower can reach the end of its log. */
public final class Handover {
    private static final long TIMEOUT_MS = 5000;

    private final Links links;
    private final LongSupplier clockMs;
    private CompletableFuture<Void> outcome;
    private long deadlineMs;

    public Handover(Links links, LongSupplier clockMs) {
        this.links = links;
        this.clockMs = clockMs;
    }

    public boolean active() {
        return outcome != null;
    }

    /** Completes when another node leads. */
    public CompletableFuture<Void> begin() {
        if (outcome == null) {
            outcome = new CompletableFuture<>();
            deadlineMs = clockMs.getAsLong() + TIMEOUT_MS;
        }
        return outcome;
    }

    /** @param consensus null on an observer */
    public void work(Consensus consensus) {
        if (outcome == null) {
            return;
        }
        boolean late = clockMs.getAsLong() >= deadlineMs;
        if (consensus == null || !consensus.isLeader()) {
            if (consensus == null || consensus.leader() != null || late) {
                take().complete(null);
            }
        } else if (late) {
            take().completeExceptionally(new ProposalFailed(
                    Reason.OUTCOME_UNKNOWN,
                    "No follower took over the leadership within " + TIMEOUT_MS / 1000
                            + " s. Check that the other voters are running and reachable."));
        } else if (consensus.commitIndex() == consensus.lastIndex()) {
            consensus.membership().voters().stream()
                    .filter(voter -> !voter.sameAs(consensus.self()) && links.live(voter.node()))
                    .filter(voter -> consensus.matchIndex(voter) == consensus.lastIndex())
                    .min(Comparator.comparingLong((Member voter) -> links.silentMs(voter.node())))
                    .ifPresent(consensus::transferLeadership);
        }
    }

    public void stop(String cause) {
        if (outcome != null) {
            take().completeExceptionally(new ProposalFailed(Reason.OUTCOME_UNKNOWN, cause));
        }
    }

    private CompletableFuture<Void> take() {
        CompletableFuture<Void> taken = outcome;
        outcome = null;
        return taken;
    }
}
