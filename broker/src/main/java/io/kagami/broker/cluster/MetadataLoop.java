package io.kagami.broker.cluster;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread {@code metadata-loop}, which runs the listeners of the metadata. They wait for data disks, and the Raft loop must not. After a
 * task has thrown, no other one runs.
 */
final class MetadataLoop implements Executor, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MetadataLoop.class);
    private static final long CLOSE_SECONDS = 30;

    /** Bounded by {@link ClusterMachine#WAITING_MAX}, and one task for each thread in {@link #await}. */
    private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();

    private final Thread thread = new Thread(this::run, "metadata-loop");
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final Consumer<Throwable> fatal;
    private volatile boolean closed;

    MetadataLoop(Consumer<Throwable> fatal) {
        this.fatal = fatal;
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void execute(Runnable task) {
        if (!ended.isDone()) {
            tasks.add(task);
        }
    }

    /** Runs the task after those that are queued, and waits for it. On the loop itself it runs at once. */
    void await(Runnable task) {
        if (Thread.currentThread().equals(thread)) {
            task.run();
            return;
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        execute(() -> {
            task.run();
            done.complete(null);
        });
        try {
            CompletableFuture.anyOf(done, ended).join();
        } catch (CompletionException e) {
            throw new IllegalStateException("A metadata listener failed", e.getCause());
        }
        if (!done.isDone()) {
            throw new IllegalStateException("The metadata log is closed");
        }
    }

    private void run() {
        try {
            while (!closed || !tasks.isEmpty()) {
                tasks.take().run();
            }
            ended.complete(null);
        } catch (InterruptedException | RuntimeException | Error e) {
            LOG.error("A metadata listener failed", e);
            ended.completeExceptionally(e);
            fatal.accept(e);
        }
    }

    /** Runs what is queued, then ends. */
    @Override
    public void close() {
        closed = true;
        tasks.offer(() -> {});
        try {
            if (!Thread.currentThread().equals(thread)) {
                TimeUnit.SECONDS.timedJoin(thread, CLOSE_SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
