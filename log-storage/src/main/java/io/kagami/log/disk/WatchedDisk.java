package io.kagami.log.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** A disk whose calls a {@link DiskWatch} sees. It does not see what is read directly from {@link DiskFile#channel}. */
public final class WatchedDisk implements Disk {
    private final Disk disk;
    private final DiskWatch watch;

    public WatchedDisk(Disk disk, DiskWatch watch) {
        this.disk = disk;
        this.watch = watch;
    }

    private void run(String operation, Path path, DiskAction action) throws IOException {
        watch.call(operation, path, () -> {
            action.run();
            return null;
        });
    }

    @Override
    public DiskFile open(Path file) throws IOException {
        return new WatchedFile(watch.call("open", file, () -> disk.open(file)));
    }

    @Override
    public DiskFile openReadOnly(Path file, boolean uncached) throws IOException {
        return new WatchedFile(watch.call("open", file, () -> disk.openReadOnly(file, uncached)));
    }

    @Override
    public Mapping map(Path file, long bytes, boolean writable) throws IOException {
        return watch.call("mmap", file, () -> disk.map(file, bytes, writable));
    }

    @Override
    public boolean isCached(Path file, long position, long bytes) {
        return watch.call("mincore", file, () -> disk.isCached(file, position, bytes));
    }

    @Override
    public void prepareToMap() {
        disk.prepareToMap();
    }

    @Override
    public boolean exists(Path path) {
        return watch.call("stat", path, () -> disk.exists(path));
    }

    @Override
    public long size(Path file) throws IOException {
        return watch.call("stat", file, () -> disk.size(file));
    }

    @Override
    public long modifiedMs(Path file) throws IOException {
        return watch.call("stat", file, () -> disk.modifiedMs(file));
    }

    @Override
    public List<Path> list(Path directory) throws IOException {
        return watch.call("listing", directory, () -> disk.list(directory));
    }

    @Override
    public void createDirectory(Path directory) throws IOException {
        run("mkdir", directory, () -> disk.createDirectory(directory));
    }

    @Override
    public void closeToOthers(Path directory) throws IOException {
        run("chmod", directory, () -> disk.closeToOthers(directory));
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        run("rename", from, () -> disk.rename(from, to));
    }

    @Override
    public boolean isShared(Path file) throws IOException {
        return watch.call("stat", file, () -> disk.isShared(file));
    }

    @Override
    public boolean link(Path file, Path link) throws IOException {
        return watch.call("link", file, () -> disk.link(file, link));
    }

    @Override
    public boolean delete(Path path) throws IOException {
        return watch.call("unlink", path, () -> disk.delete(path));
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
        run("fsync", directory, () -> disk.forceDirectory(directory));
    }

    @Override
    public DiskSpace space(Path directory) {
        return disk.space(directory);
    }

    @Override
    public DiskThreads threads() {
        return disk.threads();
    }

    @Override
    public double crowding() {
        return disk.crowding();
    }

    @Override
    public FileCache cache(Path directory) {
        return disk.cache(directory);
    }

    @Override
    public byte[] readAll(Path file, int bytesMax) throws IOException {
        return watch.call("read", file, () -> disk.readAll(file, bytesMax));
    }

    private final class WatchedFile implements DiskFile {
        private final DiskFile file;

        WatchedFile(DiskFile file) {
            this.file = file;
        }

        @Override
        public Path path() {
            return file.path();
        }

        @Override
        public FileChannel channel() {
            return file.channel();
        }

        @Override
        public long size() throws IOException {
            return watch.call("stat", path(), file::size);
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return watch.call("read", path(), () -> file.read(target, position));
        }

        @Override
        public void load(long position, long bytes) throws IOException {
            run("read", path(), () -> file.load(position, bytes));
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            run("write", path(), () -> file.write(source, position));
        }

        @Override
        public Optional<WriteBuffer> writeUncached(ByteBuffer source, long position) throws IOException {
            return watch.call("write", path(), () -> file.writeUncached(source, position));
        }

        @Override
        public Optional<WriteBuffer> bufferIfCold(int bytes) throws IOException {
            return watch.call("mincore", path(), () -> file.bufferIfCold(bytes));
        }

        @Override
        public void truncate(long size) throws IOException {
            run("truncation", path(), () -> file.truncate(size));
        }

        @Override
        public void force() throws IOException {
            run("fsync", path(), file::force);
        }

        @Override
        public void close() throws IOException {
            run("close", path(), file::close);
        }
    }
}
