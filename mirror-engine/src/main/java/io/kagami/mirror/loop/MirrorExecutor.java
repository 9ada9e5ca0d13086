package io.kagami.mirror.loop;

import io.kagami.protocol.Causes;
import io.kagami.protocol.client.Reply;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** Runs a mirror's tasks one at a time. {@link MirrorLoop} does so on a thread. */
public interface MirrorExecutor {
    /** Queues a task behind those posted earlier. Any thread may call this. */
    default void post(Runnable task) {
        post(task, () -> {});
    }

    /** @param dropped runs instead of the task, on any thread, if the executor has ended */
    void post(Runnable task, Runnable dropped);

    /** Schedules a task. Must be called on the loop. */
    Cancel after(long delayMs, Runnable task);

    /** Wall-clock time, for values that are shown or stored. It can jump. */
    long nowMs();

    /** Monotonic time, for intervals and deadlines. All mirrors share its origin. */
    long elapsedMs();

    /** Uniform in [0, 1). */
    double jitter();

    boolean inLoop();

    /** Runs exactly one of the consumers as a later task, when the stage has completed. The failure is unwrapped. A {@link Reply} that no task will take is closed. */
    default <T> void onComplete(CompletionStage<T> stage, Consumer<T> ok, Consumer<Throwable> failed) {
        stage.whenComplete((value, failure) -> {
            if (failure != null) {
                post(() -> failed.accept(Causes.of(failure)));
            } else if (value instanceof Reply reply) {
                post(() -> ok.accept(value), reply::close);
            } else {
                post(() -> ok.accept(value));
            }
        });
    }

    /**
     * Ends a chain of stages. As {@link #onComplete}, but the consumer runs within the completion if that happens on the loop, and within this call if it has
     * happened already. The future would hide an exception of the consumer, so a task of the loop throws it again.
     */
    default <T> void whenDone(CompletionStage<T> stage, Consumer<T> ok, Consumer<Throwable> failed) {
        stage.whenComplete((value, failure) -> {
            if (inLoop()) {
                Stages.accept(stage, ok, failed).exceptionally(bug -> {
                    post(() -> unexpected(bug));
                    return null;
                });
            } else {
                onComplete(stage, ok, failed);
            }
        });
    }

    /** For a stage that fails only because of a bug. */
    default <T> void whenDone(CompletionStage<T> stage, Consumer<T> ok) {
        whenDone(stage, ok, MirrorExecutor::unexpected);
    }

    private static void unexpected(Throwable bug) {
        throw new IllegalStateException("a chain of stages has failed", Causes.of(bug));
    }

    /** Cancels a scheduled task, unless it has already run. */
    interface Cancel {
        void cancel();
    }
}
