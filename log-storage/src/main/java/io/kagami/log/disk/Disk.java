package io.kagami.log.disk;

import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The file system as the log uses it. Nothing is durable before a {@code force}. Any thread. */
public interface Disk {
    /** Opens for reading and writing; an absent file is created. */
    DiskFile open(Path file) throws IOException;

    /**
     * Opens a file that must exist.
     *
     * @param uncached lets reads bypass the page cache; their buffers, positions and sizes must be aligned to 4 KiB
     */
    DiskFile openReadOnly(Path file, boolean uncached) throws IOException;

    /** Maps the first bytes of a file that exists; a shorter file is extended with a hole. The mapping keeps no descriptor. */
    Mapping map(Path file, long bytes, boolean writable) throws IOException;

    /** Loads what {@link #map} needs and cannot load any more once the JVM is stopping. */
    default void prepareToMap() {}

    boolean exists(Path path);

    /** Bytes of a file that exists. */
    long size(Path file) throws IOException;

    /** Fails if the file is missing or shorter, which {@link #open} and {@link #map} would hide. */
    default void requireSize(Path file, long bytesMin) throws IOException {
        long bytes = size(file);
        if (bytes < bytesMin) {
            throw new EOFException(file + " has only " + bytes + " of the " + bytesMin + " bytes that were written");
        }
    }

    /** When a file that exists was last written to, in ms since the epoch. */
    long modifiedMs(Path file) throws IOException;

    /** Direct children, sorted by name; empty when the directory is absent. */
    List<Path> list(Path directory) throws IOException;

    /** Creates the directory and absent parents. */
    void createDirectory(Path directory) throws IOException;

    /** See {@link FileAccess#closeDirectory}. */
    default void closeToOthers(Path directory) throws IOException {}

    /** Atomic; replaces a file at the target. */
    void rename(Path from, Path to) throws IOException;

    /** Gives a file a second name. False if that is not possible, as on a file system without hard links. */
    default boolean link(Path file, Path link) throws IOException {
        return false;
    }

    /** Whether a file that exists has a further name. */
    default boolean isShared(Path file) throws IOException {
        return false;
    }

    /** Removes a file or an empty directory; false when there was none. */
    boolean delete(Path path) throws IOException;

    /** Makes creations, renames and removals in this directory durable. */
    void forceDirectory(Path directory) throws IOException;

    /** Whether these bytes are known to be in the page cache. It reads none of them. */
    default boolean isCached(Path file, long position, long bytes) {
        return false;
    }

    /** The {@link #crowding()} from which on segments are scarce. */
    double CROWDED = 0.5;

    /** The {@link #crowding()} from which on a log gets a segment only when its last one takes no more. */
    double ALMOST_NONE = 0.75;

    /** Segments as a fraction of those that the heap can hold; from {@link #CROWDED} on, only necessary ones should be added. */
    default double crowding() {
        return 0;
    }

    /** The whole file; an {@link IOException} when it is larger than {@code bytesMax}. */
    byte[] readAll(Path file, int bytesMax) throws IOException;

    default DiskThreads threads() {
        return DiskThreads.SYSTEM;
    }

    /** The free space of a log directory. */
    default DiskSpace space(Path directory) {
        return DiskSpace.UNLIMITED;
    }

    /** The open segments of a log directory. By default, none is ever evicted. */
    default FileCache cache(Path directory) {
        return new FileBudget(Long.MAX_VALUE).cache(directory);
    }
}
