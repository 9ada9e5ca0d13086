package io.kagami.raft.group;

import io.kagami.raft.Node;
import io.kagami.raft.Quorum;
import io.kagami.raft.core.Snapshot;
import io.kagami.raft.wire.Message;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/** Serves committed entries and snapshots to observers, for the leader of one term. A request waits until there is something to send. */
public final class Feed {
    private static final long WAIT_MS = 500;
    private static final long FORGET_MS = 300_000;
    private static final int OBSERVERS_MAX = 1024;

    private record Request(Message.Fetch fetch, long receivedMs, boolean open) {}

    private final long term;
    private final AppliedLog applied;
    private final Links links;
    private final int chunkBytes;
    private final LongSupplier clockMs;
    /** The last request by node without its address, oldest first. */
    private final Map<Node, Request> requests = new LinkedHashMap<>();

    public Feed(long term, AppliedLog applied, Links links, int chunkBytes, LongSupplier clockMs) {
        this.term = term;
        this.applied = applied;
        this.links = links;
        this.chunkBytes = chunkBytes;
        this.clockMs = clockMs;
    }

    public void receive(Node observer, Message.Fetch fetch) {
        Node key = observer.withAddress("");
        Request last = requests.get(key);
        if (last != null && last.open() && isLate(fetch, last.fetch())) {
            return;
        }
        requests.remove(key);
        requests.put(key, new Request(fetch, clockMs.getAsLong(), true));
        if (requests.size() > OBSERVERS_MAX) {
            requests.remove(requests.keySet().iterator().next());
        }
    }

    /** Request numbers start at random in each run of an observer, so only a slightly lower one is known to be older. */
    private static boolean isLate(Message.Fetch fetch, Message.Fetch last) {
        long behind = last.request() - fetch.request();
        return behind >= 0 && behind < Integer.MAX_VALUE;
    }

    public void work() {
        long now = clockMs.getAsLong();
        requests.values().removeIf(request -> now - request.receivedMs() >= FORGET_MS);
        for (Map.Entry<Node, Request> each : requests.entrySet()) {
            Request request = each.getValue();
            boolean due = request.fetch().appliedIndex() < applied.index() || now - request.receivedMs() >= WAIT_MS;
            if (request.open() && due) {
                links.send(each.getKey(), respond(request.fetch()));
                each.setValue(new Request(request.fetch(), request.receivedMs(), false));
            }
        }
    }

    /** Stops listing a node that has become a voter. */
    void forget(Node node) {
        requests.remove(node.withAddress(""));
    }

    public List<Quorum.Peer> observers() {
        return requests.entrySet().stream()
                .map(each -> new Quorum.Peer(
                        links.current(each.getKey()),
                        each.getValue().fetch().appliedIndex(),
                        links.silentMs(each.getKey())))
                .toList();
    }

    /** The node must be one of {@link #observers}. */
    boolean hasVoterRole(Node observer) {
        return requests.get(observer.withAddress("")).fetch().voterRole();
    }

    private Message respond(Message.Fetch fetch) {
        if (applied.hasEntriesAfter(fetch.appliedIndex())) {
            return new Message.Entries(
                    fetch.request(), term, applied.index(), applied.entriesAfter(fetch.appliedIndex(), chunkBytes));
        }
        Snapshot snapshot = applied.latestSnapshot();
        List<ByteBuffer> chunks = snapshot.chunks(chunkBytes);
        int number = fetch.snapshotIndex() == snapshot.index() && fetch.chunk() < chunks.size() ? fetch.chunk() : 0;
        return new Message.Chunk(
                fetch.request(),
                term,
                snapshot.index(),
                snapshot.term(),
                snapshot.membership(),
                number,
                chunks.size(),
                chunks.get(number));
    }
}
