package io.kagami.mirror.loop;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/** A request that waits in a queue, usually to be served together with others. */
public record Pending<K, V>(K request, CompletableFuture<V> result) {
    /** Adds the request to the queue, and returns the future that its server completes. */
    public static <K, V> CompletableFuture<V> enqueue(K request, Consumer<Pending<K, V>> queue) {
        Pending<K, V> pending = new Pending<>(request, new CompletableFuture<>());
        queue.accept(pending);
        return pending.result();
    }

    public static <K, V> List<K> requests(List<Pending<K, V>> batch) {
        return batch.stream().map(Pending::request).toList();
    }

    /** Completes a batch with each request's part of their common response, or with its failure. */
    public static <K, V, R> void serve(
            List<Pending<K, V>> batch, CompletionStage<R> response, BiFunction<R, K, V> part) {
        // The dependents of a pending stage would run in reverse order.
        response.whenComplete((value, failure) -> batch.forEach(
                each -> Stages.forward(response.thenApply(all -> part.apply(all, each.request())), each.result())));
    }
}
