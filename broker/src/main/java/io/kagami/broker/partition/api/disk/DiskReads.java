package io.kagami.broker.partition.api.disk;

import io.kagami.protocol.platform.Platform;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;

/**
 * The threads that read for the requests of one node. Each log directory has its own, so that a hung disk delays no other. They end when they are
 * idle, and are never interrupted, because that would close the segment that they are reading. Thread-safe.
 */
public final class DiskReads {
    private static final int FETCH_THREADS = 8;

    /** They rarely wait, so few of them exist. The limit is high because an index that is not cached blocks one. */
    private static final int CACHED_THREADS = 64;

    /** Unlike a fetch, a search holds a batch in the heap, and decompresses it. */
    private static final int SEARCH_THREADS = 2;

    private final BiFunction<String, Integer, Executor> pools;
    private final Map<Path, DirectoryReads> fetches = new ConcurrentHashMap<>();
    private final Map<Path, DirectoryReads> searches = new ConcurrentHashMap<>();

    public DiskReads() {
        this((name, threads) -> Platform.current().newPool(name, threads));
    }

    /** @param pools as {@link Platform#newPool} */
    public DiskReads(BiFunction<String, Integer, Executor> pools) {
        this.pools = pools;
    }

    DirectoryReads fetches(Path directory) {
        return fetches.computeIfAbsent(
                directory, absent -> open(pools.apply("log-cached", CACHED_THREADS), "log-read", FETCH_THREADS));
    }

    /** A search always goes to the disk's threads, so it needs none for cached reads. */
    DirectoryReads searches(Path directory) {
        return searches.computeIfAbsent(directory, absent -> open(Runnable::run, "log-search", SEARCH_THREADS));
    }

    private DirectoryReads open(Executor cached, String name, int threads) {
        return new DirectoryReads(cached, pools.apply(name, threads), Platform::nanoTime);
    }
}
