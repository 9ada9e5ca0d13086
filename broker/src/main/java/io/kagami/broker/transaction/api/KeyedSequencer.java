package io.kagami.broker.transaction.api;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Supplier;

/** Runs asynchronous tasks one at a time per key, in submission order. Thread-safe. */
final class KeyedSequencer<K> {
    /** The newest of each key, until it has ended. */
    private final ConcurrentMap<K, CompletableFuture<?>> last = new ConcurrentHashMap<>();

    /** Begins when all that was asked for this key before has ended, well or badly; ends as {@code work} does. */
    <T> CompletableFuture<T> take(K key, Supplier<CompletionStage<T>> work) {
        CompletableFuture<T> mine = new CompletableFuture<>();
        CompletableFuture<?> before = last.put(key, mine);
        if (before == null) {
            begin(key, work, mine);
        } else {
            before.whenComplete((done, failure) -> begin(key, work, mine));
        }
        return mine;
    }

    private <T> void begin(K key, Supplier<CompletionStage<T>> work, CompletableFuture<T> mine) {
        CompletionStage<T> begun;
        try {
            begun = work.get();
        } catch (RuntimeException | Error e) {
            begun = CompletableFuture.failedFuture(e);
        }
        begun.whenComplete((value, failure) -> {
            last.remove(key, mine);
            if (failure == null) {
                mine.complete(value);
            } else {
                mine.completeExceptionally(failure);
            }
        });
    }
}
