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
    /** Each task holds an image. Beyond this, the Raft loop waits. */
    private static final int TASKS_MAX = 4_096;

    private static final long CLOSE_SECONDS = 30;

    private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>(TASKS_MAX);
    private final Thread thread = new Thread(this::run, "metadata-loop");
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final Consumer<Throwable> fatal;
    private volatile boolean closed;
    private volatile long busySinceNanos;
    private volatile boolean busy;

    MetadataLoop(Consumer<Throwable> fatal) {
        this.fatal = fatal;
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void execute(Runnable task) {
        try {
            boolean queued = false;
            while (!queued && !ended.isDone()) {
                queued = tasks.offer(task, 1, TimeUnit.SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("Interrupted while the metadata listeners were behind", e);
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

    /** How long the current task has been running, or 0. */
    long busyMs() {
        return busy ? TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - busySinceNanos) : 0;
    }

    private void run() {
        try {
            while (!closed || !tasks.isEmpty()) {
                Runnable task = tasks.take();
                busySinceNanos = System.nanoTime();
                busy = true;
                task.run();
                busy = false;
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
