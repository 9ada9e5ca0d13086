package io.kagami.sim.disk;

import io.kagami.log.disk.Disk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.ClosedFileSystemException;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The view that one process has of its volumes. Closing it ends the process: its open files and locks are released, and the page cache survives.
 * The root only lists the mount points.
 */
public final class SimFileSystem extends FileSystem {
    private final Map<String, Volume> mounts = new TreeMap<>();
    private final DiskDevice device;
    private final SimProvider provider = new SimProvider(this);
    private final Set<SimChannel> channels = new LinkedHashSet<>();
    private final DirectoryInode root = new Tree().root;
    private boolean open = true;

    /** @param mounts the volumes by mount point, which lies directly below the root, such as {@code /data1} */
    public SimFileSystem(Map<String, Volume> mounts, DiskDevice device) {
        this.device = device;
        mounts.forEach((point, volume) -> {
            if (point.lastIndexOf('/') != 0 || point.length() == 1) {
                throw new IllegalArgumentException("The mount point " + point + " is not directly below the root");
            }
            this.mounts.put(point.substring(1), volume);
            root.cached.put(point.substring(1), root);
        });
    }

    /** Wraps a disk that works on paths of this file system, so that it can map them. */
    public Disk mapped(Disk real) {
        return new MappedDisk(provider, real);
    }

    /** The volume of a path, or null for the root and for a path below no mount point. */
    Volume volume(List<String> parts) {
        return parts.isEmpty() ? null : mounts.get(parts.get(0));
    }

    /** Returns null if the path does not exist. */
    Inode find(List<String> parts) {
        Volume volume = volume(parts);
        if (volume == null) {
            return parts.isEmpty() ? root : null;
        }
        Inode inode = volume.tree().root;
        for (String name : parts.subList(1, parts.size())) {
            inode = inode instanceof DirectoryInode directory ? directory.cached.get(name) : null;
        }
        return inode;
    }

    /** Other threads may run during this call, so the caller looks at the state only afterwards. */
    void call(Volume volume, DiskCall call, Path path) throws IOException {
        if (volume != null) {
            device.call(volume, call, path);
        }
        if (!open) {
            throw new ClosedFileSystemException();
        }
    }

    long nowMs() {
        return device.nowMs();
    }

    boolean isCached(FileInode file, long position, long length) {
        return device.isCached(file.used, position, length);
    }

    void onAccess(FileInode file, long position, long length, Path path) {
        if (length > 0) {
            device.onAccess(file.used, position, length, path);
        }
    }

    boolean hidesDamage() {
        return device.hidesDamage();
    }

    void opened(SimChannel channel) {
        channels.add(channel);
    }

    void closed(SimChannel channel) {
        channels.remove(channel);
    }

    @Override
    public void close() {
        open = false;
        for (SimChannel channel : List.copyOf(channels)) {
            try {
                channel.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    @Override
    public FileSystemProvider provider() {
        return provider;
    }

    @Override
    public boolean isOpen() {
        return open;
    }

    @Override
    public boolean isReadOnly() {
        return false;
    }

    @Override
    public String getSeparator() {
        return "/";
    }

    @Override
    public Path getPath(String first, String... more) {
        return new SimPath(this, Path.of(first, more));
    }

    @Override
    public Set<String> supportedFileAttributeViews() {
        return Set.of("basic");
    }

    @Override
    public Iterable<Path> getRootDirectories() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Iterable<FileStore> getFileStores() {
        throw new UnsupportedOperationException();
    }

    @Override
    public PathMatcher getPathMatcher(String pattern) {
        throw new UnsupportedOperationException();
    }

    @Override
    public UserPrincipalLookupService getUserPrincipalLookupService() {
        throw new UnsupportedOperationException();
    }

    @Override
    public WatchService newWatchService() {
        throw new UnsupportedOperationException();
    }
}
