package io.kagami.log;

import io.kagami.log.core.Pause;
import io.kagami.log.disk.Disk;
import io.kagami.log.segment.FileNames;
import io.kagami.log.segment.Segment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Segments that have left their logs: their files have other names already and are removed after {@code file.delete.delay.ms}, which is
 * repeated until it works; the segments stay open a while, so that whoever looks at an older view of the log finds them. Any thread.
 */
final class RemovedSegments {
    private static final Logger LOG = LoggerFactory.getLogger(RemovedSegments.class);

    /** Longer than anybody works with one view, but for replays of whole logs, which ask for new ones. */
    private static final long READABLE_MS = 30_000;

    /** As a delay: the space is needed, and a reader with a stale view finds the batches in a new one. */
    static final long PROMPTLY = -1;

    private static final long BRIEFLY_READABLE_MS = 250;
    /** Each holds a file descriptor and mapped indexes, unless it is evicted. */
    private static final int OPEN_MAX = 1_000;

    /** A sweep begins no further directory after this time, so that a large deletion delays no checkpoint, start or shutdown. */
    private static final long SWEEP_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(750);

    private record Doomed(Disk disk, Path directory, long baseOffset, Pause kept) {}

    private record Open(Segment segment, Pause kept) {}

    private final Disk disk;
    private final Queue<Doomed> doomed = new ArrayDeque<>();
    private final Queue<Open> open = new ArrayDeque<>();
    /** Whole directories of logs that are gone. */
    private final Map<Path, Disk> directories = new LinkedHashMap<>();

    RemovedSegments(Disk disk) {
        this.disk = disk;
    }

    /**
     * Takes over a detached segment whose files were renamed.
     *
     * @param delayMs how long the files stay
     */
    void add(Segment segment, Disk disk, Path directory, long nowMs, long delayMs) {
        synchronized (this) {
            doomed.add(new Doomed(disk, directory, segment.baseOffset(), Pause.of(nowMs, delayMs)));
        }
        keepOpen(segment, Pause.of(nowMs, delayMs == PROMPTLY ? BRIEFLY_READABLE_MS : READABLE_MS));
    }

    /** Takes over a detached segment whose files somebody else removes. */
    void keepOpen(Segment segment, long nowMs) {
        keepOpen(segment, Pause.of(nowMs, READABLE_MS));
    }

    private void keepOpen(Segment segment, Pause readable) {
        List<Segment> oldest = new ArrayList<>();
        synchronized (this) {
            open.add(new Open(segment, readable));
            while (open.size() > OPEN_MAX) {
                oldest.add(open.remove().segment());
            }
        }
        oldest.forEach(RemovedSegments::release);
    }

    /** Takes over the directory of a log that is gone; it has another name already and goes with the next sweep. */
    synchronized void add(Path directory, Disk disk) {
        directories.put(directory, disk);
    }

    /**
     * Removes and closes what is due.
     *
     * @param beforeRemoval runs before the files of segments are removed
     */
    void sweep(long nowMs, Runnable beforeRemoval) {
        removeSegments(nowMs, directory -> true, beforeRemoval);
        removeDirectories();
    }

    /** Does not wait for the next sweep with the files of one log, whose start offset must be stored. */
    void sweep(long nowMs, Path directory) {
        removeSegments(nowMs, directory::equals, () -> {});
    }

    private void removeSegments(long nowMs, Predicate<Path> inDirectory, Runnable beforeRemoval) {
        List<Doomed> due = new ArrayList<>();
        List<Segment> unread = new ArrayList<>();
        synchronized (this) {
            for (Iterator<Doomed> each = doomed.iterator(); each.hasNext(); ) {
                Doomed next = each.next();
                if (next.kept().isOver(nowMs) && inDirectory.test(next.directory())) {
                    due.add(next);
                    each.remove();
                }
            }
            open.removeIf(each -> each.kept().isOver(nowMs) && unread.add(each.segment()));
        }
        unread.forEach(RemovedSegments::release);
        if (!due.isEmpty()) {
            beforeRemoval.run();
        }
        due.forEach(this::remove);
    }

    private void removeDirectories() {
        Map<Path, Disk> whole;
        synchronized (this) {
            whole = new LinkedHashMap<>(directories);
        }
        LongSupplier nanoTime = disk.threads().nanoTime();
        long startNanos = nanoTime.getAsLong();
        for (Map.Entry<Path, Disk> next : whole.entrySet()) {
            remove(next.getKey(), next.getValue());
            if (nanoTime.getAsLong() - startNanos > SWEEP_NANOS_MAX) {
                return;
            }
        }
    }

    private void remove(Path directory, Disk disk) {
        try {
            removeDirectory(disk, directory);
            synchronized (this) {
                directories.remove(directory);
            }
        } catch (IOException e) {
            synchronized (this) {
                directories.remove(directory); // It goes last, so that it cannot use up every sweep.
                directories.put(directory, disk);
            }
            LOG.atWarn()
                    .addKeyValue("directory", directory)
                    .setCause(e)
                    .log("Directory of a log that is gone cannot be removed; it is tried again");
        }
    }

    /** Removes a partition directory and what is in it; there are no directories below it. */
    static void removeDirectory(Disk disk, Path directory) throws IOException {
        for (Path file : disk.list(directory)) {
            disk.delete(file);
        }
        disk.delete(directory);
    }

    private void remove(Doomed each) {
        try {
            Segment.deleteFiles(each.disk(), each.directory(), each.baseOffset(), FileNames.DELETED);
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("directory", each.directory())
                    .addKeyValue("segment", each.baseOffset())
                    .setCause(e)
                    .log("Files of a deleted segment cannot be removed; it is tried again");
            synchronized (this) {
                doomed.add(each);
            }
        }
    }

    /** Closes all; files not yet removed are at the next start. */
    void close() {
        List<Open> rest;
        synchronized (this) {
            rest = List.copyOf(open);
            open.clear();
            doomed.clear();
            directories.clear();
        }
        rest.forEach(each -> release(each.segment()));
    }

    private static void release(Segment segment) {
        try {
            segment.close();
        } catch (IOException e) {
            LOG.atWarn().addKeyValue("segment", segment.path()).setCause(e).log("Deleted segment could not be closed");
        }
    }
}
