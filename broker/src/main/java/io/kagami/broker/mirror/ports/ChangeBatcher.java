package io.kagami.broker.mirror.ports;

import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.ReplicationChange;
import io.kagami.protocol.Causes;
import io.kagami.protocol.platform.Tasks;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Proposes the items of many partitions in few metadata records: those that arrive during one proposal share the next. Each record costs every
 * node an fsync and a publication, so in a large cluster the next record lingers unless it is full. Thread-safe.
 */
final class ChangeBatcher<T> {
    private static final int PARTITIONS_PER_LINGER_MS = 20;
    private static final long LINGER_MAX_MS = 250;

    private record Item<T>(T value, CompletableFuture<ClusterImage> applied) {}

    private final Function<List<T>, CompletionStage<ClusterImage>> proposal;
    private final Deque<Item<T>> queue = new ArrayDeque<>();
    private boolean proposing;

    ChangeBatcher(Function<List<T>, CompletionStage<ClusterImage>> proposal) {
        this.proposal = proposal;
    }

    /** Completes with the image right after the record, in which a stale item has had no effect. */
    CompletionStage<ClusterImage> submit(T value) {
        Item<T> item = new Item<>(value, new CompletableFuture<>());
        synchronized (this) {
            queue.add(item);
        }
        next();
        return item.applied();
    }

    private synchronized List<Item<T>> take() {
        List<Item<T>> batch = new ArrayList<>();
        while (!proposing && !queue.isEmpty() && batch.size() < ReplicationChange.PARTITIONS_MAX) {
            batch.add(queue.remove());
        }
        proposing |= !batch.isEmpty();
        return batch;
    }

    private void next() {
        List<Item<T>> batch = take();
        if (batch.isEmpty()) {
            return;
        }
        proposal.apply(batch.stream().map(Item::value).toList()).whenComplete((image, failure) -> {
            long lingerMs = failure == null ? lingerMs(image) : 0;
            if (lingerMs == 0) {
                resume();
            } else {
                Tasks.delayed(lingerMs).execute(this::resume);
            }
            for (Item<T> item : batch) {
                if (failure == null) {
                    item.applied().complete(image);
                } else {
                    item.applied().completeExceptionally(Causes.of(failure));
                }
            }
        });
    }

    private synchronized long lingerMs(ClusterImage image) {
        return queue.size() >= ReplicationChange.PARTITIONS_MAX
                ? 0
                : Math.min(LINGER_MAX_MS, image.partitions() / PARTITIONS_PER_LINGER_MS);
    }

    private void resume() {
        synchronized (this) {
            proposing = false;
        }
        next();
    }
}
