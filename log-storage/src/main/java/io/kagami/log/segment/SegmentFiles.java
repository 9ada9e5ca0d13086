package io.kagami.log.segment;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskAction;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.disk.FileCache;
import io.kagami.log.disk.FileReason;
import io.kagami.log.disk.WriteBuffer;
import io.kagami.log.index.OffsetIndex;
import io.kagami.log.index.TimeIndex;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The descriptors and mappings of one segment. They are open while a lease is held; otherwise the {@link FileCache} may close them, and the next
 * lease reopens them by name. A lease on open files takes no lock.
 *
 * <p>Eviction does not flush. Linux reports a failed write-back to a later descriptor only while the inode stays cached, but an inode that was
 * dropped has no cached pages either. The next flush therefore reads back the batches that were closed unflushed: either it or the fsync fails.
 */
final class SegmentFiles implements FileCache.Entry, SegmentPages {
    private static final int CLOSED = -1;

    /** With more unflushed bytes, an fsync in the background is cheaper than reading them back. */
    private static final int READ_BACK_BYTES_MAX = 256 << 10;

    private final Disk disk;
    private final FileCache cache;
    private final OffsetIndex offsets;
    private final TimeIndex times;
    private final AbortedTxnIndex aborted;
    private final CachedTail tail = new CachedTail();

    /** Changes to and from {@link #CLOSED} only under the monitor. */
    private final AtomicInteger leases;

    private volatile Path path;
    private volatile DiskFile log;
    private volatile boolean used = true;

    /** The names may belong to other files now. */
    private volatile boolean detached;

    private volatile boolean discarded;
    private volatile IOException evictionFailure;
    private volatile int writtenBytes;
    private volatile int flushedBytes;
    private volatile int bytesAtEviction;

    /**
     * Takes over the files. The caller must call {@link #register}, and has a lease if they are open.
     *
     * @param log null if they are closed
     */
    SegmentFiles(
            Disk disk,
            FileCache cache,
            Path path,
            DiskFile log,
            OffsetIndex offsets,
            TimeIndex times,
            AbortedTxnIndex aborted) {
        this.leases = new AtomicInteger(log == null ? CLOSED : 1);
        this.disk = disk;
        this.cache = cache;
        this.path = path;
        this.log = log;
        this.offsets = offsets;
        this.times = times;
        this.aborted = aborted;
    }

    void register() {
        cache.countSegments(1);
        if (log != null) {
            cache.add(this);
            cache.trim();
        }
    }

    /** Needs a lease. */
    DiskFile log() {
        return log;
    }

    void movedTo(Path file) {
        path = file;
    }

    int flushedBytes() {
        return flushedBytes;
    }

    void loaded(int bytes, int flushed) {
        writtenBytes = bytes;
        flushedBytes = flushed;
    }

    /** Takes a lease; false if the files are closed and detached. */
    boolean retain() throws IOException {
        if (retainIfOpen()) {
            return true;
        }
        synchronized (this) {
            if (retainIfOpen()) {
                return true;
            }
            if (detached) {
                return false;
            }
            reopen();
        }
        cache.trim();
        return true;
    }

    void requireLease() throws IOException {
        if (!retain()) {
            throw new SegmentGone(path);
        }
    }

    void withLease(DiskAction action) throws IOException {
        requireLease();
        try {
            action.run();
        } finally {
            release();
        }
    }

    boolean retainIfOpen() {
        for (int now = leases.get(); now != CLOSED; now = leases.get()) {
            if (leases.compareAndSet(now, now + 1)) {
                if (!used) {
                    used = true;
                }
                return true;
            }
        }
        return false;
    }

    private void reopen() throws IOException {
        try {
            disk.requireSize(path, writtenBytes);
            log = disk.open(path);
            offsets.remap();
            times.remap();
            aborted.reopenFile();
        } catch (IOException | RuntimeException e) {
            closeAll(e, offsets, times, log);
            log = null;
            if (e instanceof NoSuchFileException || e instanceof EOFException) {
                throw new Damage("a file of " + path + " is missing or short: " + e.getMessage());
            }
            throw e;
        }
        used = true;
        leases.set(1);
        cache.add(this);
    }

    void release() throws IOException {
        if (endLease()) {
            closeUnlessLeased();
        }
    }

    @Override
    public void releaseOn(Executor closer) {
        if (endLease()) {
            closer.execute(() -> {
                try {
                    closeUnlessLeased();
                } catch (IOException e) {
                    throw new UncheckedIOException("closing " + path, e);
                }
            });
        }
    }

    /** Returns whether the files must be closed. */
    private boolean endLease() {
        int left = leases.decrementAndGet();
        if (left < 0) {
            throw new IllegalStateException("released too often: " + path);
        }
        return left == 0 && discarded;
    }

    @Override
    public boolean lacksDescriptors() {
        return !cache.hasRoom();
    }

    @Override
    public Optional<ScanStart> cachedFrom(long offset) {
        return tail.startFor(offset, nanoTime());
    }

    private long nanoTime() {
        return disk.threads().nanoTime().getAsLong();
    }

    @Override
    public boolean isCached(int position, int bytes) {
        return disk.isCached(path, position, bytes);
    }

    @Override
    public void load(int position, int bytes) throws IOException {
        log.load(position, bytes);
    }

    boolean hasDescriptor() {
        return leases.get() != CLOSED || cache.makeRoom();
    }

    int read(ByteBuffer target, long position) throws IOException {
        requireLease();
        try {
            return log.read(target, position);
        } finally {
            release();
        }
    }

    Optional<WriteBuffer> write(ByteBuffer batches, int position, boolean cached) throws IOException {
        int first = batches.position();
        int end = position + batches.remaining();
        requireLease();
        try {
            Optional<WriteBuffer> copy = Optional.empty();
            if (cached) {
                log.write(batches, position);
            } else {
                copy = log.writeUncached(batches, position);
            }
            writtenBytes = end;
            if (copy.isPresent()) {
                tail.clear();
            } else if (end > position) {
                tail.onCachedWrite(BatchHeader.baseOffset(batches, first), position, offsets.count(), nanoTime());
            }
            return copy;
        } finally {
            release();
        }
    }

    /** Does nothing for a segment that has left its log and is closed. */
    void force() throws IOException {
        if (!retain()) {
            return;
        }
        try {
            forceLog();
            aborted.force();
        } finally {
            release();
        }
    }

    private void forceLog() throws IOException {
        int bytes = writtenBytes;
        try {
            if (evictionFailure != null) {
                throw evictionFailure;
            }
            log.force();
            readBack();
        } catch (IOException e) {
            throw new IOException("cannot force " + path + ": " + FileReason.of(e), e);
        }
        flushedBytes = bytes;
    }

    boolean wasEvictedUnflushed() {
        return bytesAtEviction > flushedBytes;
    }

    private void readBack() throws IOException {
        if (!wasEvictedUnflushed()) {
            return;
        }
        BatchScan scan = new BatchScan(log::read, flushedBytes, bytesAtEviction, BatchScan.threadWindow());
        boolean intact = true;
        while (intact) {
            intact = scan.next() && scan.crcValid();
        }
        // The writer may have flushed and truncated the file meanwhile.
        if (scan.position() < bytesAtEviction && wasEvictedUnflushed()) {
            throw new Damage("the disk has lost the batch that was written at position " + scan.position());
        }
    }

    boolean needsFlush() {
        return exceedsReadBack() && (!used || wasEvictedUnflushed());
    }

    private boolean exceedsReadBack() {
        return writtenBytes - flushedBytes > READ_BACK_BYTES_MAX;
    }

    @Override
    public synchronized void evict(boolean overBudget) {
        if (used) {
            used = false;
        } else if (overBudget || (!detached && !exceedsReadBack())) {
            try {
                closeUnlessLeased();
            } catch (IOException e) {
                evictionFailure = e; // Network file systems report write errors on close. The next flush fails with it.
            }
        }
    }

    /** Runs the action while the names are certain to be this segment's. */
    synchronized void ifAttached(DiskAction action) throws IOException {
        if (!detached) {
            action.run();
        }
    }

    /** Writes these bytes, if any, at the start of a derived file, and flushes it. Does nothing if the segment has left its log. */
    void force(Path file, Optional<ByteBuffer> content) throws IOException {
        DiskFile opened;
        synchronized (this) { // Only while the name is used, because a reader would wait for the fsync.
            if (detached) {
                return;
            }
            opened = disk.open(file);
        }
        try (opened) {
            if (content.isPresent()) {
                opened.write(content.get(), 0);
            }
            opened.force();
        }
    }

    /** Waits for a reopening that is under way. */
    synchronized void detached(boolean now) {
        detached = now || discarded;
    }

    /** Closes the files permanently, at once or with the last lease. */
    synchronized void discard() throws IOException {
        if (!discarded) {
            detached = true;
            discarded = true;
            cache.countSegments(-1);
            closeUnlessLeased();
        }
    }

    private synchronized void closeUnlessLeased() throws IOException {
        if (!leases.compareAndSet(0, CLOSED)) {
            return;
        }
        cache.remove(this);
        tail.clear();
        bytesAtEviction = writtenBytes;
        IOException failure = closeAll(null, offsets, times, aborted, log);
        log = null;
        if (failure != null) {
            throw failure;
        }
    }

    /** Skips nulls. Failures are added to the cause if there is one; otherwise the first is returned. */
    static IOException closeAll(Exception cause, Closeable... parts) {
        IOException first = null;
        for (Closeable part : parts) {
            try {
                if (part != null) {
                    part.close();
                }
            } catch (IOException | RuntimeException e) {
                if (cause != null) {
                    cause.addSuppressed(e);
                } else if (first == null) {
                    first = e instanceof IOException io ? io : new IOException(e);
                } else {
                    first.addSuppressed(e);
                }
            }
        }
        return first;
    }
}
