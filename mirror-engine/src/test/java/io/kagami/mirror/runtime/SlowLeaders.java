package io.kagami.mirror.runtime;

import io.kagami.mirror.MirrorExecutor;
import io.kagami.mirror.status.PartitionLeaders;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Delays requests to the partition leaders and their responses, in order, as a connection to another broker would. */
final class SlowLeaders implements InvocationHandler {
    private final PartitionLeaders leaders;
    private final MirrorExecutor executor;
    private final LongSupplier delayMs;
    private long lastDeliveryMs;

    private SlowLeaders(PartitionLeaders leaders, MirrorExecutor executor, LongSupplier delayMs) {
        this.leaders = leaders;
        this.executor = executor;
        this.delayMs = delayMs;
    }

    static PartitionLeaders of(PartitionLeaders leaders, MirrorExecutor executor, LongSupplier delayMs) {
        return (PartitionLeaders) Proxy.newProxyInstance(
                PartitionLeaders.class.getClassLoader(),
                new Class<?>[] {PartitionLeaders.class},
                new SlowLeaders(leaders, executor, delayMs));
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) {
        Object[] delayed = arguments == null
                ? null
                : Arrays.stream(arguments).map(this::delayIfCallback).toArray();
        deliver(() -> {
            try {
                method.invoke(leaders, delayed);
            } catch (ReflectiveOperationException e) {
                throw new LinkageError(e.getMessage(), e);
            }
        });
        return null;
    }

    private Object delayIfCallback(Object argument) {
        if (argument instanceof Runnable callback) {
            return (Runnable) () -> deliver(callback);
        }
        return argument instanceof Consumer<?> callback ? delay(callback) : argument;
    }

    private <T> Consumer<T> delay(Consumer<T> callback) {
        return response -> deliver(() -> callback.accept(response));
    }

    private void deliver(Runnable message) {
        lastDeliveryMs = Math.max(lastDeliveryMs, executor.elapsedMs() + delayMs.getAsLong());
        executor.after(lastDeliveryMs - executor.elapsedMs(), message);
    }
}
