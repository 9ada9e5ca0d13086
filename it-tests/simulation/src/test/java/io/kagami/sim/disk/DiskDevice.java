package io.kagami.sim.disk;

import java.io.IOException;
import java.nio.file.Path;

/** The timing and the faults of the disks, as one process sees them. */
public interface DiskDevice {
    /** The time for modification times. */
    long nowMs();

    /**
     * Runs before the effect of every call. It may suspend the thread (a slow or hung disk), throw an {@link IOException} (EIO) or throw an
     * {@link Error} (the process was killed). Closing, releasing a lock and access through a mapping do not call it.
     */
    void call(Volume volume, DiskCall call, Path path) throws IOException;

    /** Follows every read and write of at least one byte, also through a mapping. */
    default void onAccess(UsedPages pages, long position, long length, Path path) {}

    /** Whether the bytes were used so recently that they are in the page cache. */
    default boolean isCached(UsedPages pages, long position, long length) {
        return false;
    }

    /** Whether the caller reads files as they were written. A check that uses a node's open files must not find damage for that node. */
    default boolean hidesDamage() {
        return false;
    }
}
