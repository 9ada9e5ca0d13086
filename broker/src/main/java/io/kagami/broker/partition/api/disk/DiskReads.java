package io.kagami.broker.partition.api.disk;

import io.kagami.protocol.platform.Platform;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * The threads that read for the requests of one node. Each log directory has its own, so that a hung disk delays no other. They end when they are
 * idle, and are never interrupted, because that would close the segment that they are reading. Thread-safe.
 */
public final class DiskReads {
    static final int THREADS = 8;

    private final Supplier<Executor> pools;
    private final Map<Path, DirectoryReads> directories = new ConcurrentHashMap<>();

    public DiskReads() {
        this(() -> Platform.current().newPool("log-read", THREADS));
    }

    public DiskReads(Supplier<Executor> pools) {
        this.pools = pools;
    }

    DirectoryReads of(Path directory) {
        return directories.computeIfAbsent(directory, absent -> new DirectoryReads(pools.get(), Platform::nanoTime));
    }
}
