package io.kagami.broker.mirror.shard;

import io.kagami.protocol.platform.Tasks;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.IntToLongFunction;

/**
 * Sends a node's requests to the shards in rounds, with one call per shard. A request starts a round at once, unless it arrives in the pause
 * after another. A round does not wait for results, so a shard that hangs delays no other. Callers bound the number of requests. Thread-safe.
 */
public final class ShardBatcher<T, R> {
    /** A call is committed as a whole, so this bounds how far it can exceed {@link GroupCommit#BATCH_BYTES_MAX}. */
    static final int CALL_REQUESTS_MAX = 250;

    private record Queued<T, R>(T request, CompletableFuture<R> result) {}

    private final BiFunction<Integer, List<T>, CompletionStage<List<R>>> call;
    private final IntToLongFunction pauseMs;
    private Map<Integer, List<Queued<T, R>>> queued = new TreeMap<>();
    private boolean running;

    /**
     * @param call yields one result per request, in order; it must not throw
     * @param pauseMs the pause after a round that has called so many shards
     */
    public ShardBatcher(BiFunction<Integer, List<T>, CompletionStage<List<R>>> call, IntToLongFunction pauseMs) {
        this.call = call;
        this.pauseMs = pauseMs;
    }

    public CompletableFuture<R> submit(int shard, T request) {
        CompletableFuture<R> result = new CompletableFuture<>();
        synchronized (this) {
            queued.computeIfAbsent(shard, number -> new ArrayList<>()).add(new Queued<>(request, result));
            if (running) {
                return result;
            }
            running = true;
        }
        run();
        return result;
    }

    private void run() {
        while (continues()) {
            long delayMs = pauseMs.applyAsLong(flush());
            if (delayMs > 0) {
                Tasks.delayed(delayMs).execute(this::run);
                return;
            }
        }
    }

    private synchronized boolean continues() {
        running = !queued.isEmpty();
        return running;
    }

    /** Sends the queued requests now, and returns the number of their shards. */
    public int flush() {
        Map<Integer, List<Queued<T, R>>> round;
        synchronized (this) {
            round = queued;
            queued = new TreeMap<>();
        }
        round.forEach((shard, all) -> {
            for (int from = 0; from < all.size(); from += CALL_REQUESTS_MAX) {
                send(shard, all.subList(from, Math.min(all.size(), from + CALL_REQUESTS_MAX)));
            }
        });
        return round.size();
    }

    private void send(int shard, List<Queued<T, R>> batch) {
        call.apply(shard, batch.stream().map(Queued::request).toList()).whenComplete((results, failure) -> {
            for (int i = 0; i < batch.size(); i++) {
                if (failure == null) {
                    batch.get(i).result().complete(results.get(i));
                } else {
                    batch.get(i).result().completeExceptionally(failure);
                }
            }
        });
    }
}
