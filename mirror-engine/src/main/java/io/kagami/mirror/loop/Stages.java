package io.kagami.mirror.loop;

import io.kagami.protocol.Causes;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;

/** Combines stages. A dependent stage wraps a failure, so these methods unwrap it. */
public final class Stages {
    private Stages() {}

    /** Continues with one of two steps. Unlike with {@code thenCompose} and {@code exceptionally}, the second never gets a failure of the first. */
    public static <T, R> CompletableFuture<R> branch(
            CompletionStage<T> stage,
            Function<T, CompletionStage<R>> onValue,
            Function<Throwable, CompletionStage<R>> onFailure) {
        return map(stage, onValue, onFailure).thenCompose(Function.identity());
    }

    /** As {@link #branch}, for steps that need not wait. */
    public static <T, R> CompletableFuture<R> map(
            CompletionStage<T> stage, Function<T, R> onValue, Function<Throwable, R> onFailure) {
        return stage.handle((value, failure) ->
                        failure == null ? onValue.apply(value) : onFailure.apply(Causes.of(failure)))
                .toCompletableFuture();
    }

    /** Passes the stage's outcome to one of the consumers, and then succeeds. */
    public static <T> CompletableFuture<Void> accept(
            CompletionStage<T> stage, Consumer<T> onValue, Consumer<Throwable> onFailure) {
        return stage.<Void>handle((value, failure) -> {
                    if (failure == null) {
                        onValue.accept(value);
                    } else {
                        onFailure.accept(Causes.of(failure));
                    }
                    return null;
                })
                .toCompletableFuture();
    }

    /** Runs the work within this call. */
    public static CompletableFuture<Void> after(Runnable work) {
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
