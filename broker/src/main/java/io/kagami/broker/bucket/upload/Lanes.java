package io.kagami.broker.bucket.upload;

import io.kagami.broker.bucket.format.ExtentBuffers;
import io.kagami.protocol.platform.Platform;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Runs a bounded number of jobs, each of which reads a disk once and may then call the bucket. A disk has one reader at a time, and a reader that
 * hangs no longer counts, so a hung disk costs one thread and one arena and delays no other. Used on the uploader's loop, where all stages complete.
 */
final class Lanes {
    /** Work that blocks. */
    interface Io<T> {
        T run() throws IOException;
    }

    /** Starts on the loop, and has its lane until the stage completes. */
    interface Job<T> {
        CompletableFuture<T> start(Lane lane);
    }

    final class Lane {
        private final Object disk;
        private final Arena arena = new Arena(buffers, arenaBytes);

        private Lane(Object disk) {
            this.disk = disk;
        }

        Arena arena() {
            return arena;
        }

        /** Only as the first step of a job. */
        <T> CompletableFuture<T> read(Io<T> io) {
            readingSinceNanos.put(disk, Platform.nanoTime());
            return call(io).whenComplete((value, failure) -> readingSinceNanos.remove(disk));
        }

        <T> CompletableFuture<T> call(Io<T> io) {
            CompletableFuture<T> result = new CompletableFuture<>();
            workers.execute(() -> {
                try {
                    T value = io.run();
                    loop.execute(() -> result.complete(value));
                } catch (IOException | RuntimeException | OutOfMemoryError e) {
                    loop.execute(() -> result.completeExceptionally(e));
                }
                loop.execute(Lanes.this::dispatch);
            });
            return result;
        }
    }

    private final int width;
    private final ExtentBuffers buffers;
    private final int arenaBytes;
    private final long hungNanos;
    private final Executor loop;
    private final Executor workers;
    /** By disk, in turn. */
    private final Map<Object, Deque<Runnable>> queues = new LinkedHashMap<>();

    private final Map<Object, Long> readingSinceNanos = new HashMap<>();
    private int running;
    private boolean paused;
    private boolean dispatchQueued;

    Lanes(int width, Uploader.Limits limits, ExtentBuffers buffers, Executor loop, Executor workers) {
        this.width = width;
        this.buffers = buffers;
        this.arenaBytes = limits.objectBytes();
        this.hungNanos = TimeUnit.MILLISECONDS.toNanos(limits.hungMs());
        this.loop = loop;
        this.workers = workers;
    }

    /** The job never starts within this call. */
    <T> CompletableFuture<T> submit(Object disk, boolean urgent, Job<T> job) {
        CompletableFuture<Lane> turn = new CompletableFuture<>();
        Runnable start = () -> turn.complete(new Lane(disk));
        Deque<Runnable> queue = queues.computeIfAbsent(disk, any -> new ArrayDeque<>());
        if (urgent) {
            queue.addFirst(start);
        } else {
            queue.addLast(start);
        }
        if (!dispatchQueued) {
            dispatchQueued = true;
            loop.execute(this::dispatch);
        }
        return turn.thenCompose(job::start).whenComplete((value, failure) -> {
            running--;
            turn.join().arena.clear();
        });
    }

    /** Must also be called periodically, because a reader may have begun to hang. */
    void dispatch() {
        dispatchQueued = false;
        while (!paused
                && running
                                - readingSinceNanos.keySet().stream()
                                        .filter(this::hangs)
                                        .count()
                        < width) {
            Optional<Object> disk = queues.keySet().stream()
                    .filter(each -> !readingSinceNanos.containsKey(each))
                    .findFirst();
            if (disk.isEmpty()) {
                return;
            }
            Deque<Runnable> queue = queues.remove(disk.get());
            Runnable next = queue.remove();
            if (!queue.isEmpty()) {
                queues.put(disk.get(), queue);
            }
            running++;
            next.run();
        }
    }

    /** Brings a result from another thread to the loop. It takes no lane. */
    <T> CompletableFuture<T> onLoop(CompletionStage<T> stage) {
        return stage.whenCompleteAsync((value, failure) -> {}, loop).toCompletableFuture();
    }

    boolean hangs(Object disk) {
        Long sinceNanos = readingSinceNanos.get(disk);
        return sinceNanos != null && Platform.nanoTime() - sinceNanos >= hungNanos;
    }

    void pause(boolean now) {
        paused = now;
    }

    /** Drops the waiting jobs, whose stages never complete. */
    void clear() {
        queues.clear();
    }
}
