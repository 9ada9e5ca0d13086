package io.kagami.sim.disk;

import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileStoreAttributeView;

/** The space of a volume at the time of {@link Files#getFileStore}. */
final class SimFileStore extends FileStore {
    private final long capacityBytes;
    private final long freeBytes;

    SimFileStore(Volume volume) {
        capacityBytes = volume.capacityBytes();
        freeBytes = volume.freeBytes();
    }

    @Override
    public long getTotalSpace() {
        return capacityBytes;
    }

    @Override
    public long getUsableSpace() {
        return freeBytes;
    }

    @Override
    public long getUnallocatedSpace() {
        return freeBytes;
    }

    @Override
    public String name() {
        throw new UnsupportedOperationException();
    }

    @Override
    public String type() {
        return "ext4"; // The product uses direct I/O only on file systems that it knows.
    }

    @Override
    public long getBlockSize() {
        return 4096;
    }

    @Override
    public boolean isReadOnly() {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean supportsFileAttributeView(Class<? extends FileAttributeView> type) {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean supportsFileAttributeView(String name) {
        throw new UnsupportedOperationException();
    }

    @Override
    public <V extends FileStoreAttributeView> V getFileStoreAttributeView(Class<V> type) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Object getAttribute(String attribute) {
        throw new UnsupportedOperationException();
    }
}
