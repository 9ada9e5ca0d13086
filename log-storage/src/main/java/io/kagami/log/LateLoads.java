package io.kagami.log;

import io.kagami.log.LogStart.Load;
import io.kagami.log.disk.Disk;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens the logs of one directory for which a {@link LogStart} need not wait, on its threads {@code recovery-N}. */
final class LateLoads {
    private static final Logger LOG = LoggerFactory.getLogger(LateLoads.class);

    /** A larger log without a resume point waits until the others are open. */
    private static final long QUICK_BYTES_MAX = 16 << 20;

    private static final long CLOSE_MS = 10_000;

    private final Disk disk;
    private final Function<LogName, Path> directories;
    private final Map<LogName, Load> unfinished = new ConcurrentHashMap<>();
    private volatile Optional<ExecutorService> threads = Optional.empty();

    LateLoads(Disk disk, Function<LogName, Path> directories) {
        this.disk = disk;
        this.directories = directories;
    }

    /** Returns when all logs are open, or after {@link LogStart#WAIT_MS}. Called once. */
    void open(List<LogName> names, Map<LogName, Load> loads, int parallel, BiConsumer<LogName, Load> open) {
        if (names.isEmpty()) {
            return;
        }
        ExecutorService pool = disk.threads().pools().apply("recovery", parallel);
        threads = Optional.of(pool);
        names.forEach(name -> unfinished.put(name, loads.get(name)));
        for (LogName name : names) {
            Runnable load = () -> {
                try {
                    open.accept(name, loads.get(name));
                } finally {
                    unfinished.remove(name);
                    if (unfinished.isEmpty()) {
                        pool.shutdown();
                    }
                }
            };
            pool.execute(() -> {
                if (isSlow(name)) {
                    pool.execute(load);
                } else {
                    load.run();
                }
            });
        }
        await(LogStart.WAIT_MS);
    }

    private boolean isSlow(LogName name) {
        Path directory = directories.apply(name);
        long bytes = 0;
        try {
            if (!disk.exists(directory.resolve(FileNames.RESUME))) {
                for (long base : LogLoader.segmentBases(disk.list(directory))) {
                    bytes += disk.size(FileNames.of(directory, base, FileNames.LOG));
                }
            }
        } catch (IOException e) {
            LOG.debug("The size of {} is unknown; its load reports the fault", name, e);
        }
        return bytes > QUICK_BYTES_MAX;
    }

    /** Ends the log's load at its next batch. */
    void cancel(LogName name) {
        Optional.ofNullable(unfinished.get(name)).ifPresent(Load::cancel);
    }

    /** Ends all loads, and waits for them unless the disk hangs. */
    void close() {
        unfinished.values().forEach(Load::cancel);
        await(CLOSE_MS);
    }

    private void await(long ms) {
        try {
            if (threads.isPresent()) {
                threads.get().awaitTermination(ms, TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
