package io.kagami.broker.partition;

import io.kagami.log.disk.DiskWatch;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;

/** The threads {@code partition-loop-N}. Each log directory has its own, so that a hung disk blocks no other. Thread-safe. */
public final class PartitionLoops implements AutoCloseable {
    private final int loopsPerDirectory;
    private final DiskWatch watch;
    private final BiConsumer<String, Throwable> fatal;
    private final List<PartitionLoop> all = new CopyOnWriteArrayList<>();
    /** The least recently assigned loop comes first. Partitions without a log have the empty key. */
    private final Map<Optional<Path>, Deque<PartitionLoop>> byDirectory = new HashMap<>();

    /** With several directories, no turn is delegated: one hung disk would block a fetcher that serves all of them. */
    private volatile boolean hasOneDirectory;

    /**
     * @param watch sees the tasks, which can block in a mapped index
     * @param fatal called when a task has thrown; expected to stop the process
     */
    public PartitionLoops(int loopsPerDirectory, DiskWatch watch, BiConsumer<String, Throwable> fatal) {
        this.watch = watch;
        this.loopsPerDirectory = loopsPerDirectory;
        this.fatal = fatal;
    }

    /** Assigns the directory's loops in turn, so that the partitions of a topic spread. */
    synchronized PartitionLoop assign(Optional<Path> directory) {
        Deque<PartitionLoop> loops = byDirectory.computeIfAbsent(directory, any -> new ArrayDeque<>());
        if (loops.size() < loopsPerDirectory) {
            Executor watched = directory.isPresent() ? task -> watch.task(directory.get(), task) : Runnable::run;
            loops.add(new PartitionLoop("partition-loop-" + all.size(), watched, () -> hasOneDirectory, fatal));
            hasOneDirectory =
                    byDirectory.keySet().stream().filter(Optional::isPresent).count() == 1;
            all.add(loops.getLast());
        } else {
            loops.add(loops.removeFirst());
        }
        return loops.getLast();
    }

    /** Moves the queue to a loop of the directory, unless it is on one. */
    synchronized void place(PartitionQueue queue, Optional<Path> directory) {
        if (!byDirectory.containsKey(directory) || !byDirectory.get(directory).contains(queue.loop())) {
            queue.moveTo(assign(directory));
        }
    }

    /** The queued tasks of all loops. */
    public int queued() {
        return all.stream().mapToInt(PartitionLoop::queued).sum();
    }

    @Override
    public void close() {
        all.forEach(PartitionLoop::close);
    }
}
