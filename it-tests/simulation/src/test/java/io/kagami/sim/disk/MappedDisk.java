package io.kagami.sim.disk;

import io.kagami.broker.metadata.core.Uuids;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.disk.DiskSpace;
import io.kagami.log.disk.DiskThreads;
import io.kagami.log.disk.FileCache;
import io.kagami.log.disk.Mapping;
import io.kagami.protocol.platform.Platform;
import java.io.IOException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;

/** A disk on simulated paths whose mappings are simulated too. */
record MappedDisk(SimProvider provider, Disk real) implements Disk {
    @Override
    public DiskThreads threads() {
        Platform platform = Platform.current();
        return new DiskThreads(platform::newPool, platform::monotonicNanos, () -> Uuids.toJava(platform.randomUuid()));
    }

    @Override
    public DiskFile openReadOnly(Path file, boolean uncached) throws IOException {
        return real.openReadOnly(file, false);
    }

    @Override
    public Mapping map(Path file, long bytes, boolean writable) throws IOException {
        SimChannel channel = provider.newFileChannel(
                file, writable ? Set.of(StandardOpenOption.WRITE) : Set.of(StandardOpenOption.READ));
        return new SimMapping(channel, bytes);
    }

    @Override
    public boolean isCached(Path file, long position, long bytes) {
        try (SimChannel channel = provider.newFileChannel(file, Set.of(StandardOpenOption.READ))) {
            return channel.isCached(position, bytes);
        } catch (IOException unknown) {
            return false;
        }
    }

    @Override
    public DiskFile open(Path file) throws IOException {
        return real.open(file);
    }

    @Override
    public boolean exists(Path path) {
        return real.exists(path);
    }

    @Override
    public long size(Path file) throws IOException {
        return real.size(file);
    }

    @Override
    public long modifiedMs(Path file) throws IOException {
        return real.modifiedMs(file);
    }

    @Override
    public List<Path> list(Path directory) throws IOException {
        return real.list(directory);
    }

    @Override
    public void createDirectory(Path directory) throws IOException {
        real.createDirectory(directory);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        real.rename(from, to);
    }

    @Override
    public boolean isShared(Path file) throws IOException {
        return real.isShared(file);
    }

    @Override
    public boolean link(Path file, Path link) throws IOException {
        return real.link(file, link);
    }

    @Override
    public boolean delete(Path path) throws IOException {
        return real.delete(path);
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
        real.forceDirectory(directory);
    }

    @Override
    public double crowding() {
        return real.crowding();
    }

    @Override
    public FileCache cache(Path directory) {
        return real.cache(directory);
    }

    @Override
    public byte[] readAll(Path file, int bytesMax) throws IOException {
        return real.readAll(file, bytesMax);
    }

    @Override
    public DiskSpace space(Path directory) {
        return real.space(directory);
    }
}
