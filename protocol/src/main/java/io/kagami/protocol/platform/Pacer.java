package io.kagami.protocol.platform;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Keeps a bounded number of asynchronous tasks in flight, and starts the next as soon as one ends. Used on one thread, on which the tasks must complete. */
public final class Pacer<T, R> {
    private final Iterator<T> waiting;
    private final int limit;
    private final Function<T, ? extends CompletionStage<R>> task;
    private final List<CompletableFuture<R>> started = new ArrayList<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private int inFlight;

    /** Keeps tasks that end immediately from recursing. */
    private boolean starting;

    private Pacer(Iterator<T> waiting, int limit, Function<T, ? extends CompletionStage<R>> task) {
        this.waiting = waiting;
        this.limit = limit;
        this.task = task;
    }

    /** Completes after all tasks, with their results in the order of the items. A task that fails or throws does not stop the others, but fails the result. */
    public static <T, R> CompletableFuture<List<R>> each(
            Collection<T> items, int limit, Function<T, ? extends CompletionStage<R>> task) {
        Pacer<T, R> pacer = new Pacer<>(new ArrayList<>(items).iterator(), limit, task);
        pacer.start();
        return pacer.ended.thenCompose(all -> Tasks.all(pacer.started));
    }

    private void start() {
        starting = true;
        while (inFlight < limit && waiting.hasNext()) {
            inFlight++;
            CompletableFuture<R> result =
                    CompletableFuture.completedFuture(waiting.next()).thenCompose(task);
            started.add(result);
            result.whenComplete((value, failure) -> onEnd());
        }
        starting = false;
        if (inFlight == 0) {
            ended.complete(null);
        }
    }

    private void onEnd() {
        inFlight--;
        if (!starting) {
            start();
        }
    }
}
