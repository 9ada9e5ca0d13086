package io.kagami.log;

import io.kagami.log.disk.Disk;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/** The threads {@code recovery-N} that open and close many logs at once; they live as long as that takes. */
final class RecoveryLoop implements AutoCloseable {
    /** For work that is all waiting for the disk: forces of different files that are under way together share commits of its journal. */
    static final int DISK_THREADS = 8;

    private static final long POLL_MS = 100;

    private final ExecutorService threads;
    private final LongSupplier nanoTime;

    private RecoveryLoop(Disk disk, int count) {
        this.threads = disk.threads().pools().apply("recovery", count);
        this.nanoTime = disk.threads().nanoTime();
    }

    /**
     * Does the task for each, on that many threads, and returns when all are done. With one thread, or one thing to do, that is the caller's.
     * What a task throws is thrown here, after all have ended.
     */
    static <T> void forEach(Disk disk, int threads, Collection<T> all, Consumer<T> task) {
        if (threads <= 1 || all.size() <= 1) {
            all.forEach(task);
            return;
        }
        try (RecoveryLoop loop = new RecoveryLoop(disk, Math.min(threads, all.size()))) {
            loop.run(all, task);
        }
    }

    /**
     * Does the task for each, all at once, and returns when all are done. One whose progress stands still for that long is left behind.
     *
     * @return what went wrong, by what it went wrong with
     */
    static <T> Map<T, Throwable> forEachWhileProgressing(
            Disk disk, int seconds, ToLongFunction<T> progress, Collection<T> all, Consumer<T> task) {
        Map<T, Throwable> failed = new LinkedHashMap<>();
        if (all.isEmpty()) {
            return failed;
        }
        try (RecoveryLoop loop = new RecoveryLoop(disk, all.size())) {
            long startNanos = loop.nanoTime.getAsLong();
            Map<T, Future<?>> results = new LinkedHashMap<>();
            all.forEach(each -> results.put(each, loop.threads.submit(() -> task.accept(each))));
            Map<T, Long> initial = new HashMap<>();
            all.forEach(each -> initial.put(each, progress.applyAsLong(each)));
            results.forEach((each, result) -> {
                try {
                    loop.await(result, seconds, () -> progress.applyAsLong(each), initial.get(each), startNanos);
                } catch (ExecutionException e) {
                    failed.put(each, e.getCause());
                } catch (TimeoutException e) {
                    failed.put(each, new TimeoutException("its disk has not answered for " + seconds + " s"));
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    failed.put(each, e);
                }
            });
        }
        return failed;
    }

    private void await(Future<?> result, int seconds, LongSupplier progress, long initial, long startNanos)
            throws ExecutionException, TimeoutException, InterruptedException {
        long seen = initial;
        long seenNanos = startNanos;
        while (true) {
            try {
                result.get(POLL_MS, TimeUnit.MILLISECONDS);
                return;
            } catch (TimeoutException e) {
                long now = progress.getAsLong();
                if (now != seen) {
                    seen = now;
                    seenNanos = nanoTime.getAsLong();
                } else if (nanoTime.getAsLong() - seenNanos >= TimeUnit.SECONDS.toNanos(seconds)) {
                    throw e;
                }
            }
        }
    }

    private <T> void run(Collection<T> all, Consumer<T> task) {
        List<Future<?>> results = new ArrayList<>(all.size());
        all.forEach(each -> results.add(threads.submit(() -> task.accept(each))));
        Throwable failed = null;
        for (Future<?> result : results) {
            try {
                result.get();
            } catch (ExecutionException e) {
                failed = failed == null ? e.getCause() : failed;
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new StorageFault("interrupted while logs were opened or closed", e);
            }
        }
        if (failed instanceof Error error) {
            throw error;
        }
        if (failed != null) {
            throw (RuntimeException) failed; // a task declares no other
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
