package io.kagami.sim.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.channels.FileLock;
import java.nio.channels.NonReadableChannelException;
import java.nio.channels.NonWritableChannelException;
import java.nio.channels.OverlappingFileLockException;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.OpenOption;
import java.nio.file.StandardOpenOption;
import java.util.Set;

/** An open file or directory. It holds no monitor during a call to the device, and an interrupt does not close it. */
final class SimChannel extends FileChannel {
    private static final int TRANSFER_BYTES_MAX = 1 << 20;

    private final SimPath path;
    private final SimFileSystem fileSystem;
    private final Volume volume;
    private final Inode inode;
    private final boolean readable;
    private final boolean writable;
    private final boolean appends;
    private final boolean forcesWrites;
    private long cursor;

    SimChannel(SimPath path, Volume volume, Inode inode, Set<? extends OpenOption> options) {
        this.path = path;
        this.fileSystem = path.fileSystem();
        this.volume = volume;
        this.inode = inode;
        appends = options.contains(StandardOpenOption.APPEND);
        writable = appends || options.contains(StandardOpenOption.WRITE);
        readable = !writable || options.contains(StandardOpenOption.READ);
        forcesWrites = options.contains(StandardOpenOption.SYNC) || options.contains(StandardOpenOption.DSYNC);
        inode.retain();
    }

    private void call(DiskCall call) throws IOException {
        // After the end of the process, the device gets the chance to stop the thread.
        if (fileSystem.isOpen()) {
            requireOpen();
        }
        fileSystem.call(volume, call, path);
        requireOpen();
        if (volume != null && volume.tree() != inode.tree) {
            throw new IOException("Input/output error");
        }
    }

    private void requireOpen() throws ClosedChannelException {
        if (!isOpen()) {
            throw new ClosedChannelException();
        }
    }

    private void requireReadable() {
        if (!readable) {
            throw new NonReadableChannelException();
        }
    }

    void requireWritable() {
        if (!writable) {
            throw new NonWritableChannelException();
        }
    }

    private static void requireNotNegative(long value) {
        if (value < 0) {
            throw new IllegalArgumentException("Negative position or size " + value);
        }
    }

    FileInode file() throws IOException {
        if (inode instanceof FileInode file) {
            return file;
        }
        throw new IOException("Is a directory");
    }

    /** Extends the file with a hole. */
    void extend(long size) throws IOException {
        requireWritable();
        file().resize(size, fileSystem.nowMs());
    }

    boolean hidesDamage() {
        return fileSystem.hidesDamage();
    }

    boolean isCached(long position, long length) throws IOException {
        return fileSystem.isCached(file(), position, length);
    }

    void onAccess(FileInode file, long position, long length) {
        fileSystem.onAccess(file, position, length, path);
    }

    private int readAt(ByteBuffer target, long position) throws IOException {
        int read = file().read(target, position, hidesDamage());
        onAccess(file(), position, read);
        return read == 0 && target.hasRemaining() ? -1 : read;
    }

    private int completeWrite(long position, int written, ByteBuffer source) throws IOException {
        onAccess(file(), position, written);
        if (source.hasRemaining()) {
            throw new IOException("No space left on device");
        }
        if (forcesWrites) {
            force(true);
        }
        return written;
    }

    @Override
    public int read(ByteBuffer target) throws IOException {
        requireReadable();
        call(DiskCall.READ);
        int read = readAt(target, cursor);
        cursor += Math.max(0, read);
        return read;
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        requireNotNegative(position);
        requireReadable();
        call(DiskCall.READ);
        return readAt(target, position);
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
        requireWritable();
        call(DiskCall.WRITE);
        long position = appends ? inode.size() : cursor;
        int written = file().write(source, position, volume.freeBytes(), fileSystem.nowMs());
        cursor = position + written;
        return completeWrite(position, written, source);
    }

    @Override
    public int write(ByteBuffer source, long position) throws IOException {
        requireNotNegative(position);
        requireWritable();
        call(DiskCall.WRITE);
        return completeWrite(position, file().write(source, position, volume.freeBytes(), fileSystem.nowMs()), source);
    }

    @Override
    public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
        requireNotNegative(Math.min(position, count));
        requireReadable();
        call(DiskCall.READ);
        long available = Math.min(count, inode.size() - position);
        if (available <= 0) {
            return 0;
        }
        ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(available, TRANSFER_BYTES_MAX));
        readAt(bytes, position);
        return target.write(bytes.flip());
    }

    @Override
    public long position() throws IOException {
        requireOpen();
        return appends ? inode.size() : cursor;
    }

    @Override
    public FileChannel position(long position) throws IOException {
        requireNotNegative(position);
        requireOpen();
        cursor = position;
        return this;
    }

    @Override
    public long size() throws IOException {
        call(DiskCall.STAT);
        return inode.size();
    }

    @Override
    public FileChannel truncate(long size) throws IOException {
        requireNotNegative(size);
        requireWritable();
        call(DiskCall.TRUNCATE);
        if (size < inode.size()) {
            file().resize(size, fileSystem.nowMs());
        }
        cursor = Math.min(cursor, size);
        return this;
    }

    @Override
    public void force(boolean metadata) throws IOException {
        Runnable completion = inode.beginForce();
        call(DiskCall.FORCE);
        completion.run();
    }

    @Override
    public FileLock tryLock(long position, long size, boolean shared) throws IOException {
        if (shared || position != 0 || size != Long.MAX_VALUE) {
            throw new UnsupportedOperationException();
        }
        requireWritable();
        call(DiskCall.LOCK);
        FileInode file = file();
        if (file.lockHolder == null) {
            file.lockHolder = this;
            return new WholeFileLock();
        }
        if (file.lockHolder.fileSystem == fileSystem) {
            throw new OverlappingFileLockException();
        }
        return null;
    }

    private void unlock() {
        if (inode instanceof FileInode file && file.lockHolder == this) {
            file.lockHolder = null;
        }
    }

    @Override
    protected void implCloseChannel() {
        unlock();
        inode.release();
        fileSystem.closed(this);
    }

    @Override
    public String toString() {
        return path.toString();
    }

    @Override
    public long read(ByteBuffer[] targets, int offset, int length) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long write(ByteBuffer[] sources, int offset, int length) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long transferFrom(ReadableByteChannel source, long position, long count) {
        throw new UnsupportedOperationException();
    }

    @Override
    public MappedByteBuffer map(MapMode mode, long position, long size) {
        throw new UnsupportedOperationException();
    }

    @Override
    public FileLock lock(long position, long size, boolean shared) {
        throw new UnsupportedOperationException();
    }

    private final class WholeFileLock extends FileLock {
        private boolean released;

        WholeFileLock() {
            super(SimChannel.this, 0, Long.MAX_VALUE, false);
        }

        @Override
        public boolean isValid() {
            return !released && isOpen();
        }

        @Override
        public void release() throws IOException {
            requireOpen();
            if (!released) {
                released = true;
                unlock();
            }
        }
    }
}
