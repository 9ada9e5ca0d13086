package io.kagami.mirror;

import io.kagami.protocol.Causes;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** Runs a mirror's tasks one at a time. {@link MirrorLoop} does so on a thread; the simulation uses a seeded order and a virtual clock. */
public interface MirrorExecutor {
    /** Queues a task behind those posted earlier. Any thread may call this. */
    void post(Runnable task);

    /** Schedules a task. Must be called on the loop. */
    Cancel after(long delayMs, Runnable task);

    /** Wall-clock time, for values that are shown or stored. It can jump. */
    long nowMs();

    /** Monotonic time, for intervals and deadlines. All mirrors share its origin. */
    default long elapsedMs() {
        return nowMs();
    }

    /** Uniform in [0, 1). */
    double jitter();

    boolean inLoop();

    /** Runs exactly one of the consumers as a later task, when the stage has completed. The failure is unwrapped. */
    default <T> void onComplete(CompletionStage<T> stage, Consumer<T> ok, Consumer<Throwable> failed) {
        stage.whenComplete((value, failure) -> post(() -> {
            if (failure != null) {
                failed.accept(Causes.of(failure));
            } else {
                ok.accept(value);
            }
        }));
    }

    /** Cancels a scheduled task, unless it has already run. */
    interface Cancel {
        void cancel();
    }
}
