package io.kagami.raft.wire;

import io.kagami.raft.Node;
import io.kagami.raft.consensus.ConsensusMessage;
import io.kagami.raft.core.Entry;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.Progress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;

/** What one node tells another. */
public sealed interface Message {
    /** Elections and replication between members. */
    record Replication(ConsensusMessage message) implements Message {}

    /** Asks for a {@link Status}. The fields are echoed, so that the sender can tell how old the response is. */
    record Probe(long session, long sentMs) implements Message {
        private static final long PROGRESS_SESSION = 0x4B52_5052_4F47_5253L;

        /** Asks a member for a {@link ProgressReport}. Releases without that message read an ordinary probe, and respond with their status. */
        public static Probe forProgress(long nonce) {
            return new Probe(PROGRESS_SESSION, nonce);
        }

        public boolean asksForProgress() {
            return session == PROGRESS_SESSION;
        }
    }

    /**
     * A member's response to {@link Probe#forProgress}.
     *
     * @param requester the furthest progress that the sender has seen of the requester; null if it has seen none
     * @param membershipIndex of the last membership that the sender has applied
     * @param pairedWith the other voter, if the sender is one of exactly two; otherwise null
     */
    record ProgressReport(Probe probe, Progress sender, Progress requester, long membershipIndex, Member pairedWith)
            implements Message {}

    /**
     * What a node knows about its group.
     *
     * @param probe the request; null if there was none
     * @param leader null if unknown
     * @param founders null while the node belongs to no group, like {@code applied}
     * @param applied the last membership that the node has applied
     * @param foundingList the voters with which the node would found a group; empty if it never founds one
     */
    record Status(
            Probe probe,
            long term,
            Node leader,
            Membership founders,
            Membership applied,
            Map<Integer, String> foundingList)
            implements Message {}

    /**
     * An observer's request for the committed entries after {@code appliedIndex}.
     *
     * @param snapshotIndex of the snapshot that the observer is receiving from this leader; 0 if there is none
     * @param chunk the next chunk that it needs of that snapshot
     */
    record Fetch(long request, boolean voterRole, long appliedIndex, long snapshotIndex, int chunk)
            implements Message {}

    /** The leader's response to a {@link Fetch}; empty if nothing was committed in time. */
    record Entries(long request, long term, long commitIndex, List<Entry> entries) implements Message {}

    /** The leader's response to a {@link Fetch} for entries that it no longer has. */
    record Chunk(
            long request,
            long term,
            long snapshotIndex,
            long snapshotTerm,
            Membership membership,
            int number,
            int count,
            ByteBuffer bytes)
            implements Message {}

    /**
     * Consecutive proposals of one session, valid only for the leader of {@code term}.
     *
     * @param oldestNumber the session no longer waits for any proposal below this number
     */
    record Forward(long term, long session, long oldestNumber, long firstNumber, List<byte[]> commands)
            implements Message {}

    /** A former leader's request to be removed from the voters. */
    record Leave(long generation) implements Message {}
}
