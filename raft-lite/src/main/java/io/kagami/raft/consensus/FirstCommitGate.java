package io.kagami.raft.consensus;

import io.microraft.RaftEndpoint;
import io.microraft.impl.log.RaftLog;
import io.microraft.impl.state.RaftState;
import io.microraft.model.log.BaseLogEntry;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.RaftMessage;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Makes a leader wait for a true majority before it commits the first entry of its term.
 *
 * <p>With an even number of at least four voters, MicroRaft 0.9 commits with half of them. Half of the voters need not intersect a
 * majority of the next membership, so a node that holds an earlier leader's uncommitted membership change could be elected without the
 * committed entries. Once a majority has an entry of the current term, no such node can be elected, and half is safe.
 */
final class FirstCommitGate {
    private final RaftState state;
    private final Map<RaftEndpoint, RaftMessage> held = new LinkedHashMap<>();
    private int term;

    FirstCommitGate(RaftState state) {
        this.state = state;
    }

    /** The acknowledgements that MicroRaft may see now. */
    List<RaftMessage> pass(AppendEntriesSuccessResponse response) {
        if (state.leaderState() == null
                || state.votingMemberCount() < 4
                || state.votingMemberCount() % 2 != 0
                || response.getTerm() != state.term()
                || !state.isVotingMember(response.getSender())
                || inCurrentTerm(state.commitIndex())
                || !inCurrentTerm(response.getLastLogIndex())) {
            return List.of(response);
        }
        if (term != state.term()) {
            term = state.term();
            held.clear();
        }
        held.put(response.getSender(), response);
        // The leader counts too: it flushes an entry before it sends it.
        return held.size() + 1 >= state.leaderElectionQuorumSize() ? List.copyOf(held.values()) : List.of();
    }

    private boolean inCurrentTerm(long index) {
        RaftLog log = state.log();
        BaseLogEntry entry = index <= log.snapshotIndex() ? log.snapshotEntry() : log.getLogEntry(index);
        return entry != null && entry.getTerm() == state.term();
    }
}
