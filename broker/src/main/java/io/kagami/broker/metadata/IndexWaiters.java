package io.kagami.broker.metadata;

import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Those who wait for a metadata index. Thread-safe; callbacks run outside the lock. */
final class IndexWaiters {
    private final NavigableMap<Long, CompletableFuture<Void>> waiting = new TreeMap<>();
    private long reached;

    synchronized CompletionStage<Void> await(long index) {
        return index <= reached
                ? CompletableFuture.completedFuture(null)
                : waiting.computeIfAbsent(index, any -> new CompletableFuture<>());
    }

    void reached(long index) {
        List<CompletableFuture<Void>> due;
        synchronized (this) {
            reached = index;
            due = List.copyOf(waiting.headMap(index, true).values());
            waiting.headMap(index, true).clear();
        }
        due.forEach(future -> future.complete(null));
    }
}
