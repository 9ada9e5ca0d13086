package io.kagami.raft.consensus;

import io.kagami.raft.core.Member;
import io.kagami.raft.core.Progress;
import io.microraft.impl.log.RaftLog;
import io.microraft.impl.state.RaftState;
import io.microraft.model.log.BaseLogEntry;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.RaftMessage;
import io.microraft.model.message.VoteRequest;
import io.microraft.model.message.VoteResponse;
import java.util.Optional;

/** Derives {@link Progress} from MicroRaft's state and messages, and compares it with that state. */
final class ProgressRules {
    private ProgressRules() {}

    /** A log that ends in the current term matches the leader's. Any other may still be truncated down to the commit index. */
    static Progress own(Member self, RaftState state) {
        RaftLog log = state.log();
        long index = log.lastLogOrSnapshotTerm() == state.term() ? log.lastLogOrSnapshotIndex() : state.commitIndex();
        return new Progress(self, state.term(), state.votedEndpoint() != null, index, termAt(log, index));
    }

    /** What the sender has promised with a message. */
    static Optional<Progress> ofSender(ConsensusMessage message, RaftState receiver) {
        RaftMessage body = message.body();
        Member sender = Endpoint.member(body.getSender());
        int term = body.getTerm();
        if (body instanceof AppendEntriesRequest) {
            return Optional.of(new Progress(sender, term, true, message.senderLastIndex(), term));
        }
        if (body instanceof AppendEntriesSuccessResponse success && term == receiver.term()) {
            long index = success.getLastLogIndex();
            return Optional.of(new Progress(sender, term, false, index, termAt(receiver.log(), index)));
        }
        if (body instanceof VoteRequest || (body instanceof VoteResponse response && response.isGranted())) {
            return Optional.of(new Progress(sender, term, true, 0, 0));
        }
        return Optional.empty();
    }

    static boolean forgotten(Progress seen, Member self, RaftState state) {
        if (seen.member().generation() != self.generation()) {
            return seen.member().generation() > self.generation();
        }
        if (seen.term() != state.term()) {
            return seen.term() > state.term();
        }
        RaftLog log = state.log();
        // A vote no longer matters once an entry of its term is committed.
        boolean voteLost =
                seen.voted() && state.votedEndpoint() == null && termAt(log, state.commitIndex()) != state.term();
        boolean entryLost = seen.index() > log.lastLogOrSnapshotIndex()
                || (seen.index() > log.snapshotIndex()
                        && seen.indexTerm() != 0
                        && termAt(log, seen.index()) != seen.indexTerm());
        return voteLost || entryLost;
    }

    /** Returns 0 if the log has no such entry. */
    private static int termAt(RaftLog log, long index) {
        if (index < Math.max(1, log.snapshotIndex())) {
            return 0;
        }
        BaseLogEntry entry = index == log.snapshotIndex() ? log.snapshotEntry() : log.getLogEntry(index);
        return entry == null ? 0 : entry.getTerm();
    }
}
