package io.kagami.log.disk;

import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** Shares half of the process's file descriptors among the {@link FileCache}s of the log directories. Thread-safe. */
final class FileBudget {
    final AtomicInteger openFiles = new AtomicInteger();
    final AtomicInteger segments = new AtomicInteger();

    private final long filesMax;
    private final Map<Path, FileCache> caches = new ConcurrentHashMap<>();

    FileBudget(long processFilesMax) {
        this(processFilesMax, Long.MAX_VALUE);
    }

    /** @param openMax the most files that may be open, including the excess that {@link #isExhausted} allows */
    FileBudget(long processFilesMax, long openMax) {
        this.filesMax = Math.min(processFilesMax / 2, openMax / 5 * 4);
    }

    FileCache cache(Path logDirectory) {
        return caches.computeIfAbsent(logDirectory, any -> new FileCache(this));
    }

    boolean isExceeded() {
        return openFiles.get() > filesMax;
    }

    /** Leases and {@link #guaranteedSegments} may exceed the budget by a quarter. */
    boolean isExhausted() {
        return openFiles.get() > filesMax + filesMax / 4;
    }

    /** What one directory may keep open even if the others have used up the budget. */
    long guaranteedSegments() {
        return filesMax / 4 / Math.max(1, caches.size());
    }

    long reservedFiles() {
        return Math.max(0, Math.min(segments.get(), filesMax + filesMax / 4) - openFiles.get());
    }
}
