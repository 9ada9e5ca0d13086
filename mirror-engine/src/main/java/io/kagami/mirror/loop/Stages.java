package io.kagami.mirror.loop;

import io.kagami.protocol.Causes;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** Converts the callbacks of a mirror's loop to the stages that calls between nodes return. */
public final class Stages {
    private Stages() {}

    /** Starts work that completes the given future. */
    public static <T> CompletableFuture<T> of(Consumer<CompletableFuture<T>> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        work.accept(result);
        return result;
    }

    /** Runs the work within this call. */
    public static CompletionStage<Void> after(Runnable work) {
        work.run();
        return CompletableFuture.completedFuture(null);
    }

    /** Completes {@code target} as {@code source} completes, with an unwrapped failure. */
    public static <T> void forward(CompletionStage<? extends T> source, CompletableFuture<T> target) {
        source.whenComplete((value, failure) -> {
            if (failure == null) {
                target.complete(value);
            } else {
                target.completeExceptionally(Causes.of(failure));
            }
        });
    }
}
