package io.kagami.broker.coordinator;

import io.kagami.mirror.Stages;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Makes one call at a time; the requests that arrive during it share the next. Each request is thus served by a call that began after it. Thread-safe.
 */
public final class SharedCall<K, R> {
    private record Round<K, R>(Set<K> keys, CompletableFuture<R> result) {}

    private final Function<Set<K>, CompletionStage<R>> call;
    private Round<K, R> waiting;
    private boolean running;

    public SharedCall(Function<Set<K>, CompletionStage<R>> call) {
        this.call = call;
    }

    public CompletionStage<R> request(K key) {
        return requestAll(Set.of(key));
    }

    /** For a call that needs no keys. */
    public CompletionStage<R> request() {
        return requestAll(Set.of());
    }

    private CompletionStage<R> requestAll(Set<K> keys) {
        CompletionStage<R> result = enqueue(keys);
        next();
        return result;
    }

    private synchronized CompletionStage<R> enqueue(Set<K> keys) {
        if (waiting == null) {
            waiting = new Round<>(new HashSet<>(), new CompletableFuture<>());
        }
        waiting.keys().addAll(keys);
        return waiting.result();
    }

    private void next() {
        Round<K, R> round;
        synchronized (this) {
            if (running || waiting == null) {
                return;
            }
            running = true;
            round = waiting;
            waiting = null;
        }
        CompletionStage<R> outcome =
                CompletableFuture.completedFuture(round.keys()).thenCompose(call);
        Stages.forward(outcome, round.result());
        outcome.whenComplete((value, failure) -> {
            synchronized (this) {
                running = false;
            }
            next();
        });
    }
}
