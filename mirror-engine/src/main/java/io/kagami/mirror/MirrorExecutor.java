package io.kagami.mirror;

import io.kagami.protocol.Causes;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * The one thread of a mirror, seen from what runs on it: turns run one after another. The real one is {@link MirrorLoop}; a simulation
 * has its own, with a seeded order and a clock it moves.
 */
public interface MirrorExecutor {
    /** From any thread: runs the turn soon, after those posted before. */
    void post(Runnable turn);

    /** In a turn: runs another after the delay, unless cancelled first. */
    Cancel after(long delayMs, Runnable turn);

    /** Wall clock in ms: for what is shown or kept. Somebody may set it. */
    long nowMs();

    /** Clock in ms from an origin of its own that nobody sets: for intervals and deadlines. The same one for all mirrors. */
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

    /** Takes a delayed turn back; no effect when it has run. */
    interface Cancel {
        void cancel();
    }
}
