package io.kagami.broker.monitoring.metrics;

import io.kagami.protocol.platform.Tasks;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Reads the capacity and the free space of each log directory's file system. Blocks; one scrape at a time. */
final class DiskMeters {
    private record Space(double freeBytes, double capacityBytes) {
        static final Space UNKNOWN = new Space(Double.NaN, Double.NaN);
    }

    private final List<Path> directories;
    private final Executor blocking = Tasks.blocking("metrics-disk");
    private final Lookups<Path> lookups = new Lookups<>("disk space", Lookups.TIMEOUT_MS);

    DiskMeters(List<Path> directories) {
        this.directories = directories;
    }

    void collect(Samples samples) {
        Map<Path, Space> spaces =
                lookups.run(directories, path -> CompletableFuture.supplyAsync(() -> space(path.toFile()), blocking));
        for (Path path : directories) {
            Space space = spaces.getOrDefault(path, Space.UNKNOWN);
            samples.add("kagami_log_directory_free_bytes", space.freeBytes(), "directory", path.toString());
            samples.add("kagami_log_directory_capacity_bytes", space.capacityBytes(), "directory", path.toString());
        }
    }

    /** {@link File} reports a capacity of 0 for a directory that is missing or unreadable. */
    private static Space space(File directory) {
        long capacity = directory.getTotalSpace();
        return capacity == 0 ? Space.UNKNOWN : new Space((double) directory.getUsableSpace(), (double) capacity);
    }
}
