package io.kagami.mirror.loop;

import io.kagami.protocol.platform.Pacer;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Chains steps on a mirror's loop. Every future that it returns completes there, so their dependents may use the loop's state. A chain ends
 * silently with its executor. Used on that loop only.
 */
public record Flow(MirrorExecutor loop) {
    public static final long RETRY_MS = 500;

    static final int SLICE_ITEMS = 200;

    /** Takes the stage's outcome to a later task of the loop. */
    public <T> CompletableFuture<T> on(CompletionStage<T> stage) {
        CompletableFuture<T> result = new CompletableFuture<>();
        loop.onComplete(stage, result::complete, result::completeExceptionally);
        return result;
    }

    /** As {@link #on}, but a stage that has completed already needs no later task. */
    public <T> CompletableFuture<T> resume(CompletionStage<T> stage) {
        return stage.toCompletableFuture().isDone() ? stage.toCompletableFuture() : on(stage);
    }

    public CompletableFuture<Void> delay(long ms) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop.after(ms, () -> done.complete(null));
        return done;
    }

    /** Completes with the fallback if the stage takes longer. The stage must complete on the loop, and is not cancelled. */
    public <T> CompletableFuture<T> within(long ms, CompletionStage<T> stage, T fallback) {
        CompletableFuture<T> result = new CompletableFuture<>();
        MirrorExecutor.Cancel timer = loop.after(ms, () -> result.complete(fallback));
        Stages.forward(stage.whenComplete((value, failure) -> timer.cancel()), result);
        return result;
    }

    /** Turns an exception of the step into a failed future. */
    public static <T> CompletableFuture<T> attempt(Supplier<? extends CompletionStage<T>> step) {
        return CompletableFuture.completedFuture(step).thenCompose(Supplier::get);
    }

    /** Applies the step to its own result until that is final. */
    public <T> CompletableFuture<T> iterate(T first, Predicate<T> isFinal, Function<T, CompletionStage<T>> step) {
        CompletableFuture<T> result = new CompletableFuture<>();
        iterate(first, isFinal, step, result);
        return result;
    }

    private <T> void iterate(
            T value, Predicate<T> isFinal, Function<T, CompletionStage<T>> step, CompletableFuture<T> result) {
        if (isFinal.test(value)) {
            result.complete(value);
        } else {
            loop.onComplete(
                    attempt(() -> step.apply(value)),
                    next -> iterate(next, isFinal, step, result),
                    result::completeExceptionally);
        }
    }

    /** Repeats a step after any failure but a {@link Halt}, for at most this long. */
    public <T> CompletableFuture<T> retry(long forMs, Supplier<? extends CompletionStage<T>> step) {
        return retry(forMs, RETRY_MS, step);
    }

    /** @param pauseMs before the first repetition; it doubles up to the usual pause */
    public <T> CompletableFuture<T> retry(long forMs, long pauseMs, Supplier<? extends CompletionStage<T>> step) {
        long deadlineMs = loop.elapsedMs() + forMs;
        return this.<T>on(attempt(step))
                .exceptionallyCompose(failure -> failure instanceof Halt || loop.elapsedMs() >= deadlineMs
                        ? CompletableFuture.failedFuture(failure)
                        : delay(pauseMs)
                                .thenCompose(later ->
                                        retry(deadlineMs - loop.elapsedMs(), Math.min(RETRY_MS, 2 * pauseMs), step)));
    }

    /**
     * For work on each of many topics, which in one task would hold up the fetches. Each of several slices is a task of its own, and so is what follows them.
     * A single slice runs within this call.
     */
    public <T> CompletableFuture<Void> inSlices(List<T> items, Consumer<T> work) {
        if (items.size() <= SLICE_ITEMS) {
            return attempt(() -> Stages.after(() -> items.forEach(work)));
        }
        return on(CompletableFuture.completedFuture(0))
                .thenCompose(first -> iterate(first, from -> from == items.size(), from -> {
                    int to = Math.min(items.size(), from + SLICE_ITEMS);
                    items.subList(from, to).forEach(work);
                    return CompletableFuture.completedFuture(to);
                }))
                .thenApply(end -> null);
    }

    /** See {@link Pacer#each}. The tasks may complete on any thread. */
    public <T, R> CompletableFuture<List<R>> each(
            Collection<T> items, int limit, Function<T, ? extends CompletionStage<R>> task) {
        return Pacer.each(items, limit, item -> resume(task.apply(item)));
    }

    /** Runs a bounded number of tasks at a time, and the others in order. */
    public static final class Gate {
        private final Flow flow;
        private final Deque<Runnable> waiting = new ArrayDeque<>();
        private int free;

        public Gate(Flow flow, int limit) {
            this.flow = flow;
            this.free = limit;
        }

        public <T> CompletableFuture<T> run(Supplier<? extends CompletionStage<T>> task) {
            CompletableFuture<T> result = new CompletableFuture<>();
            waiting.add(() -> Stages.forward(
                    flow.<T>on(attempt(task)).whenComplete((value, failure) -> {
                        free++;
                        admit();
                    }),
                    result));
            admit();
            return result;
        }

        private void admit() {
            if (free > 0 && !waiting.isEmpty()) {
                free--;
                waiting.remove().run();
            }
        }
    }
}
