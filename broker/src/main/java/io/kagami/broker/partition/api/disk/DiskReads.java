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
        return fetches.computeIfAbsent(directory, absent -> open("log-read", FETCH_THREADS));
    }

    DirectoryReads searches(Path directory) {
        return searches.computeIfAbsent(directory, absent -> open("log-search", SEARCH_THREADS));
    }

    private DirectoryReads open(String name, int threads) {
        return new DirectoryReads(pools.apply(name, threads), Platform::nanoTime);
    }
}
