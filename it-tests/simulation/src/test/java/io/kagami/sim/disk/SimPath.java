package io.kagami.sim.disk;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.ProviderMismatchException;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.Arrays;
import java.util.List;

/** A path in the view of one process. A path of the default file system handles the names, and never reaches a real file. */
record SimPath(SimFileSystem fileSystem, Path names) implements Path {
    private static final Path ROOT = Path.of("/");

    static SimPath of(Path path) {
        if (path instanceof SimPath simulated) {
            return simulated;
        }
        throw new ProviderMismatchException(path + " is not a simulated path");
    }

    /** The names from the root on. The first is the mount point. */
    List<String> parts() {
        String absolute = ROOT.resolve(names).normalize().toString();
        return absolute.length() == 1
                ? List.of()
                : Arrays.asList(absolute.substring(1).split("/", -1));
    }

    private Path wrap(Path other) {
        return other == null ? null : new SimPath(fileSystem, other);
    }

    @Override
    public FileSystem getFileSystem() {
        return fileSystem;
    }

    @Override
    public boolean isAbsolute() {
        return names.isAbsolute();
    }

    @Override
    public Path getRoot() {
        return wrap(names.getRoot());
    }

    @Override
    public Path getFileName() {
        return wrap(names.getFileName());
    }

    @Override
    public Path getParent() {
        return wrap(names.getParent());
    }

    @Override
    public Path getName(int index) {
        return wrap(names.getName(index));
    }

    @Override
    public Path subpath(int begin, int end) {
        return wrap(names.subpath(begin, end));
    }

    @Override
    public Path normalize() {
        return wrap(names.normalize());
    }

    @Override
    public Path resolve(Path other) {
        return wrap(names.resolve(of(other).names));
    }

    @Override
    public Path relativize(Path other) {
        return wrap(names.relativize(of(other).names));
    }

    @Override
    public int getNameCount() {
        return names.getNameCount();
    }

    @Override
    public boolean startsWith(Path other) {
        return other instanceof SimPath path && names.startsWith(path.names);
    }

    @Override
    public boolean endsWith(Path other) {
        return other instanceof SimPath path && names.endsWith(path.names);
    }

    @Override
    public Path toAbsolutePath() {
        return wrap(ROOT.resolve(names));
    }

    @Override
    public Path toRealPath(LinkOption... options) throws IOException {
        fileSystem.provider().checkAccess(this);
        return toAbsolutePath().normalize();
    }

    @Override
    public File toFile() {
        return new SimFile(this);
    }

    @Override
    public int compareTo(Path other) {
        return names.compareTo(of(other).names);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof SimPath path && fileSystem == path.fileSystem && names.equals(path.names);
    }

    /** Leaves out the identity of the file system, which differs between runs. */
    @Override
    public int hashCode() {
        return names.hashCode();
    }

    @Override
    public String toString() {
        return names.toString();
    }

    @Override
    public URI toUri() {
        throw new UnsupportedOperationException();
    }

    @Override
    public WatchKey register(WatchService watcher, WatchEvent.Kind<?>[] events, WatchEvent.Modifier... modifiers) {
        throw new UnsupportedOperationException();
    }
}
