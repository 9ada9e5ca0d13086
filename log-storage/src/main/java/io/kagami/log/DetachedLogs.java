package io.kagami.log;

import io.kagami.log.LogDirectory.Disposal;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileReason;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The logs of one data directory that are closed and still have their names. Any number of them shares one fsync of the directory and one
 * rewrite of each checkpoint file. Thread-safe.
 *
 * <p>The renames are durable first. After a crash a log is therefore either whole, with its checkpoint entries, or gone. Entries that outlive
 * their log are removed before another log of that name is created.
 */
final class DetachedLogs {
    private static final Logger LOG = LoggerFactory.getLogger(DetachedLogs.class);

    private final Disk disk;
    private final FileLogDirectory directory;
    /** Bounded by the number of logs. */
    private final Queue<Detached> waiting = new ConcurrentLinkedQueue<>();

    private record Detached(PartitionLog log, Disposal disposal) {}

    DetachedLogs(Disk disk, FileLogDirectory directory) {
        this.disk = disk;
        this.directory = directory;
    }

    void add(PartitionLog log, Disposal disposal) {
        waiting.add(new Detached(log, disposal));
    }

    /** See {@link LogDirectory#disposeDetached}. */
    synchronized void dispose() {
        List<LogName> renamed = new ArrayList<>();
        List<Path> deleted = new ArrayList<>();
        StorageFault failure = null;
        for (Detached next = waiting.poll(); next != null; next = waiting.poll()) {
            LogName name = next.log().name();
            boolean deletes = next.disposal() == Disposal.DELETE;
            Path target = directory
                    .root()
                    .resolve(deletes ? DirectoryNames.deleted(disk, name) : DirectoryNames.stray(disk, name));
            try {
                if (rename(next.log(), target) && deletes) {
                    deleted.add(target);
                }
                renamed.add(name);
            } catch (IOException e) {
                failure = new StorageFault("cannot rename log " + name + " to " + target + ": " + FileReason.of(e), e);
            }
        }
        if (!renamed.isEmpty()) {
            commit(renamed, deleted);
        }
        if (failure != null) {
            throw failure;
        }
    }

    /** Returns false if the log has no directory. */
    private boolean rename(PartitionLog log, Path target) throws IOException {
        if (log instanceof SegmentedLog segmented) {
            // A flush that is still running could write a producer snapshot into the directory of a successor.
            segmented.awaitFlush();
        }
        Path source = directory.directoryOf(log.name());
        if (!disk.exists(source)) {
            return false;
        }
        disk.rename(source, target);
        return true;
    }

    private void commit(List<LogName> renamed, List<Path> deleted) {
        try {
            disk.forceDirectory(directory.root());
        } catch (IOException e) {
            throw new StorageFault(
                    "cannot flush the removal of " + renamed.size() + " logs from " + directory.root() + ": "
                            + FileReason.of(e),
                    e);
        }
        deleted.forEach(directory::removeSoon);
        try {
            directory.offsets().forget(renamed);
        } catch (IOException e) {
            // On a full disk, the deletion must go on to make room.
            LOG.atWarn()
                    .addKeyValue("directory", directory.root())
                    .addKeyValue("reason", FileReason.of(e))
                    .log("The checkpoint entries of removed logs remain until the next checkpoint");
        }
    }
}
