package io.kagami.mirror.runtime;

import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.peer.OpenRequests;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Reflection;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;

/** Serves each call to a mirror on this node as a task of its loop, whichever node has made it. Thread-safe. */
final class LoopCalls {
    private final MirrorExecutor loop;
    private final OpenRequests requests = new OpenRequests();

    LoopCalls(MirrorExecutor loop) {
        this.loop = loop;
    }

    <T> CompletionStage<T> serve(Supplier<CompletionStage<T>> work) {
        return serve(response -> work.get());
    }

    private <T> CompletionStage<T> serve(Function<CompletableFuture<?>, CompletionStage<? extends T>> work) {
        CompletableFuture<T> response = new CompletableFuture<>();
        requests.add(response);
        loop.post(() -> {
            try {
                if (!response.isDone()) {
                    Stages.forward(work.apply(response), response);
                }
            } catch (Refused e) {
                response.completeExceptionally(e);
            } catch (RuntimeException e) {
                response.completeExceptionally(
                        new Refused(Errors.UNKNOWN_SERVER_ERROR.code(), "the mirror engine failed: " + e));
                throw e; // the loop logs it
            }
        });
        return response;
    }

    /**
     * A thread-safe view of an object that belongs to the loop.
     *
     * @param calls an interface whose methods return stages
     * @param target runs on the loop with the response of each call, and returns the object that serves it
     */
    <T> T view(Class<T> calls, Function<CompletableFuture<?>, T> target) {
        InvocationHandler onLoop = (proxy, method, arguments) -> serve(response ->
                (CompletionStage<?>) Reflection.call(() -> method.invoke(target.apply(response), arguments)));
        return calls.cast(Proxy.newProxyInstance(calls.getClassLoader(), new Class<?>[] {calls}, onLoop));
    }

    /** Fails the open calls, whose tasks the loop will drop. */
    void close() {
        requests.close();
    }
}
