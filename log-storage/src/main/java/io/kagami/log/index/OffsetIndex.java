package io.kagami.log.index;

import io.kagami.log.disk.Disk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.IntToLongFunction;

/**
 * Offset to file position, sparse. An entry is int32 last offset of a batch minus the segment's base offset, int32 position of that
 * batch; both increase. Written by the log's writer, read by any thread that holds a lease on the segment.
 */
public final class OffsetIndex implements Closeable {
    public static final int ENTRY_BYTES = 8;

    private final long baseOffset;
    private final MappedTable table;

    private OffsetIndex(long baseOffset, MappedTable table) {
        this.baseOffset = baseOffset;
        this.table = table;
    }

    public static OffsetIndex open(Disk disk, Path file, long baseOffset, int bytesMax, boolean growing)
            throws IOException {
        return new OffsetIndex(
                baseOffset, MappedTable.open(disk, file, ENTRY_BYTES, Math.max(1, bytesMax / ENTRY_BYTES), growing));
    }

    /** Of a sealed segment, without touching the file before {@link #remap}. */
    public static OffsetIndex closed(Disk disk, Path file, long baseOffset, int entries) {
        return new OffsetIndex(baseOffset, MappedTable.closed(disk, file, ENTRY_BYTES, entries));
    }

    public void append(long lastOffset, int position) throws IOException {
        table.prepare();
        table.putInt(0, Math.toIntExact(lastOffset - baseOffset));
        table.putInt(4, position);
        table.publish();
    }

    /** The file has another name now. Writer only. */
    public void movedTo(Path file) {
        table.movedTo(file);
    }

    public int count() {
        return table.count();
    }

    public int free() {
        return table.entriesMax() - table.count();
    }

    public long offset(int entry) {
        return baseOffset + table.readInt(entry, 0);
    }

    public int position(int entry) {
        return table.readInt(entry, 4);
    }

    /** The entry of the last indexed batch whose last offset is not above the offset; -1 when there is none. */
    public int entryAtOrBelow(long offset) {
        return entryAtOrBelow(offset, 0);
    }

    /** The same among the entries from {@code first} on. It reads no earlier one. */
    public int entryAtOrBelow(long offset, int first) {
        return lastAtOrBelow(this::offset, offset, first);
    }

    /** The last entry whose position is not above this one; -1 when there is none. */
    public int entryAtOrBelowPosition(long position) {
        return entryAtOrBelowPosition(position, 0);
    }

    /** The same among the entries from {@code first} on. It reads no earlier one. */
    public int entryAtOrBelowPosition(long position, int first) {
        return lastAtOrBelow(this::position, position, first);
    }

    private int lastAtOrBelow(IntToLongFunction numbers, long value, int first) {
        int below = Search.firstAbove(table.count() - first, entry -> numbers.applyAsLong(first + entry), value);
        return below == 0 ? -1 : first + below - 1;
    }

    /** Gives the file to a new index that has the first entries. Both can read those, and only the new one grows. */
    public OffsetIndex truncated(int entries, int bytesMax) throws IOException {
        return new OffsetIndex(baseOffset, table.truncated(entries, Math.max(1, bytesMax / ENTRY_BYTES)));
    }

    /** Whether the file still has the bytes of all entries. */
    public boolean isWhole() throws IOException {
        return table.isWhole();
    }

    /** Undoes {@link #close}. */
    public void remap() throws IOException {
        table.remap();
    }

    public void trim() throws IOException {
        table.trim();
    }

    @Override
    public void close() throws IOException {
        table.close();
    }
}
