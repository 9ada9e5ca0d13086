package io.kagami.raft.group;

import io.kagami.raft.Node;
import io.kagami.raft.core.Progress;
import io.kagami.raft.store.RaftStore;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/** The furthest progress that this node has seen of each other member. It is stored, so that it outlasts a restart of all nodes. */
public final class PeerProgress {
    private static final long SAVE_PERIOD_MS = 200;
    private static final long FLUSH_PERIOD_MS = 5000;

    /** Progress is flushed once it has been unchanged for this long. Changes often start a copy, which a later flush would stall. */
    private static final long QUIET_MS = 500;

    private static final int NODES_MAX = 64;

    private final RaftStore store;
    private final LongSupplier clockMs;
    /** By node without its address, least recently seen first. */
    private final Map<Node, Progress> seen = new LinkedHashMap<>();

    private boolean changed;
    private boolean unflushed;
    private long saveAtMs;
    private long flushAtMs;

    public PeerProgress(RaftStore store, LongSupplier clockMs) {
        this.store = store;
        this.clockMs = clockMs;
        this.saveAtMs = clockMs.getAsLong();
        this.flushAtMs = saveAtMs + FLUSH_PERIOD_MS;
    }

    public void load() {
        store.loadPeers().forEach(this::observe);
        unflushed = changed;
        changed = false;
    }

    void observe(Progress progress) {
        Node key = progress.member().node().withAddress("");
        Progress before = seen.remove(key);
        Progress after = before == null ? progress : before.merge(progress);
        seen.put(key, after);
        changed |= !after.equals(before);
        if (seen.size() > NODES_MAX) {
            seen.remove(seen.keySet().iterator().next());
        }
    }

    /** Null if the node has never been seen as a member. */
    Progress of(Node node) {
        return seen.get(node.withAddress(""));
    }

    void saveIfDue() {
        long now = clockMs.getAsLong();
        boolean quiet = !changed && now >= saveAtMs + QUIET_MS;
        boolean flush = (changed || unflushed) && (quiet || now >= flushAtMs);
        if (flush || (changed && now >= saveAtMs)) {
            store.savePeers(List.copyOf(seen.values()), flush);
            changed = false;
            unflushed = !flush;
            saveAtMs = now + SAVE_PERIOD_MS;
            flushAtMs = flush ? now + FLUSH_PERIOD_MS : flushAtMs;
        }
    }
}
