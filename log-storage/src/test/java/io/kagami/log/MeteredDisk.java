package io.kagami.log;

import io.kagami.log.disk.DiskFile;
import io.kagami.log.disk.FileDisk;
import io.kagami.log.disk.Mapping;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;

/** The real disk with a limit of descriptors. It counts what is open and written, and counts fsyncs instead of running them. */
final class MeteredDisk extends ForwardingDisk {
    final AtomicInteger files = new AtomicInteger();
    final AtomicInteger mappings = new AtomicInteger();
    final AtomicInteger fsyncs = new AtomicInteger();
    final AtomicInteger bytesWritten = new AtomicInteger();
    volatile boolean fsyncFails;

    private final int filesMax;

    MeteredDisk(int filesMax) {
        super(new FileDisk(filesMax));
        this.filesMax = filesMax;
    }

    @Override
    public DiskFile open(Path file) throws IOException {
        if (files.get() >= filesMax) {
            throw new IOException("Too many open files");
        }
        DiskFile opened = super.open(file);
        files.incrementAndGet();
        return new ForwardingFile(opened) {
            @Override
            public void write(ByteBuffer source, long position) throws IOException {
                bytesWritten.addAndGet(source.remaining());
                super.write(source, position);
            }

            @Override
            public void force() throws IOException {
                fsync();
            }

            @Override
            public void close() throws IOException {
                files.decrementAndGet();
                super.close();
            }
        };
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
        fsync();
    }

    private void fsync() throws IOException {
        if (fsyncFails) {
            throw new IOException("Input/output error");
        }
        fsyncs.incrementAndGet();
    }

    @Override
    public Mapping map(Path file, long bytes, boolean writable) throws IOException {
        Mapping mapped = super.map(file, bytes, writable);
        mappings.incrementAndGet();
        return new Mapping() {
            @Override
            public int readInt(long position) {
                return mapped.readInt(position);
            }

            @Override
            public long readLong(long position) {
                return mapped.readLong(position);
            }

            @Override
            public void writeInt(long position, int value) {
                mapped.writeInt(position, value);
            }

            @Override
            public void writeLong(long position, long value) {
                mapped.writeLong(position, value);
            }

            @Override
            public void close() throws IOException {
                mappings.decrementAndGet();
                mapped.close();
            }
        };
    }
}
