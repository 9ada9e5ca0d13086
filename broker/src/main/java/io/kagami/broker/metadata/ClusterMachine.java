package io.kagami.broker.metadata;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ClusterRecordCodec;
import io.kagami.broker.metadata.core.ClusterSnapshot;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.Uuids;
import io.kagami.raft.Node;
import io.kagami.raft.ReplicatedMachine;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;

/**
 * The metadata as the raft log's state machine. An entry is {@code int64 session | int64 number | record}: the first two name the
 * proposal for the one who waits for its outcome. Records are applied on the Raft loop, and published to listeners on another thread.
 *
 * <p>The Raft loop never waits for the listeners. When they are far behind, all further records are merged into one change, so a listener must
 * be right for any two images, as after a snapshot.
 */
final class ClusterMachine implements ReplicatedMachine {
    static final int PROPOSAL_BYTES = 16;

    /** Publications that may wait for the publisher; each holds two images. */
    static final int WAITING_MAX = 256;

    /** Hears the outcome of every applied proposal, after the listeners. */
    interface Outcomes {
        void applied(long session, long number, ClusterState before, ClusterState.Applied applied);

        /** Whether the outcome must be kept until the listeners have run. */
        default boolean awaits(long session, long number) {
            return true;
        }
    }

    private final Outcomes outcomes;
    private final Executor publisher;
    private final List<BiConsumer<ClusterImage, ClusterImage>> listeners = new CopyOnWriteArrayList<>();
    /** The latest records, which further ones may join; null before the first. Used on the Raft loop. */
    private Publication newest;
    /** Whether the publisher has been given {@link #newest}. */
    private boolean submitted = true;

    private final AtomicInteger waiting = new AtomicInteger();
    private final int waitingMax;
    private final IndexWaiters waiters = new IndexWaiters();

    private BiConsumer<ClusterImage, ClusterImage> preparation = (before, after) -> {};
    /** What is applied. Written on the Raft loop. */
    private volatile ClusterState latest = ClusterState.EMPTY;
    /** What everybody sees: applied, and prepared for. */
    private volatile ClusterState state = ClusterState.EMPTY;

    ClusterMachine(Outcomes outcomes, Executor publisher) {
        this(outcomes, publisher, WAITING_MAX);
    }

    ClusterMachine(Outcomes outcomes, Executor publisher, int waitingMax) {
        this.waitingMax = waitingMax;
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
        List<Publication.Outcome> awaited = outcomes.awaits(session, number)
                ? List.of(new Publication.Outcome(session, number, latest, applied))
                : List.of();
        advance(
                Publication.Kind.of(record),
                new Publication.Step(latest, applied.state(), applied.refusal().isEmpty(), awaited));
    }

    private void advance(Publication.Kind kind, Publication.Step step) {
        latest = step.after();
        boolean joined =
                newest != null && (waiting.get() >= waitingMax ? newest.merge(step) : newest.batch(kind, step));
        if (!joined) {
            applied();
            newest = new Publication(kind, step);
            waiting.incrementAndGet();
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
            publisher.execute(() -> {
                waiting.decrementAndGet();
                publish(publication.take());
            });
        }
    }

    private void publish(Publication.Step step) {
        if (step.changed()) {
            preparation.accept(step.before(), step.after());
            state = step.after();
            listeners.forEach(listener -> listener.accept(step.before(), step.after()));
        } else {
            state = step.after();
        }
        waiters.reached(step.after().index());
        step.outcomes().forEach(each -> outcomes.applied(each.session(), each.number(), each.before(), each.applied()));
    }

    /** See {@link Cluster#published}. */
    CompletionStage<Void> published(long index) {
        return waiters.await(index);
    }

    /** The registration rules decide which process holds a node id, so a duplicate never displaces a voter. */
    @Override
    public boolean accepts(Node node) {
        return latest.brokers()
                .node(node.id())
                .filter(holder ->
                        Uuids.toJava(holder.registration().directoryId()).equals(node.directoryId()))
                .isPresent();
    }

    @Override
    public byte[] snapshot() {
        return ClusterSnapshot.encode(latest);
    }

    @Override
    public void restore(long index, byte[] snapshot) {
        ClusterState restored = ClusterSnapshot.decode(snapshot);
        if (restored.index() > index) {
            throw new IllegalStateException(
                    "a snapshot of index " + index + " holds metadata of index " + restored.index());
        }
        advance(Publication.Kind.SINGLE, new Publication.Step(latest, restored, true, List.of()));
    }
}
