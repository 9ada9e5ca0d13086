package io.kagami.raft;

import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** What the rest of the broker sees of the group. Every method is thread-safe; futures complete on the raft loop or fail with {@link ProposalFailed}. */
public interface Raft extends AutoCloseable {
    /**
     * Completes with the entry's index after the local machine has applied it. Works on any node and across leader changes. Proposals
     * are applied at most once and in the order of the calls. A proposal that is not applied within 15 s fails.
     */
    CompletableFuture<Long> propose(byte[] entry);

    /** The latest term that this node knows. */
    long term();

    long appliedIndex();

    /** Takes over a message that another node gave to its {@link Transport}. Drops it if too many are waiting. */
    void receive(byte[] message);

    /** A recent view of the group. */
    Quorum quorum();

    /**
     * Makes a live observer a voter once it has caught up. Only the leader accepts the call.
     *
     * @param directoryId zero for the only live observer with that node id
     */
    CompletableFuture<Void> addVoter(int id, UUID directoryId);

    /**
     * Makes a voter an observer. Only the leader accepts the call; to remove itself, it first hands over the leadership.
     *
     * @param directoryId zero for the voter with that node id
     */
    CompletableFuture<Void> removeVoter(int id, UUID directoryId);

    /** Hands the leadership to the most advanced follower. Completes at once if this node is not the leader or is the only voter. */
    CompletableFuture<Void> resign();

    @Override
    void close();
}
