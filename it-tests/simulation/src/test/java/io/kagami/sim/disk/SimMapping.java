package io.kagami.sim.disk;

import io.kagami.log.disk.Mapping;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;

/** Reads and writes the cached pages of a file, without a call to the device. */
final class SimMapping implements Mapping {
    private final SimChannel channel;
    private final FileInode file;
    private final long bytes;

    /** Takes over the channel, which keeps the file alive. */
    SimMapping(SimChannel channel, long bytes) throws IOException {
        this.channel = channel;
        this.file = channel.file();
        this.bytes = bytes;
        if (file.size() < bytes) {
            channel.extend(bytes);
        }
    }

    private ByteBuffer read(long position, int length) {
        check(position, length);
        ByteBuffer value = ByteBuffer.allocate(length);
        file.read(value, position, channel.hidesDamage());
        return value;
    }

    private void write(long position, ByteBuffer value) {
        check(position, value.remaining());
        channel.requireWritable();
        if (position + value.remaining() > file.size()) {
            if (!file.originals.isEmpty()) {
                // The file was shortened under the mapping, and the write never reaches it.
                return;
            }
            throw new AssertionError("A mapped write at " + position + " is beyond the end of " + channel);
        }
        file.store(value, position);
    }

    /** These accesses would end a real process with SIGSEGV or SIGBUS. */
    private void check(long position, int length) {
        if (!channel.isOpen()) {
            throw new IllegalStateException("The mapping of " + channel + " is closed");
        }
        Objects.checkFromIndexSize(position, length, bytes);
        long lastPage = (position + length - 1) / Pages.PAGE_BYTES;
        if (lastPage * Pages.PAGE_BYTES >= file.size()) {
            throw new AssertionError("A mapped access at " + position + " is beyond the last page of " + channel);
        }
        channel.onAccess(file, position, length);
    }

    @Override
    public int readInt(long position) {
        return read(position, Integer.BYTES).getInt(0);
    }

    @Override
    public long readLong(long position) {
        return read(position, Long.BYTES).getLong(0);
    }

    @Override
    public void writeInt(long position, int value) {
        write(position, ByteBuffer.allocate(Integer.BYTES).putInt(0, value));
    }

    @Override
    public void writeLong(long position, long value) {
        write(position, ByteBuffer.allocate(Long.BYTES).putLong(0, value));
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
