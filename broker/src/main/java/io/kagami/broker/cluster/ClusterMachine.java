package io.kagami.broker.cluster;

import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.ClusterRecord;
import io.kagami.broker.core.cluster.ClusterRecordCodec;
import io.kagami.broker.core.cluster.ClusterSnapshot;
import io.kagami.broker.core.cluster.ClusterState;
import io.kagami.raft.ReplicatedMachine;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;

/**
 * The metadata as the raft log's state machine. An entry is {@code int64 session | int64 number | record}: the first two name the
 * proposal for the one who waits for its outcome. Records are applied on the Raft loop, and published to listeners on another thread.
 */
final class ClusterMachine implements ReplicatedMachine {
    static final int PROPOSAL_BYTES = 16;

    /** Hears the outcome of every applied proposal, after the listeners. */
    interface Outcomes {
        void applied(long session, long number, ClusterState before, ClusterState.Applied applied);
    }

    private final Outcomes outcomes;
    private final Executor publisher;
    private final List<BiConsumer<ClusterImage, ClusterImage>> listeners = new CopyOnWriteArrayList<>();
    /** The latest records, which further ones may join; null after a snapshot. Used on the Raft loop. */
    private Publication newest;
    /** Whether the publisher has been given {@link #newest}. */
    private boolean submitted = true;

    private final IndexWaiters waiters = new IndexWaiters();

    private BiConsumer<ClusterImage, ClusterImage> preparation = (before, after) -> {};
    /** What is applied. Written on the Raft loop. */
    private volatile ClusterState latest = ClusterState.EMPTY;
    /** What everybody sees: applied, and prepared for. */
    private volatile ClusterState state = ClusterState.EMPTY;

    ClusterMachine(Outcomes outcomes, Executor publisher) {
        this.publisher = publisher;
        this.outcomes = outcomes;
    }

    ClusterState state() {
        return state;
    }

    ClusterState latest() {
        return latest;
    }

    /** On the publisher. The state is seen by others when this has returned; only the last one that is given counts. */
    void prepare(BiConsumer<ClusterImage, ClusterImage> first) {
        first.accept(ClusterState.EMPTY, state);
        preparation = first;
    }

    /** On the publisher. */
    void listen(BiConsumer<ClusterImage, ClusterImage> listener) {
        listener.accept(ClusterState.EMPTY, state);
        listeners.add(listener);
    }

    @Override
    public void apply(long index, byte[] entry) {
        ByteBuffer bytes = ByteBuffer.wrap(entry);
        long session = bytes.getLong();
        long number = bytes.getLong();
        ClusterRecord record;
        ClusterState.Applied applied;
        try {
            record = ClusterRecordCodec.decode(bytes);
            applied = latest.apply(index, record);
        } catch (IllegalStateException e) {
            throw new IllegalStateException("entry " + index + " of the metadata log: " + e.getMessage(), e);
        }
        Publication.Kind kind = Publication.Kind.of(record);
        Publication.Entry next = new Publication.Entry(session, number, latest, applied);
        latest = applied.state();
        if (newest == null || !newest.add(kind, next)) {
            applied();
            newest = new Publication(kind, next);
            submitted = false;
        }
        if (kind == Publication.Kind.SINGLE) {
            applied();
        }
    }

    @Override
    public void applied() {
        if (!submitted) {
            submitted = true;
            Publication publication = newest;
            publisher.execute(() -> publish(publication.take()));
        }
    }

    private void publish(List<Publication.Entry> entries) {
        ClusterState after = entries.get(entries.size() - 1).applied().state();
        if (entries.stream().anyMatch(each -> each.applied().refusal().isEmpty())) {
            publish(entries.get(0).before(), after);
        } else {
            state = after;
            waiters.reached(after.index());
        }
        entries.forEach(each -> outcomes.applied(each.session(), each.number(), each.before(), each.applied()));
    }

    private void publish(ClusterState before, ClusterState after) {
        preparation.accept(before, after);
        state = after;
        listeners.forEach(listener -> listener.accept(before, after));
        waiters.reached(after.index());
    }

    /** See {@link Cluster#published}. */
    CompletionStage<Void> published(long index) {
        return waiters.await(index);
    }

    @Override
    public byte[] snapshot() {
        return ClusterSnapshot.encode(latest);
    }

    @Override
    public void restore(long index, byte[] snapshot) {
        applied();
        newest = null;
        ClusterState before = latest;
        ClusterState restored = ClusterSnapshot.decode(snapshot);
        if (restored.index() > index) {
            throw new IllegalStateException(
                    "a snapshot of index " + index + " holds metadata of index " + restored.index());
        }
        latest = restored;
        publisher.execute(() -> publish(before, restored));
    }
}
