package io.kagami.sim.disk;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;

/** A regular file: its cached content, its durable content, and the changes between them. */
final class FileInode extends Inode {
    private static final int SECTOR_BYTES = 512;
    private static final int PADDING_BYTES = 16 << 10;

    /** The channel that holds the lock, or null. */
    SimChannel lockHolder;

    /** The bytes that were flipped or cut off, by position, until they are overwritten or truncated. */
    final NavigableMap<Long, Byte> originals = new TreeMap<>();

    final UsedPages used = new UsedPages();

    private final Pages cached;
    private final List<Change> unforced = new ArrayList<>();
    private Pages durable;
    private long forcedChanges;
    private long forcesBegun;
    private long newestForce;
    private int references;

    private sealed interface Change {}

    private record Resize(long size) implements Change {}

    /** The bytes are null if they are all zero. */
    private record Write(long position, int length, ByteBuffer bytes) implements Change {}

    FileInode(Tree tree, long modifiedMs, Pages content) {
        super(tree, modifiedMs);
        cached = content.copy();
        durable = content.copy();
    }

    Pages cached() {
        return cached;
    }

    Pages durable() {
        return durable;
    }

    @Override
    long size() {
        return cached.size();
    }

    @Override
    long digest() {
        return cached.digest();
    }

    @Override
    void retain() {
        if (references++ == 0) {
            tree.usedBytes += cached.allocatedBytes();
        }
    }

    @Override
    void release() {
        if (--references == 0) {
            tree.usedBytes -= cached.allocatedBytes();
        }
    }

    /** Returns the number of bytes read, which is 0 at the end. */
    int read(ByteBuffer target, long position, boolean asWritten) {
        if (!asWritten || originals.isEmpty()) {
            return cached.read(target, position);
        }
        Pages written = cached.copy();
        originals
                .subMap(position, position + target.remaining())
                .forEach((at, value) -> written.write(ByteBuffer.wrap(new byte[] {value}), at));
        return written.read(target, position);
    }

    void flip(long position, int bit) {
        byte value = byteAt(position);
        byte original = originals.getOrDefault(position, value);
        value ^= (byte) (1 << bit);
        store(ByteBuffer.wrap(new byte[] {value}), position);
        if (value != original) {
            originals.put(position, original);
        }
        beginForce().run();
    }

    void shorten(long size) {
        NavigableMap<Long, Byte> lost = new TreeMap<>(originals);
        // Preallocated indexes end with megabytes of zeros, which would each take an entry.
        long end = size();
        ByteBuffer tail = ByteBuffer.allocate(PADDING_BYTES);
        while (end - size > 2 * PADDING_BYTES) {
            cached.read(tail.clear(), end - PADDING_BYTES);
            if (!Pages.isZero(tail.flip())) {
                break;
            }
            end -= PADDING_BYTES;
        }
        LongStream.range(size, end).forEach(position -> lost.putIfAbsent(position, byteAt(position)));
        resize(size, modifiedMs);
        originals.putAll(lost);
        beginForce().run();
    }

    private byte byteAt(long position) {
        ByteBuffer value = ByteBuffer.allocate(1);
        cached.read(value, position);
        return value.get(0);
    }

    /** Writes what fits, and advances the source by that much. */
    int write(ByteBuffer source, long position, long freeBytes, long nowMs) {
        int length = cached.fitting(position, source.remaining(), freeBytes);
        if (length > 0) {
            ByteBuffer part = source.slice(source.position(), length);
            store(part, position);
            ByteBuffer kept =
                    Pages.isZero(part) ? null : ByteBuffer.allocate(length).put(part);
            unforced.add(new Write(position, length, kept));
            source.position(source.position() + length);
            modifiedMs = nowMs;
        }
        return length;
    }

    /** A write through a mapping. It survives a power loss only after a force, or if the whole cached content does. */
    void store(ByteBuffer bytes, long position) {
        long before = cached.allocatedBytes();
        if (!originals.isEmpty()) {
            originals.subMap(position, position + bytes.remaining()).clear();
        }
        cached.write(bytes, position);
        tree.usedBytes += cached.allocatedBytes() - before;
    }

    void resize(long size, long nowMs) {
        long before = cached.allocatedBytes();
        originals.tailMap(size).clear();
        cached.resize(size);
        tree.usedBytes += cached.allocatedBytes() - before;
        unforced.add(new Resize(size));
        modifiedMs = nowMs;
    }

    @Override
    Runnable beginForce() {
        Pages content = cached.copy();
        long changes = forcedChanges + unforced.size();
        long force = ++forcesBegun;
        return () -> {
            // A force that began later may have completed first.
            if (force > newestForce) {
                newestForce = force;
                durable = content;
                unforced.subList(0, (int) (changes - forcedChanges)).clear();
                forcedChanges = changes;
            }
        };
    }

    /** The content after a power loss that keeps, drops or tears the unforced changes. */
    Pages survivor(RandomGenerator random) {
        return switch (random.nextInt(4)) {
            case 0 -> cached;
            case 1 -> durable;
            default -> torn(random);
        };
    }

    /** The changes arrive whole up to some point. Of the next few writes, the size arrives but only some leading sectors do. */
    private Pages torn(RandomGenerator random) {
        Pages content = durable.copy();
        int whole = random.nextInt(unforced.size() + 1);
        for (int i = 0; i < unforced.size() && (i < whole || random.nextBoolean()); i++) {
            if (unforced.get(i) instanceof Write write) {
                long end = write.position() + write.length();
                int length = write.length();
                if (i >= whole) {
                    long cut = write.position() + random.nextInt(length + SECTOR_BYTES);
                    length = (int) Math.max(0, Math.min(end, cut - cut % SECTOR_BYTES) - write.position());
                }
                content.write(
                        write.bytes() == null
                                ? ByteBuffer.allocate(length)
                                : write.bytes().slice(0, length),
                        write.position());
                if (length < write.length() && random.nextBoolean()) {
                    return content;
                }
                content.resize(Math.max(content.size(), end));
            } else if (unforced.get(i) instanceof Resize resize && (resize.size() == 0 || random.nextInt(4) > 0)) {
                // If the truncation is skipped, later writes reach the old blocks before the new size is durable.
                content.resize(resize.size());
            }
        }
        return content;
    }
}
