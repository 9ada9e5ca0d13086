package io.kagami.log.disk;

import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The threads that wait for a {@link Disk}, with the clock that times them and the ids that make their file names unique.
 *
 * @param pools makes a pool with a name and a number of daemon threads, which start on demand and end when they are idle
 */
public record DiskThreads(
        BiFunction<String, Integer, ExecutorService> pools, LongSupplier nanoTime, Supplier<UUID> uniqueIds) {
    public static final DiskThreads SYSTEM = new DiskThreads(DiskThreads::pool, System::nanoTime, UUID::randomUUID);

    private static final long IDLE_SECONDS = 30;

    private static ExecutorService pool(String name, int threads) {
        AtomicInteger started = new AtomicInteger();
        ThreadFactory factory = task -> {
            Thread thread = new Thread(task, threads == 1 ? name : name + "-" + started.getAndIncrement());
            thread.setDaemon(true);
            return thread;
        };
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads, threads, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), factory);
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }
}
