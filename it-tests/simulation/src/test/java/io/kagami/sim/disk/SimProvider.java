package io.kagami.sim.disk;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.AccessMode;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemException;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.UserPrincipal;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/** The calls on paths of one {@link SimFileSystem}, with the errors of Linux. Permissions are ignored. */
final class SimProvider extends FileSystemProvider {
    private static final UserPrincipal OWNER = () -> "kagami";

    private final SimFileSystem fileSystem;

    private record Listing(List<Path> children) implements DirectoryStream<Path> {
        @Override
        public Iterator<Path> iterator() {
            return children.iterator();
        }

        @Override
        public void close() {}
    }

    SimProvider(SimFileSystem fileSystem) {
        this.fileSystem = fileSystem;
    }

    /** Calls the device, and returns the parts of the path. */
    private List<String> call(DiskCall call, Path path) throws IOException {
        List<String> parts = SimPath.of(path).parts();
        fileSystem.call(fileSystem.volume(parts), call, path);
        return parts;
    }

    private Inode existing(Path path, List<String> parts) throws IOException {
        Inode inode = fileSystem.find(parts);
        if (inode == null) {
            if (parts.size() > 1) {
                entry(path, parts);
            }
            throw new NoSuchFileException(path.toString());
        }
        return inode;
    }

    /** The place of a path in its parent, which must exist and be on a volume. */
    private Journal.Entry entry(Path path, List<String> parts) throws IOException {
        if (parts.size() < 2) {
            throw new AccessDeniedException(path.toString());
        }
        if (existing(path, parts.subList(0, parts.size() - 1)) instanceof DirectoryInode parent) {
            return new Journal.Entry(parent, parts.get(parts.size() - 1));
        }
        throw failure(path, "Not a directory");
    }

    private Inode create(Path path, List<String> parts, Function<Tree, Inode> maker) throws IOException {
        if (fileSystem.find(parts) != null) {
            throw new FileAlreadyExistsException(path.toString());
        }
        Journal.Entry entry = entry(path, parts);
        Tree tree = entry.directory().tree;
        tree.journal.create(entry, maker.apply(tree), fileSystem.nowMs());
        return entry.inode();
    }

    private static FileSystemException failure(Path path, String reason) {
        return new FileSystemException(path.toString(), null, reason);
    }

    @Override
    public SimChannel newFileChannel(Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
            throws IOException {
        if (options.contains(StandardOpenOption.DELETE_ON_CLOSE)) {
            throw new UnsupportedOperationException();
        }
        boolean writes = options.contains(StandardOpenOption.WRITE) || options.contains(StandardOpenOption.APPEND);
        boolean exclusive = writes && options.contains(StandardOpenOption.CREATE_NEW);
        boolean creates = exclusive || (writes && options.contains(StandardOpenOption.CREATE));
        boolean truncates = writes && options.contains(StandardOpenOption.TRUNCATE_EXISTING);
        List<String> parts = SimPath.of(path).parts();
        Volume volume = fileSystem.volume(parts);
        DiskCall call = truncates ? DiskCall.TRUNCATE : DiskCall.OPEN;
        fileSystem.call(volume, creates && fileSystem.find(parts) == null ? DiskCall.CREATE : call, path);
        Inode inode = exclusive || (creates && fileSystem.find(parts) == null)
                ? create(path, parts, tree -> new FileInode(tree, fileSystem.nowMs(), new Pages()))
                : existing(path, parts);
        if (writes && inode instanceof DirectoryInode) {
            throw failure(path, "Is a directory");
        }
        if (truncates && inode instanceof FileInode file && file.size() > 0) {
            file.resize(0, fileSystem.nowMs());
        }
        SimChannel channel = new SimChannel(SimPath.of(path), volume, inode, options);
        fileSystem.opened(channel);
        return channel;
    }

    @Override
    public SeekableByteChannel newByteChannel(
            Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes) throws IOException {
        return newFileChannel(path, options, attributes);
    }

    @Override
    public DirectoryStream<Path> newDirectoryStream(Path path, DirectoryStream.Filter<? super Path> filter)
            throws IOException {
        if (!(existing(path, call(DiskCall.LIST, path)) instanceof DirectoryInode directory)) {
            throw new NotDirectoryException(path.toString());
        }
        List<Path> children = new ArrayList<>();
        for (String name : List.copyOf(directory.cached.keySet())) {
            Path child = path.resolve(name);
            if (filter.accept(child)) {
                children.add(child);
            }
        }
        return new Listing(children);
    }

    @Override
    public void createDirectory(Path path, FileAttribute<?>... attributes) throws IOException {
        create(path, call(DiskCall.CREATE, path), tree -> new DirectoryInode(tree, fileSystem.nowMs()));
    }

    @Override
    public void createLink(Path link, Path target) throws IOException {
        List<String> parts = call(DiskCall.CREATE, link);
        List<String> targetParts = SimPath.of(target).parts();
        Inode inode = existing(target, targetParts);
        if (inode instanceof DirectoryInode || fileSystem.volume(parts) != fileSystem.volume(targetParts)) {
            throw failure(link, "Operation not permitted");
        }
        create(link, parts, tree -> inode);
        inode.tree.linked.add(inode);
    }

    @Override
    public void delete(Path path) throws IOException {
        List<String> parts = call(DiskCall.DELETE, path);
        Inode inode = existing(path, parts);
        if (inode instanceof DirectoryInode directory && !directory.cached.isEmpty()) {
            throw new DirectoryNotEmptyException(path.toString());
        }
        inode.tree.journal.delete(entry(path, parts), fileSystem.nowMs());
    }

    @Override
    public void move(Path source, Path target, CopyOption... options) throws IOException {
        List<String> from = call(DiskCall.RENAME, source);
        List<String> to = SimPath.of(target).parts();
        Inode inode = existing(source, from);
        Journal.Entry entry = entry(target, to);
        Inode replaced = entry.inode();
        if (inode.tree != entry.directory().tree) {
            throw new AtomicMoveNotSupportedException(
                    source.toString(), target.toString(), "Invalid cross-device link");
        }
        if (replaced == inode) {
            return;
        }
        if (to.size() > from.size() && to.subList(0, from.size()).equals(from)) {
            throw failure(source, "Invalid argument");
        }
        if (replaced != null) {
            boolean atomic = List.of(options).contains(StandardCopyOption.ATOMIC_MOVE);
            if (!atomic && !List.of(options).contains(StandardCopyOption.REPLACE_EXISTING)) {
                throw new FileAlreadyExistsException(target.toString());
            }
            if (replaced instanceof DirectoryInode directory && !directory.cached.isEmpty()) {
                throw atomic
                        ? failure(target, "Directory not empty")
                        : new DirectoryNotEmptyException(target.toString());
            }
            if (atomic && (replaced instanceof DirectoryInode) != (inode instanceof DirectoryInode)) {
                throw failure(target, replaced instanceof DirectoryInode ? "Is a directory" : "Not a directory");
            }
        }
        inode.tree.journal.rename(entry(source, from), entry, fileSystem.nowMs());
    }

    @Override
    public FileStore getFileStore(Path path) throws IOException {
        List<String> parts = call(DiskCall.STAT, path);
        existing(path, parts);
        return new SimFileStore(parts.isEmpty() ? new Volume(0) : fileSystem.volume(parts));
    }

    @Override
    public void checkAccess(Path path, AccessMode... modes) throws IOException {
        existing(path, call(DiskCall.STAT, path));
    }

    @Override
    public <A extends BasicFileAttributes> A readAttributes(Path path, Class<A> type, LinkOption... options)
            throws IOException {
        if (type != BasicFileAttributes.class) {
            throw new UnsupportedOperationException();
        }
        return type.cast(SimAttributes.of(existing(path, call(DiskCall.STAT, path))));
    }

    @Override
    public String getScheme() {
        return "sim";
    }

    @Override
    public FileSystem newFileSystem(URI uri, Map<String, ?> environment) {
        throw new UnsupportedOperationException();
    }

    @Override
    public FileSystem getFileSystem(URI uri) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Path getPath(URI uri) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void copy(Path source, Path target, CopyOption... options) {
        throw new UnsupportedOperationException();
    }

    /** This file system has no symbolic links. */
    @Override
    public boolean isSameFile(Path one, Path other) {
        return one.toAbsolutePath().normalize().equals(other.toAbsolutePath().normalize());
    }

    @Override
    public boolean isHidden(Path path) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <V extends FileAttributeView> V getFileAttributeView(Path path, Class<V> type, LinkOption... options) {
        // Everything has one owner, whose permissions can be set.
        return type.cast(Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {type},
                (view, method, arguments) -> switch (method.getName()) {
                    case "getOwner" -> OWNER;
                    case "setPermissions" -> null;
                    default -> throw new UnsupportedOperationException();
                }));
    }

    @Override
    public Map<String, Object> readAttributes(Path path, String attributes, LinkOption... options) throws IOException {
        if (!attributes.equals("unix:nlink")) {
            throw new UnsupportedOperationException();
        }
        Inode inode = existing(path, call(DiskCall.STAT, path));
        return Map.of("nlink", inode.tree.namesOf(inode));
    }

    @Override
    public void setAttribute(Path path, String attribute, Object value, LinkOption... options) {
        throw new UnsupportedOperationException();
    }
}
