package io.kagami.sim.disk;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.zip.CRC32C;

/** The content of a file. Copies share their pages until they write to them, and neither holes nor written zeros take memory. */
final class Pages {
    static final int PAGE_BYTES = 4096;

    /** Stands for a page of written zeros, which takes space on the volume. A hole is null and takes none. */
    private static final byte[] ZEROS = new byte[PAGE_BYTES];

    private static final ByteBuffer ZERO_BUFFER = ByteBuffer.wrap(ZEROS);

    private final BitSet unshared = new BitSet(0);
    private byte[][] pages = new byte[0][];
    private long size;
    private int allocated;

    Pages copy() {
        Pages copy = new Pages();
        copy.pages = pages.clone();
        copy.size = size;
        copy.allocated = allocated;
        unshared.clear();
        return copy;
    }

    long size() {
        return size;
    }

    long allocatedBytes() {
        return (long) allocated * PAGE_BYTES;
    }

    /** How many bytes of a write fit when new pages may take this much space. */
    int fitting(long position, int length, long freeBytes) {
        long left = freeBytes;
        for (long at = position; at < position + length; at += PAGE_BYTES - offset(at)) {
            if (page(index(at)) == null) {
                left -= PAGE_BYTES;
                if (left < 0) {
                    return (int) (at - position);
                }
            }
        }
        return length;
    }

    /** Returns the number of bytes read, which is 0 at the end. */
    int read(ByteBuffer target, long position) {
        int length = (int) Math.max(0, Math.min(target.remaining(), size - position));
        long end = position + length;
        for (long at = position; at < end; at += PAGE_BYTES - offset(at)) {
            byte[] page = page(index(at));
            target.put(page == null ? ZEROS : page, offset(at), (int) Math.min(PAGE_BYTES - offset(at), end - at));
        }
        return length;
    }

    /** Leaves the position of the source as it is. */
    void write(ByteBuffer source, long position) {
        long end = position + source.remaining();
        for (long at = position; at < end; at += PAGE_BYTES - offset(at)) {
            int index = index(at);
            int from = source.position() + (int) (at - position);
            int length = (int) Math.min(PAGE_BYTES - offset(at), end - at);
            if (index >= pages.length) {
                pages = Arrays.copyOf(pages, Math.max(index + 1, 2 * pages.length));
            }
            if (pages[index] == null) {
                pages[index] = ZEROS;
                allocated++;
            }
            if (pages[index] != ZEROS || !isZero(source.slice(from, length))) {
                source.get(from, writable(index), offset(at), length);
            }
            size = Math.max(size, at + length);
        }
    }

    void resize(long newSize) {
        if (newSize < size) {
            int kept = index(newSize + PAGE_BYTES - 1);
            for (int index = kept; index < pages.length; index++) {
                allocated -= pages[index] == null ? 0 : 1;
                pages[index] = null;
                unshared.clear(index);
            }
            byte[] last = page(index(newSize));
            if (last != null && last != ZEROS) {
                Arrays.fill(writable(index(newSize)), offset(newSize), PAGE_BYTES, (byte) 0);
            }
        }
        size = newSize;
    }

    long digest() {
        long digest = size;
        CRC32C checksum = new CRC32C();
        for (int index = 0; index < pages.length; index++) {
            if (pages[index] != null && !Arrays.equals(pages[index], ZEROS)) {
                checksum.reset();
                checksum.update(pages[index]);
                digest = mix(digest, (long) index << Integer.SIZE | checksum.getValue());
            }
        }
        return digest;
    }

    static long mix(long digest, long value) {
        return (Long.rotateLeft(digest, 23) + value + 1) * 0x9E3779B97F4A7C15L;
    }

    static boolean isZero(ByteBuffer bytes) {
        for (int at = bytes.position(); at < bytes.limit(); at += PAGE_BYTES) {
            int length = Math.min(PAGE_BYTES, bytes.limit() - at);
            if (!bytes.slice(at, length).equals(ZERO_BUFFER.slice(0, length))) {
                return false;
            }
        }
        return true;
    }

    private byte[] writable(int index) {
        if (!unshared.get(index)) {
            pages[index] = pages[index].clone();
            unshared.set(index);
        }
        return pages[index];
    }

    private byte[] page(int index) {
        return index < pages.length ? pages[index] : null;
    }

    private static int index(long position) {
        return Math.toIntExact(position / PAGE_BYTES);
    }

    private static int offset(long position) {
        return (int) (position % PAGE_BYTES);
    }
}
