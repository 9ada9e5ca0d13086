package io.kagami.raft.consensus;

import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.VoteRequest;
import io.microraft.model.message.VoteResponse;

/** Lets the simulation see what a consensus message promises. */
public final class Promises {
    private Promises() {}

    public static long term(ConsensusMessage message) {
        return message.body().getTerm();
    }

    public static boolean grantsVote(ConsensusMessage message) {
        return message.body() instanceof VoteResponse response && response.isGranted();
    }

    public static boolean requestsVote(ConsensusMessage message) {
        return message.body() instanceof VoteRequest;
    }

    public static boolean appendsEntries(ConsensusMessage message) {
        return message.body() instanceof AppendEntriesRequest;
    }

    public static boolean acknowledgesEntries(ConsensusMessage message) {
        return message.body() instanceof AppendEntriesSuccessResponse;
    }

    /** The same acknowledgement, but for another index. */
    public static ConsensusMessage acknowledging(ConsensusMessage message, long index) {
        return new ConsensusMessage(
                message.target(),
                index,
                Models.FACTORY
                        .createAppendEntriesSuccessResponseBuilder()
                        .setGroupId(Models.GROUP)
                        .setSender(message.body().getSender())
                        .setTerm(message.body().getTerm())
                        .setLastLogIndex(index)
                        .build());
    }

    public static boolean carriesLaterChunk(ConsensusMessage message) {
        return message.body() instanceof InstallSnapshotRequest request
                && request.getSnapshotChunk() != null
                && request.getSnapshotChunk().getSnapshotChunkIndex() > 0;
    }
}
