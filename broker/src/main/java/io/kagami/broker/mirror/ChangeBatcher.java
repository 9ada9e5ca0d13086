package io.kagami.broker.mirror;

import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.ReplicationChange;
import io.kagami.protocol.Causes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Proposes the items of many partitions in few metadata records: those that arrive during one proposal share the next. Thread-safe. */
final class ChangeBatcher<T> {
    private record Item<T>(T value, CompletableFuture<ClusterImage> applied) {}

    private final Cluster cluster;
    private final Function<List<T>, ReplicationChange> record;
    private final Deque<Item<T>> queue = new ArrayDeque<>();
    private boolean proposing;

    ChangeBatcher(Cluster cluster, Function<List<T>, ReplicationChange> record) {
        this.cluster = cluster;
        this.record = record;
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
        cluster.changeReplication(record.apply(batch.stream().map(Item::value).toList()))
                .whenComplete((image, failure) -> {
                    synchronized (this) {
                        proposing = false;
                    }
                    next();
                    for (Item<T> item : batch) {
                        if (failure == null) {
                            item.applied().complete(image);
                        } else {
                            item.applied().completeExceptionally(Causes.of(failure));
                        }
                    }
                });
    }
}
