package io.kagami.broker.cluster;

import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.ClusterRecord;
import io.kagami.broker.core.cluster.ClusterRecord.LeaderEpochRaised;
import io.kagami.broker.core.cluster.ClusterRecord.TopicConfigChanged;
import io.kagami.broker.core.cluster.ClusterRecord.TopicCreated;
import io.kagami.broker.core.cluster.ClusterRecord.TopicDeleted;
import io.kagami.broker.core.cluster.ClusterRecord.TopicGrown;
import io.kagami.broker.core.cluster.ClusterRecordCodec;
import io.kagami.broker.core.cluster.ClusterSnapshot;
import io.kagami.broker.core.cluster.ClusterState;
import io.kagami.raft.ReplicatedMachine;
import java.nio.ByteBuffer;
import java.util.ArrayList;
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

    /** Bounds what a replay of the whole log holds on to. */
    private static final int TOGETHER_MAX = 256;

    /** Hears the outcome of every applied proposal, after the listeners. */
    interface Outcomes {
        void applied(long session, long number, ClusterState before, ClusterState.Applied applied);
    }

    private record Untold(long session, long number, ClusterState before, ClusterState.Applied applied) {}

    private final Outcomes outcomes;
    private final Executor publisher;
    private final List<BiConsumer<ClusterImage, ClusterImage>> listeners = new CopyOnWriteArrayList<>();
    /** Applied, and neither the listeners nor those who wait know. */
    private final List<Untold> untold = new ArrayList<>();

    /** Whether those are topics that go. */
    private boolean deleting;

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
        boolean many = comesInNumbers(record);
        boolean deletes = record instanceof TopicDeleted;
        // never told together: a topic that goes and one that comes, perhaps under its name
        if (!many || deletes != deleting) {
            applied();
        }
        deleting = deletes;
        untold.add(new Untold(session, number, latest, applied));
        latest = applied.state();
        if (!many || untold.size() >= TOGETHER_MAX) {
            applied();
        }
    }

    /**
     * Topics are created, changed and deleted, and leader epochs raised, by the thousand: those that became durable together are told
     * together, so that hundreds of logs are made or deleted at once. Every other change is told by itself.
     */
    private static boolean comesInNumbers(ClusterRecord record) {
        return record instanceof TopicCreated
                || record instanceof TopicGrown
                || record instanceof TopicConfigChanged
                || record instanceof TopicDeleted
                || record instanceof LeaderEpochRaised;
    }

    @Override
    public void applied() {
        if (untold.isEmpty()) {
            return;
        }
        List<Untold> told = List.copyOf(untold);
        untold.clear();
        ClusterState before = told.get(0).before();
        ClusterState after = latest;
        boolean changed =
                told.stream().anyMatch(each -> each.applied().refusal().isEmpty());
        publisher.execute(() -> {
            if (changed) {
                publish(before, after);
            } else {
                state = after;
                waiters.reached(after.index());
            }
            told.forEach(each -> outcomes.applied(each.session(), each.number(), each.before(), each.applied()));
        });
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
