package io.kagami.broker.security.auth;

import io.kagami.broker.network.CloseConnection;
import io.kagami.protocol.platform.Platform;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads for the blocking login steps of one mechanism on one listener, so that a slow plug-in delays no other. Thread-safe.
 * The newest step runs first: under overload, the oldest would expire while it runs, and so would each one after it.
 */
final class LoginPool implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LoginPool.class);
    private static final int QUEUED_BYTES_MAX = 16 << 20;
    private static final int STEP_BYTES = 1024;
    /** Lets the login's own deadline pass first, which audits the cause. */
    private static final long GRACE_MS = 200;
    /** A step that ignores its interrupt keeps its thread. No step starts while this many do. */
    private static final int HUNG_MAX = 256;

    private final String name;
    private final int runningMax;
    private final long timeoutMs;
    private final ClassLoader classLoader;
    private final ExecutorService threads;
    private final Deque<Step<?>> waiting = new ArrayDeque<>();
    private int queuedBytes;
    private int running;
    private int hung;

    /** @param timeoutMs after which a running step is interrupted, and another takes its place */
    LoginPool(String name, int runningMax, long timeoutMs, ClassLoader classLoader) {
        this.name = name;
        this.runningMax = runningMax;
        this.timeoutMs = timeoutMs;
        this.classLoader = classLoader;
        this.threads = Executors.newCachedThreadPool(new DefaultThreadFactory("login-" + name, true));
    }

    /** Returns empty if too many steps are waiting. Completing the future drops a step that has not started. */
    synchronized <T> Optional<CompletableFuture<T>> submit(int tokenBytes, Supplier<T> action) {
        Step<T> step = new Step<>(tokenBytes + STEP_BYTES, action);
        if (queuedBytes + step.bytes > QUEUED_BYTES_MAX) {
            return Optional.empty();
        }
        queuedBytes += step.bytes;
        waiting.addLast(step);
        step.result.whenComplete((value, failure) -> drop(step));
        startWaiting();
        return Optional.of(step.result);
    }

    private synchronized void drop(Step<?> step) {
        if (step.task == null && waiting.remove(step)) {
            queuedBytes -= step.bytes;
        }
    }

    private void startWaiting() {
        while (running < runningMax && hung < HUNG_MAX && !waiting.isEmpty() && !threads.isShutdown()) {
            Step<?> step = waiting.removeLast();
            queuedBytes -= step.bytes;
            step.task = threads.submit(step);
            running++;
        }
    }

    private synchronized void abandon(Step<?> step) {
        if (step.finished) {
            return;
        }
        step.abandoned = true;
        // The client is to retry, whatever the plug-in makes of the interrupt.
        step.result.completeExceptionally(new CloseConnection("the login has timed out"));
        step.task.cancel(true);
        running--;
        hung++;
        if (hung == HUNG_MAX) {
            LOG.error(
                    "{} admits no logins until one of {} hung calls returns; check its plug-in and identity provider, or restart the node",
                    name,
                    hung);
        } else if (hung == 1) {
            LOG.warn(
                    "A login on {} has run for {} ms and is interrupted; check its plug-in and identity provider",
                    name,
                    timeoutMs);
        }
        startWaiting();
    }

    private synchronized void finish(Step<?> step) {
        step.finished = true;
        if (step.abandoned) {
            hung--;
        } else {
            running--;
        }
        startWaiting();
    }

    @Override
    public synchronized void close() {
        threads.shutdownNow();
    }

    private final class Step<T> implements Runnable {
        private final int bytes;
        private final Supplier<T> action;
        private final CompletableFuture<T> result = new CompletableFuture<>();
        /** Null while the step waits. */
        private Future<?> task;

        private boolean abandoned;
        private boolean finished;

        Step(int bytes, Supplier<T> action) {
            this.bytes = bytes;
            this.action = action;
        }

        @Override
        public void run() {
            Future<?> timeout = Platform.current().schedule(() -> abandon(this), timeoutMs + GRACE_MS);
            try {
                Thread.currentThread().setContextClassLoader(classLoader);
                result.complete(action.get());
            } catch (Throwable thrown) {
                result.completeExceptionally(thrown);
            } finally {
                timeout.cancel(false);
                finish(this);
            }
        }
    }
}
