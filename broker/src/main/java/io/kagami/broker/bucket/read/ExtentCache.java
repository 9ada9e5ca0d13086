package io.kagami.broker.bucket.read;

import io.kagami.broker.bucket.format.BucketReader.Piece;
import io.kagami.broker.bucket.format.ExtentBuffers;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.log.disk.DiskSpace;
import io.kagami.protocol.codec.MemoryChannel;
import io.kagami.protocol.platform.Platform;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Keeps downloaded extents in files, or in memory if they are small or no disk has room. A read-ahead stays in its buffer while there are enough. Thread-safe.
 *
 * <p>An extent is not evicted while a reader advances through it, and further downloads wait. With more readers than room, each extent is thus
 * still downloaded about once. An evicted one remains until its responses are sent, as a deleted segment does.
 */
final class ExtentCache {
    private static final int FILE_BYTES_MIN = 64 << 10;
    private static final int FILES_MAX = 256;
    private static final int MEMORY_ENTRIES_MAX = 1_024;
    private static final long AUTOMATIC_BYTES_MAX = 1L << 30;
    private static final int AUTOMATIC_DIVISOR = 8;

    /** Unless a size is configured, a scan keeps only so many extents behind it. Their pages are then reused before the kernel writes them. */
    private static final int PASSED_MAX = 2;

    /** How long an extent waits for its reader's next request. */
    private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The same after a read of a single batch, which is mostly the only one. */
    private static final long PROBE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** A slower reader loses its extent to those that wait. */
    private static final long TENURE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long SWEEP_MS = 250;

    record Key(ObjectKey object, int position) {
        static Key of(Piece piece) {
            return new Key(piece.object().key(), piece.extent().position());
        }
    }

    /** The room for one extent, from before its download. */
    static final class Entry {
        final boolean isReadAhead;
        private CachedExtent extent;
        /** Null unless it is still in the buffer of its download. */
        private ByteBuffer buffered;

        /** Whether its further reads need not start downloads. */
        volatile boolean hasReadAhead;

        private final Key key;
        private final int bytes;
        private final Tier tier;

        /** Null in memory. */
        private final CacheDirectory directory;

        private long storedNanos;
        private long usedNanos;
        private long keptUntilNanos;
        private long readPosition;
        private boolean isStreamed;
        private boolean isConsumed;

        private Entry(Piece piece, boolean isReadAhead, Tier tier, CacheDirectory directory) {
            this.key = Key.of(piece);
            this.bytes = piece.extent().sizeInBytes();
            this.isReadAhead = isReadAhead;
            this.isStreamed = isReadAhead;
            this.tier = tier;
            this.directory = directory;
        }

        /** Whether a read-ahead must leave it alone. */
        private boolean isAwaited(long now) {
            return extent == null || now < keptUntilNanos || (!isConsumed && now - usedNanos < TENURE_NANOS);
        }
    }

    record Leased(Entry entry, CachedExtent extent) {
        private Leased(Entry entry) {
            this(entry, entry.extent);
            extent.retain();
        }
    }

    private static final class Tier {
        /** The least recently used one is first. */
        final Map<Key, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);

        final int entriesMax;
        long bytes;

        /** Includes the evicted extents that still have leases. */
        long heldBytes;

        int held;

        Tier(int entriesMax) {
            this.entriesMax = entriesMax;
        }
    }

    private final BucketReads.Limits limits;
    private final List<CacheDirectory> directories;
    private final Tier disk = new Tier(FILES_MAX);
    private final Tier memory = new Tier(MEMORY_ENTRIES_MAX);
    private boolean sweeping;
    private boolean closed;

    ExtentCache(BucketReads.Limits limits, List<DiskSpace> disks) {
        this.limits = limits;
        this.directories = disks.stream().map(CacheDirectory::new).toList();
    }

    /** Counts as a use. */
    synchronized boolean contains(Key key) {
        return find(key) != null;
    }

    /** The caller releases its extent. Null if it is not cached. */
    synchronized Leased lease(Key key) {
        Entry entry = find(key);
        return entry == null ? null : new Leased(entry);
    }

    private Entry find(Key key) {
        Entry entry = disk.entries.getOrDefault(key, memory.entries.get(key));
        if (entry == null || entry.extent == null) {
            return null;
        }
        entry.usedNanos = Platform.nanoTime();
        return entry;
    }

    /** A reader has got the bytes up to the position. */
    synchronized void onRead(Entry entry, long position, boolean isProbe) {
        if (entry.isConsumed && !isProbe && position < entry.bytes) {
            entry.readPosition = 0; // Another reader has begun.
        }
        if (position > entry.readPosition && !(isProbe && entry.isStreamed)) {
            entry.readPosition = position;
            entry.isStreamed = !isProbe;
            entry.isConsumed = isProbe || position == entry.bytes;
            long turnNanos = isProbe ? PROBE_NANOS : entry.isConsumed ? 0 : TURN_NANOS;
            entry.keptUntilNanos = Math.min(Platform.nanoTime() + turnNanos, entry.storedNanos + TENURE_NANOS);
            if (entry.isConsumed && limits.cacheBytes() < 0) {
                List<Entry> passed = disk.entries.values().stream()
                        .filter(each -> each.isReadAhead && each.isConsumed)
                        .toList();
                passed.subList(0, Math.max(0, passed.size() - PASSED_MAX)).forEach(this::remove);
            }
        }
    }

    /** Null if there is no room yet. Otherwise {@link #store} or {@link #remove} must follow. */
    synchronized Entry reserve(Piece piece, boolean isReadAhead) {
        int bytes = piece.extent().sizeInBytes();
        CacheDirectory directory = roomiest();
        long diskLimit = diskLimit(directory);
        boolean isMemoryLeased = memory.heldBytes + bytes > 2 * Math.max(bytes, limits.memoryBytes());
        boolean onDisk = (bytes >= FILE_BYTES_MIN || isMemoryLeased)
                && diskLimit >= 2L * bytes
                && directory.room() >= 4L * bytes
                && disk.held < 2 * FILES_MAX;
        Tier tier = onDisk ? disk : memory;
        long limit = onDisk ? diskLimit : Math.max(bytes, limits.memoryBytes());
        long now = Platform.nanoTime();
        if (isReadAhead && !leavesHalf(tier, limit, bytes, now)) {
            return null;
        }
        boolean fits = shrink(tier, limit - bytes, entry -> !entry.isAwaited(now))
                || (!isReadAhead && shrink(tier, limit - bytes, entry -> now >= entry.keptUntilNanos));
        if (!fits || (!onDisk && tier.heldBytes + bytes > 2 * limit)) {
            return null;
        }
        Entry entry = new Entry(piece, isReadAhead, tier, onDisk ? directory : null);
        tier.entries.put(entry.key, entry);
        tier.bytes += bytes;
        count(entry, 1);
        return entry;
    }

    private static boolean leavesHalf(Tier tier, long limit, int bytes, long now) {
        List<Entry> awaited = tier.entries.values().stream()
                .filter(entry -> entry.isAwaited(now))
                .toList();
        return awaited.size() < tier.entriesMax / 2
                && awaited.stream().mapToLong(entry -> entry.bytes).sum() + bytes <= limit / 2;
    }

    private CacheDirectory roomiest() {
        return directories.stream()
                .max(Comparator.comparingLong(CacheDirectory::room))
                .orElse(null);
    }

    /** It follows the free space, so the cache gives way to the logs before they reach the floor. */
    private long diskLimit(CacheDirectory directory) {
        if (directory == null) {
            return 0;
        }
        long available = directory.room() + disk.bytes;
        return limits.cacheBytes() < 0
                ? Math.min(AUTOMATIC_BYTES_MAX, available / AUTOMATIC_DIVISOR)
                : Math.min(limits.cacheBytes(), available / 2);
    }

    /** Returns whether the tier is within the size, and can take another entry. */
    private boolean shrink(Tier tier, long bytesMax, Predicate<Entry> evictable) {
        while (tier.bytes > bytesMax || tier.entries.size() >= tier.entriesMax) {
            Optional<Entry> eldest = tier.entries.values().stream()
                    .filter(entry -> entry.extent != null && evictable.test(entry))
                    .findFirst();
            if (eldest.isEmpty()) {
                return false;
            }
            remove(eldest.get());
        }
        return true;
    }

    /** Blocks on the disk. If it returns false, the next reservation is elsewhere. */
    boolean store(Entry entry, ByteBuffer batches, ExtentBuffers.Lease buffer) {
        if (entry.directory == null) {
            ByteBuffer copy = batches.isDirect()
                    ? ByteBuffer.allocate(entry.bytes).put(batches.duplicate()).flip()
                    : batches;
            publish(entry, new CachedExtent(batches, new MemoryChannel(copy), () -> count(entry, -1)), null);
            return true;
        }
        Optional<Runnable> kept = entry.isReadAhead && limits.cacheBytes() < 0 && batches.isDirect()
                ? buffer.keep().or(() -> spill() ? buffer.keep() : Optional.empty())
                : Optional.empty();
        Optional<CachedExtent> extent = kept.map(
                        release -> new CachedExtent(batches, new MemoryChannel(batches), () -> {
                            count(entry, -1);
                            release.run();
                        }))
                .or(() -> write(entry, batches));
        extent.ifPresent(stored -> publish(entry, stored, kept.isPresent() ? batches : null));
        return extent.isPresent();
    }

    private Optional<CachedExtent> write(Entry entry, ByteBuffer batches) {
        return entry.directory
                .write(batches)
                .map(file -> new CachedExtent(batches, file, () -> {
                    count(entry, -1);
                    entry.directory.delete(file);
                }));
    }

    /** Moves the least recently used extent from its buffer to a file, so that a slow or absent reader does not keep the buffers. */
    private boolean spill() {
        Leased victim;
        ByteBuffer batches;
        synchronized (this) {
            Entry entry = disk.entries.values().stream()
                    .filter(each -> each.buffered != null)
                    .findFirst()
                    .orElse(null);
            if (entry == null) {
                return false;
            }
            victim = new Leased(entry);
            batches = entry.buffered;
            entry.buffered = null;
        }
        try {
            write(victim.entry, batches).ifPresent(file -> replace(victim.entry, file));
            return true;
        } finally {
            victim.extent.release();
        }
    }

    private synchronized void replace(Entry entry, CachedExtent file) {
        count(entry, 1);
        CachedExtent unused = disk.entries.containsValue(entry) ? entry.extent : file;
        entry.extent = file;
        unused.release();
    }

    private synchronized void publish(Entry entry, CachedExtent extent, ByteBuffer buffered) {
        entry.buffered = buffered;
        entry.extent = extent;
        entry.storedNanos = Platform.nanoTime();
        entry.usedNanos = entry.storedNanos;
        entry.keptUntilNanos = entry.storedNanos + TURN_NANOS;
        if (!sweeping || closed) {
            sweep();
        }
    }

    private synchronized void count(Entry entry, int change) {
        entry.tier.held += change;
        entry.tier.heldBytes += (long) change * entry.bytes;
    }

    synchronized void remove(Entry entry) {
        if (entry.tier.entries.remove(entry.key, entry)) {
            entry.tier.bytes -= entry.bytes;
            if (entry.extent == null) {
                count(entry, -1);
            } else {
                entry.extent.release();
            }
        }
    }

    /** An interrupted reader closes the file, which is no fault of the disk. */
    void onUnreadable(Entry entry, IOException cause) {
        if (entry.directory != null && !(cause instanceof ClosedChannelException)) {
            entry.directory.onFault(cause);
        }
        remove(entry);
    }

    private synchronized void sweep() {
        long now = Platform.nanoTime();
        Predicate<Entry> expired = entry -> closed || now - entry.usedNanos >= IDLE_NANOS;
        shrink(memory, 0, expired);
        shrink(disk, 0, expired.or(entry -> entry.directory.room() == 0));
        shrink(disk, diskLimit(roomiest()), entry -> now >= entry.keptUntilNanos);
        sweeping = !closed && disk.bytes + memory.bytes > 0;
        if (sweeping) {
            Platform.current().schedule(this::sweep, SWEEP_MS);
        }
    }

    synchronized long diskBytes() {
        return disk.heldBytes;
    }

    synchronized void close() {
        closed = true;
        sweep();
        directories.forEach(CacheDirectory::close);
    }
}
