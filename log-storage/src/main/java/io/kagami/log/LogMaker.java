package io.kagami.log;

import io.kagami.log.LogDirectory.NewLog;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskAction;
import io.kagami.log.disk.FileReason;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the logs of one data directory. The identity comes last: what has none is no log, so a create that fails half way leaves none. A log
 * is among the others only when everything about it is durable.
 */
final class LogMaker {
    private static final Logger LOG = LoggerFactory.getLogger(LogMaker.class);

    /** Starting a thread costs about as much CPU as creating a log. */
    private static final int LOGS_PER_THREAD_MIN = 4;

    private final Disk disk;
    private final FileLogDirectory directory;
    private final Map<LogName, PartitionLog> logs;

    /** @param logs those of the directory */
    LogMaker(Disk disk, FileLogDirectory directory, Map<LogName, PartitionLog> logs) {
        this.disk = disk;
        this.directory = directory;
        this.logs = logs;
    }

    PartitionLog create(NewLog wanted) {
        LogName name = wanted.name();
        synchronized (directory.monitor(name)) {
            try {
                SegmentedLog log = make(wanted);
                forceFiles(log);
                forceNames(List.of(log));
                directory.add(log);
                return log;
            } catch (IOException e) {
                removeAfter(name, e);
                throw new StorageFault(
                        "cannot create log " + name + " in " + directory.root() + ": " + FileReason.of(e), e);
            }
        }
    }

    /** See {@link LogDirectory#createAll}. */
    void createAll(Collection<NewLog> wanted) {
        try {
            directory
                    .offsets()
                    .forget(wanted.stream()
                            .map(NewLog::name)
                            .filter(name -> !logs.containsKey(name))
                            .toList());
        } catch (IOException e) {
            notCreated(wanted.size() + " logs", e);
            return;
        }
        Map<LogName, SegmentedLog> made = new ConcurrentHashMap<>();
        int threads = Math.min(RecoveryLoop.DISK_THREADS, wanted.size() / LOGS_PER_THREAD_MIN);
        // Threads that create files in one directory would only wait for each other.
        wanted.forEach(log -> attempt(log.name(), () -> made.put(log.name(), make(log))));
        // The first fsync commits the journal of the file system for all, which makes the others cheap.
        RecoveryLoop.forEach(disk, threads, List.copyOf(made.values()), log -> {
            if (!attempt(log.name(), () -> forceFiles(log))) {
                made.remove(log.name());
            }
        });
        try {
            forceNames(made.values());
            made.values().forEach(directory::add);
        } catch (IOException e) {
            notCreated(made.size() + " logs", e);
            made.keySet().forEach(name -> removeAfter(name, e));
        }
    }

    /** Returns whether the step has succeeded. If not, the log's directory is removed. */
    private boolean attempt(LogName name, DiskAction step) {
        synchronized (directory.monitor(name)) {
            try {
                step.run();
                return true;
            } catch (IOException e) {
                removeAfter(name, e);
                notCreated("log " + name, e);
                return false;
            }
        }
    }

    /** Nothing is durable on return. */
    private SegmentedLog make(NewLog wanted) throws IOException {
        if (logs.containsKey(wanted.name())) {
            throw new IllegalStateException("log " + wanted.name() + " exists already in " + directory.root());
        }
        directory.requirePresent();
        Path path = directory.directoryOf(wanted.name());
        if (disk.exists(path)) {
            // left by a create that did not get far: it was not found when the directory was opened
            directory.remove(path);
        }
        disk.createDirectory(path);
        SegmentedLog log = directory.empty(wanted);
        releaseUnless(List.of(log), () -> TopicIdFiles.create(disk, path, wanted.topicId()));
        return log;
    }

    /** Makes the names in a new directory durable, but not its own. */
    private void forceFiles(SegmentedLog log) throws IOException {
        releaseUnless(List.of(log), () -> disk.forceDirectory(directory.directoryOf(log.name())));
        log.onDirectoryFlushed();
    }

    /** Makes the names of the new directories durable. */
    private void forceNames(Collection<SegmentedLog> made) throws IOException {
        if (!made.isEmpty()) {
            releaseUnless(made, () -> disk.forceDirectory(directory.root()));
        }
    }

    private static void releaseUnless(Collection<SegmentedLog> made, DiskAction step) throws IOException {
        boolean done = false;
        try {
            step.run();
            done = true;
        } finally {
            if (!done) {
                made.forEach(log -> log.release("it could not be created"));
            }
        }
    }

    private void removeAfter(LogName name, IOException cause) {
        try {
            directory.remove(directory.directoryOf(name));
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }

    private void notCreated(String what, IOException why) {
        LOG.atWarn()
                .addKeyValue("directory", directory.root())
                .addKeyValue("what", what)
                .addKeyValue("reason", FileReason.of(why))
                .log("Could not be created together with others");
    }
}
