package io.kagami.raft.group;

import io.kagami.raft.Node;
import io.kagami.raft.core.Entry;
import io.kagami.raft.core.Snapshot;
import io.kagami.raft.wire.Message;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/** Follows the leader's {@link Feed} on a node that keeps no log. One request is open at a time. */
public final class Observer {
    private static final long RETRY_MS = 1000;
    private static final long LEADER_TIMEOUT_MS = 2500;

    private final boolean voterRole;
    private final AppliedLog applied;
    private final Links links;
    private final LongSupplier clockMs;
    /** The received part of the snapshot at {@code snapshotIndex}, all from the leader of {@code term}. */
    private final List<ByteBuffer> chunks = new ArrayList<>();

    private long snapshotIndex;
    private Node leader;
    private long term;
    private long commitIndex;
    private long request;
    private long heardMs;
    private long fetchAtMs;

    /** @param firstRequest random, so that responses to an earlier run of this node are not taken for current ones */
    public Observer(boolean voterRole, AppliedLog applied, Links links, LongSupplier clockMs, long firstRequest) {
        this.voterRole = voterRole;
        this.applied = applied;
        this.links = links;
        this.clockMs = clockMs;
        this.request = firstRequest;
        this.term = applied.term();
    }

    /** Null if unknown. */
    public Node leader() {
        return leader;
    }

    public void abandonLeader() {
        leader = null;
    }

    public long term() {
        return term;
    }

    public long commitIndex() {
        return Math.max(commitIndex, applied.index());
    }

    /** Only a node's own word makes it the leader, or ends its leadership. */
    public void receive(Node sender, Message.Status status) {
        if (status.term() < term) {
            return;
        }
        boolean leads = status.leader() != null && status.leader().sameAs(sender);
        if (leads && (leader == null || status.term() > term)) {
            leader = sender;
            enter(status.term());
            responded();
        } else if (!leads && leader != null && leader.sameAs(sender)) {
            leader = null;
        }
    }

    public void receive(Node sender, Message.Entries response) {
        if (!accept(sender, response.request(), response.term())) {
            return;
        }
        commitIndex = Math.max(commitIndex, response.commitIndex());
        chunks.clear();
        for (Entry entry : response.entries()) {
            if (entry.index() == applied.index() + 1) {
                applied.apply(entry);
            }
        }
        applied.forget();
    }

    public void receive(Node sender, Message.Chunk chunk) {
        if (!accept(sender, chunk.request(), chunk.term()) || chunk.snapshotIndex() <= applied.index()) {
            return;
        }
        if (chunk.snapshotIndex() != snapshotIndex || chunk.number() != chunks.size()) {
            chunks.clear();
            snapshotIndex = chunk.snapshotIndex();
        }
        if (chunk.number() == chunks.size()) {
            chunks.add(chunk.bytes());
            if (chunks.size() == chunk.count()) {
                applied.restore(Snapshot.ofChunks(snapshotIndex, chunk.snapshotTerm(), chunk.membership(), chunks));
                applied.forget();
                chunks.clear();
            }
        }
    }

    public void work() {
        long now = clockMs.getAsLong();
        if (leader != null && now - heardMs >= LEADER_TIMEOUT_MS) {
            leader = null;
        }
        if (leader != null && now >= fetchAtMs) {
            fetchAtMs = now + RETRY_MS;
            long receiving = chunks.isEmpty() ? 0 : snapshotIndex;
            links.send(leader, new Message.Fetch(request, voterRole, applied.index(), receiving, chunks.size()));
        }
    }

    /** A repeated request keeps its number, so that a slow response still counts. */
    private boolean accept(Node sender, long respondsTo, long senderTerm) {
        if (respondsTo != request || senderTerm < term) {
            return false;
        }
        request++;
        leader = sender;
        enter(senderTerm);
        responded();
        return true;
    }

    private void enter(long leaderTerm) {
        if (leaderTerm > term) {
            term = leaderTerm;
            // Another leader may encode the same snapshot differently.
            chunks.clear();
        }
    }

    private void responded() {
        heardMs = clockMs.getAsLong();
        fetchAtMs = heardMs;
    }
}
