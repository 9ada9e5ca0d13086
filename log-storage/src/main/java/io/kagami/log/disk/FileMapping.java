package io.kagami.log.disk;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Path;
import net.openhft.chronicle.bytes.PointerBytesStore;
import net.openhft.chronicle.core.OS;
import net.openhft.chronicle.core.io.BackgroundResourceReleaser;

/** A mapping of a real file. Unlike a mapping of the JDK, it is unmapped as soon as it is closed. */
final class FileMapping implements Mapping {
    private static final boolean SWAP = ByteOrder.nativeOrder() == ByteOrder.LITTLE_ENDIAN;

    static {
        // This class registers a shutdown hook on first use, which the JVM refuses while it stops and logs are closed.
        BackgroundResourceReleaser.releasePendingResources();
        // On a busy machine, loading these classes in the first mmap call would be reported as a blocked disk.
        new PointerBytesStore().releaseLast();
        OS.pageSize();
    }

    private final PointerBytesStore store = new PointerBytesStore();
    private final long address;
    private final long bytes;

    FileMapping(Path path, long bytes, boolean writable) throws IOException {
        this.bytes = bytes;
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), writable ? "rw" : "r")) {
            if (file.length() < bytes) {
                file.setLength(bytes);
            }
            address = OS.map(file.getChannel(), writable ? MapMode.READ_WRITE : MapMode.READ_ONLY, 0, bytes);
        }
        store.singleThreadedCheckDisabled(true);
        store.set(address, bytes);
    }

    /** Runs the static initializer. */
    static void load() {}

    @Override
    public int readInt(long position) {
        int value = store.readInt(position);
        return SWAP ? Integer.reverseBytes(value) : value;
    }

    @Override
    public long readLong(long position) {
        long value = store.readLong(position);
        return SWAP ? Long.reverseBytes(value) : value;
    }

    @Override
    public void writeInt(long position, int value) {
        store.writeInt(position, SWAP ? Integer.reverseBytes(value) : value);
    }

    @Override
    public void writeLong(long position, long value) {
        store.writeLong(position, SWAP ? Long.reverseBytes(value) : value);
    }

    @Override
    public void close() throws IOException {
        OS.unmap(address, bytes);
    }
}
