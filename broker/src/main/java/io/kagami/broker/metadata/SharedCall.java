package io.kagami.broker.metadata;

import io.kagami.mirror.loop.Stages;
import io.kagami.protocol.platform.Tasks;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/**
 * Makes one call at a time; the requests that arrive during it share the next. Each request is thus served by a call that began after it. Thread-safe.
 */
public final class SharedCall<T, R> {
    private record Request<T, R>(T item, CompletableFuture<R> result) {}

    private final Function<List<T>, CompletionStage<R>> call;
    private final int itemsMax;
    private final ToLongFunction<R> lingerMs;
    private final Deque<Request<T, R>> queue = new ArrayDeque<>();
    private boolean running;

    /** @param call gets the items in the order of their requests, including duplicates */
    public SharedCall(Function<List<T>, CompletionStage<R>> call) {
        this(call, Integer.MAX_VALUE, result -> 0);
    }

    /** @param lingerMs how long the next call waits after a result, unless {@code itemsMax} items are waiting already */
    public SharedCall(Function<List<T>, CompletionStage<R>> call, int itemsMax, ToLongFunction<R> lingerMs) {
        this.call = call;
        this.itemsMax = itemsMax;
        this.lingerMs = lingerMs;
    }

    /** For a call that needs no items. */
    public CompletionStage<R> request() {
        return request(null);
    }

    public CompletionStage<R> request(T item) {
        Request<T, R> request = new Request<>(item, new CompletableFuture<>());
        synchronized (this) {
            queue.add(request);
        }
        next();
        return request.result();
    }

    private synchronized List<Request<T, R>> take() {
        List<Request<T, R>> batch = new ArrayList<>();
        while (!running && !queue.isEmpty() && batch.size() < itemsMax) {
            batch.add(queue.remove());
        }
        running |= !batch.isEmpty();
        return batch;
    }

    private void next() {
        List<Request<T, R>> batch = take();
        if (batch.isEmpty()) {
            return;
        }
        List<T> items = batch.stream().map(Request::item).toList();
        CompletionStage<R> outcome = CompletableFuture.completedFuture(items).thenCompose(call);
        outcome.whenComplete((result, failure) -> {
            long delayMs = failure != null || isNextFull() ? 0 : lingerMs.applyAsLong(result);
            if (delayMs == 0) {
                resume();
            } else {
                Tasks.delayed(delayMs).execute(this::resume);
            }
            batch.forEach(request -> Stages.forward(outcome, request.result()));
        });
    }

    private synchronized boolean isNextFull() {
        return queue.size() >= itemsMax;
    }

    private void resume() {
        synchronized (this) {
            running = false;
        }
        next();
    }
}
