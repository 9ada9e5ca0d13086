package io.kagami.broker.metadata;

import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread {@code metadata-loop}, which runs the listeners of the metadata. They wait for data disks, and the Raft loop must not. After a
 * task has thrown, no other one runs.
 */
final class MetadataLoop implements Executor, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MetadataLoop.class);
    private static final long CLOSE_MS = 30_000;

    /** Its queue is bounded by {@link ClusterMachine#WAITING_MAX}, and one task for each thread in {@link #await}. */
    private final ExecutorService thread = Platform.current().newPool("metadata-loop", 1);

    private final CompletableFuture<Void> failed = new CompletableFuture<>();
    private final Consumer<Throwable> fatal;

    /** Null between tasks. */
    private volatile Thread running;

    MetadataLoop(Consumer<Throwable> fatal) {
        this.fatal = fatal;
    }

    @Override
    public void execute(Runnable task) {
        try {
            thread.execute(() -> run(task));
        } catch (RejectedExecutionException e) {
            LOG.debug("A metadata change is not published: the metadata log is closed");
        }
    }

    /** Runs the task after those that are queued, and waits for it. On the loop itself it runs at once. */
    void await(Runnable task) {
        if (inLoop()) {
            task.run();
            return;
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        try {
            thread.execute(() -> run(() -> {
                task.run();
                done.complete(null);
            }));
            CompletableFuture.anyOf(done, failed).join();
        } catch (RejectedExecutionException e) {
            throw new IllegalStateException("The metadata log is closed", e);
        } catch (CompletionException e) {
            throw new IllegalStateException("A metadata listener failed", e.getCause());
        }
    }

    private boolean inLoop() {
        return Thread.currentThread().equals(running);
    }

    private void run(Runnable task) {
        if (failed.isDone()) {
            return;
        }
        running = Thread.currentThread();
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            LOG.error("A metadata listener failed", e);
            failed.completeExceptionally(e);
            fatal.accept(e);
        } finally {
            running = null;
        }
    }

    /** Runs what is queued, then ends. */
    @Override
    public void close() {
        thread.shutdown();
        if (!inLoop() && !Tasks.awaitTermination(thread, CLOSE_MS)) {
            LOG.warn("A metadata listener is still waiting for a disk");
        }
    }
}
