package io.kagami.raft.consensus;

import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.state.FollowerState;
import io.microraft.impl.state.RaftState;
import io.microraft.model.message.AppendEntriesFailureResponse;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.PreVoteResponse;
import io.microraft.model.message.RaftMessage;
import java.util.List;

/** Prepares received messages for MicroRaft 0.9, in the cases in which it would otherwise stall or commit too early. */
final class Inbound {
    private final RaftNodeImpl node;
    private final RaftState state;
    private final FirstCommitGate gate;

    Inbound(RaftNodeImpl node) {
        this.node = node;
        this.state = node.state();
        this.gate = new FirstCommitGate(state);
    }

    /** The messages that MicroRaft must handle in place of this one. */
    List<RaftMessage> prepare(ConsensusMessage message) {
        RaftMessage body = message.body();
        if (body instanceof AppendEntriesSuccessResponse success) {
            return gate.pass(success);
        }
        if (body instanceof AppendEntriesFailureResponse failure) {
            return List.of(skipMissingEntries(failure, message.senderLastIndex()));
        }
        if (body instanceof InstallSnapshotRequest request && request.getSnapshotIndex() < state.commitIndex()) {
            return List.of(asHeartbeat(request));
        }
        if (body instanceof PreVoteResponse response) {
            adoptTerm(response);
        }
        return List.of(body);
    }

    /** MicroRaft searches for the end of a follower's log with one round trip per entry. This starts the search at that end. */
    private RaftMessage skipMissingEntries(AppendEntriesFailureResponse failure, long followerLastIndex) {
        FollowerState follower = state.leaderState() == null || failure.getTerm() != state.term()
                ? null
                : state.leaderState().getFollowerStateOrNull(failure.getSender());
        // MicroRaft subtracts one when it handles the response.
        long nextIndex = followerLastIndex + 2;
        if (follower == null
                || follower.nextIndex() != failure.getExpectedNextIndex()
                || followerLastIndex >= follower.nextIndex() - 2
                || followerLastIndex < follower.matchIndex()) {
            return failure;
        }
        follower.nextIndex(nextIndex);
        return Models.FACTORY
                .createAppendEntriesFailureResponseBuilder()
                .setGroupId(Models.GROUP)
                .setSender(failure.getSender())
                .setTerm(failure.getTerm())
                .setExpectedNextIndex(nextIndex)
                .setFlowControlSequenceNumber(failure.getFlowControlSequenceNumber())
                .build();
    }

    /**
     * MicroRaft does not respond to a snapshot below its commit index, so the leader would offer it indefinitely. It responds to an
     * empty append at the same index with its commit index.
     */
    private static RaftMessage asHeartbeat(InstallSnapshotRequest request) {
        return Models.FACTORY
                .createAppendEntriesRequestBuilder()
                .setGroupId(Models.GROUP)
                .setSender(request.getSender())
                .setTerm(request.getTerm())
                .setPreviousLogIndex(request.getSnapshotIndex())
                .setPreviousLogTerm(request.getSnapshotTerm())
                .setCommitIndex(request.getSnapshotIndex())
                .setLogEntries(List.of())
                .setFlowControlSequenceNumber(request.getFlowControlSequenceNumber())
                .build();
    }

    /**
     * MicroRaft ignores the term of a refused pre-vote. A voter with the longer log and a voter with the higher term would refuse each
     * other indefinitely. A response may echo the next term, so only a term beyond that is the responder's own.
     */
    private void adoptTerm(PreVoteResponse response) {
        if (!response.isGranted() && state.leader() == null && response.getTerm() > state.term() + 1) {
            node.toFollower(response.getTerm());
        }
    }
}
