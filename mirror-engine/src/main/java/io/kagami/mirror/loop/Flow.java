package io.kagami.mirror.loop;

import io.kagami.protocol.platform.Pacer;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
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
    static final long SLICE_MS = 2;

    /** A slice grows by its usual size for every so long that it has waited for its turn. */
    static final long WAIT_MS_PER_SLICE = 4 * SLICE_MS;

    static final int SLICES_JOINED_MAX = 100;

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
     * For work on each of many topics or groups, which in one task would hold up the fetches. A slice ends after a number of items or a time. The first runs
     * within this call, and each further one is a task of its own, as is what follows them. On a crowded loop the slices grow, so that the work still ends soon.
     *
     * @param items must tolerate what other tasks change between two slices
     */
    public <T> CompletableFuture<Void> inSlices(Iterable<T> items, Consumer<? super T> work) {
        return attempt(() -> {
            Iterator<T> rest = items.iterator();
            long firstEndedMs = slice(rest, work, 1);
            return !rest.hasNext()
                    ? CompletableFuture.<Void>completedFuture(null)
                    : on(CompletableFuture.completedFuture(firstEndedMs))
                            .thenCompose(first -> iterate(first, endedMs -> !rest.hasNext(), endedMs -> {
                                long turns = (loop.elapsedMs() - endedMs) / WAIT_MS_PER_SLICE;
                                return CompletableFuture.completedFuture(
                                        slice(rest, work, Math.clamp(turns, 1, SLICES_JOINED_MAX)));
                            }))
                            .<Void>thenApply(endedMs -> null);
        });
    }

    /** As {@link #inSlices}, for steps of which each may visit all topics. */
    public CompletableFuture<Void> inSteps(Runnable... steps) {
        return inSlices(List.of(steps), Runnable::run);
    }

    /** Returns when it has ended. */
    private <T> long slice(Iterator<T> rest, Consumer<? super T> work, int size) {
        long nowMs = loop.elapsedMs();
        long deadlineMs = nowMs + size * SLICE_MS;
        for (int left = size * SLICE_ITEMS; left > 0 && nowMs < deadlineMs && rest.hasNext(); left--) {
            work.accept(rest.next());
            nowMs = loop.elapsedMs();
        }
        return nowMs;
    }

    /** See {@link Pacer#each}. The tasks may complete on any thread. */
    public <T, R> CompletableFuture<List<R>> each(
            Collection<T> items, int limit, Function<T, ? extends CompletionStage<R>> task) {
        return Pacer.each(items, limit, item -> resume(task.apply(item)));
    }

    /** As {@link #each}, but it starts no task after this time, and completes then at the latest. Running tasks are not cancelled. */
    public <T> CompletableFuture<?> eachWithin(
            long ms,
            CompletionStage<? extends Collection<T>> items,
            int limit,
            Function<T, ? extends CompletionStage<Void>> task) {
        long deadlineMs = loop.elapsedMs() + ms;
        Function<T, CompletionStage<Void>> inTime =
                item -> loop.elapsedMs() < deadlineMs ? task.apply(item) : CompletableFuture.completedFuture(null);
        return within(ms, items.thenCompose(all -> each(all, limit, inTime)), List.of());
    }

    /** Runs one task at a time. The callers that arrive during a run share the next, so each is served by a run that began after its call. */
    public static final class Shared {
        private final Gate turns;

        /** Null unless a caller waits for a run to begin. */
        private CompletableFuture<Void> next;

        public Shared(Flow flow) {
            this.turns = new Gate(flow, 1);
        }

        /** @param task must be the same for all callers */
        public CompletableFuture<Void> run(Supplier<? extends CompletionStage<?>> task) {
            if (next != null) {
                return next;
            }
            CompletableFuture<Void> ended = new CompletableFuture<>();
            next = ended;
            Stages.forward(
                    turns.<Void>run(() -> {
                        next = null;
                        return task.get().<Void>thenApply(result -> null);
                    }),
                    ended);
            return ended;
        }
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
