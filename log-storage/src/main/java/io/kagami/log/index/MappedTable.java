package io.kagami.log.index;

import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.disk.Mapping;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Fixed-width big-endian entries in a mapped file. One writer appends; any thread reads entries below {@link #count()}, which is
 * published last. The file is created and mapped when the first entry comes (an empty index costs nothing), at its full capacity but sparse; the bytes of an
 * entry are written with an ordinary write before they are touched through the mapping, so that a full disk is an exception here
 * and not a signal there. {@link #trim()} cuts the unused rest; until then zeros follow the last entry, and a hole follows those: it is never
 * read through the mapping, which on some file systems takes a page for it.
 *
 * <p>Entries cannot be accessed between {@link #close()} and {@link #remap()}: whoever reads holds a lease on the segment.
 */
public final class MappedTable implements Closeable {
    private static final int FILL_BYTES = 4096;

    private final Disk disk;
    private volatile Path path;
    private final int entryBytes;
    private final int entriesMax;
    private volatile Mapping store;
    private volatile int count;
    private volatile boolean growing;
    private long filledBytes;

    private MappedTable(Disk disk, Path path, int entryBytes, int entriesMax, boolean growing) {
        this.growing = growing;
        this.disk = disk;
        this.path = path;
        this.entryBytes = entryBytes;
        this.entriesMax = entriesMax;
    }

    /**
     * All whole entries of an existing file count, but for the zeros behind the last one of a file that was not trimmed;
     * the caller judges them.
     *
     * @param growing whether entries will be appended
     */
    static MappedTable open(Disk disk, Path path, int entryBytes, int entriesMax, boolean growing) throws IOException {
        disk.prepareToMap();
        if (!disk.exists(path)) {
            return new MappedTable(disk, path, entryBytes, growing ? entriesMax : 0, growing);
        }
        int existing;
        long size;
        try (DiskFile file = disk.open(path)) {
            size = file.size();
            existing = (int) Math.min(size / entryBytes, Integer.MAX_VALUE / entryBytes);
            if (existing > 1 && isZero(file, (existing - 1L) * entryBytes, entryBytes)) {
                existing = filledEntries(file, existing, entryBytes);
                size = (long) existing * entryBytes;
                if (growing) {
                    file.truncate(size);
                }
            }
        }
        MappedTable table =
                new MappedTable(disk, path, entryBytes, growing ? Math.max(entriesMax, existing) : existing, growing);
        table.filledBytes = size;
        table.count = existing;
        if (existing > 0) {
            table.map();
        }
        return table;
    }

    /** A full table with this many entries. The file is not touched before {@link #remap()}. */
    static MappedTable closed(Disk disk, Path path, int entryBytes, int entries) {
        MappedTable table = new MappedTable(disk, path, entryBytes, entries, false);
        table.count = entries;
        return table;
    }

    /**
     * Gives the file to a new table, which has the first entries and can grow. This one keeps those entries for its readers. The others are
     * zeroed instead of truncated, because a reader may be about to touch their pages.
     */
    MappedTable truncated(int entries, int newEntriesMax) throws IOException {
        long filled = (long) count * entryBytes;
        count = entries;
        MappedTable table = new MappedTable(disk, path, entryBytes, Math.max(newEntriesMax, entries), true);
        if (entries == 0) {
            disk.delete(path);
            return table;
        }
        table.count = entries;
        table.filledBytes = (long) entries * entryBytes;
        try (DiskFile file = disk.open(path)) {
            file.write(ByteBuffer.allocate(Math.toIntExact(filled - table.filledBytes)), table.filledBytes);
        }
        table.map();
        return table;
    }

    /** Whether the file still has the bytes of all entries. */
    boolean isWhole() throws IOException {
        return count == 0 || (disk.exists(path) && disk.size(path) >= (long) count * entryBytes);
    }

    private static boolean isZero(DiskFile file, long from, int bytes) throws IOException {
        return lastSet(read(file, from, bytes)) < 0;
    }

    /** Up to the last entry that is not zero before the first block that is. */
    private static int filledEntries(DiskFile file, int existing, int entryBytes) throws IOException {
        long filled = 0;
        for (long block = 0; block < (long) existing * entryBytes; block += FILL_BYTES) {
            int last = lastSet(read(file, block, FILL_BYTES));
            if (last < 0) {
                break;
            }
            filled = block + last + 1;
        }
        return (int) Math.min(existing, (filled + entryBytes - 1) / entryBytes);
    }

    private static ByteBuffer read(DiskFile file, long from, int bytes) throws IOException {
        ByteBuffer found = ByteBuffer.allocate(bytes);
        int got = 0;
        while (found.hasRemaining() && got >= 0) {
            got = file.channel().read(found, from + found.position());
        }
        return found.flip();
    }

    /** Index of the last byte that is not zero, -1 when there is none. */
    private static int lastSet(ByteBuffer bytes) {
        int at = bytes.limit() - 1;
        while (at >= 0 && bytes.get(at) == 0) {
            at--;
        }
        return at;
    }

    /** The mapping stays without the file, so that a segment keeps one descriptor, not three. */
    private void map() throws IOException {
        store = disk.map(path, growing ? capacity() : (long) count * entryBytes, growing);
    }

    void remap() throws IOException {
        if (count > 0) {
            disk.requireSize(path, (long) count * entryBytes);
            map();
        }
    }

    /** Bytes of the whole mapping. */
    private long capacity() {
        return (long) entriesMax * entryBytes;
    }

    int count() {
        return count;
    }

    int entriesMax() {
        return entriesMax;
    }

    /** The file has another name now. */
    void movedTo(Path file) {
        path = file;
    }

    /** Makes room for entry {@code count()}; its fields are then put and {@link #publish()} called. */
    void prepare() throws IOException {
        int entry = count;
        if (entry >= entriesMax || !growing) {
            throw new IOException("index " + path + " is full with " + entry + " entries");
        }
        long needed = (long) (entry + 1) * entryBytes;
        if (filledBytes < needed) {
            fill(needed);
        }
        if (store == null) {
            map();
        }
    }

    /** The file is opened for this only, like that of the mapping: a log has many segments. */
    private void fill(long needed) throws IOException {
        try (DiskFile file = disk.open(path)) {
            while (filledBytes < needed) {
                int bytes = (int) Math.min(FILL_BYTES - filledBytes % FILL_BYTES, capacity() - filledBytes);
                file.write(ByteBuffer.allocate(bytes), filledBytes);
                filledBytes += bytes;
            }
        }
    }

    void putInt(int fieldAt, int value) {
        store.writeInt((long) count * entryBytes + fieldAt, value);
    }

    void putLong(int fieldAt, long value) {
        store.writeLong((long) count * entryBytes + fieldAt, value);
    }

    /** Lets readers see the entry just put. */
    void publish() {
        int published = count + 1; // one writer: nobody else changes it
        count = published;
    }

    int readInt(int entry, int fieldAt) {
        return store.readInt((long) entry * entryBytes + fieldAt);
    }

    long readLong(int entry, int fieldAt) {
        return store.readLong((long) entry * entryBytes + fieldAt);
    }

    /** Truncates the file to its entries, or creates an empty one. No entry may follow. */
    void trim() throws IOException {
        long bytes = (long) count * entryBytes;
        try (DiskFile file = disk.open(path)) {
            if (file.size() > bytes) {
                file.truncate(bytes);
            }
        }
        growing = false;
    }

    @Override
    public void close() throws IOException {
        Mapping mapped = store;
        store = null;
        if (mapped != null) {
            mapped.close();
        }
    }
}
