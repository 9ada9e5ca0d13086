package io.kagami.log.index;

import io.kagami.log.disk.Disk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Timestamp to offset, sparse. An entry is int64 largest timestamp so far in ms, int32 last offset of the first batch that has it
 * minus the segment's base offset; timestamps increase. Written by the log's writer, read by any thread that holds a lease.
 */
public final class TimeIndex implements Closeable {
    public static final int ENTRY_BYTES = 12;

    private final long baseOffset;
    private final MappedTable table;
    private long lastTimestampMs;

    private TimeIndex(long baseOffset, MappedTable table) {
        this(baseOffset, table, table.count() > 0 ? table.readLong(table.count() - 1, 0) : -1);
    }

    private TimeIndex(long baseOffset, MappedTable table, long lastTimestampMs) {
        this.baseOffset = baseOffset;
        this.table = table;
        this.lastTimestampMs = lastTimestampMs;
    }

    public static TimeIndex open(Disk disk, Path file, long baseOffset, int bytesMax, boolean growing)
            throws IOException {
        return new TimeIndex(
                baseOffset, MappedTable.open(disk, file, ENTRY_BYTES, Math.max(1, bytesMax / ENTRY_BYTES), growing));
    }

    /** Of a sealed segment, without touching the file before {@link #remap}. */
    public static TimeIndex closed(Disk disk, Path file, long baseOffset, int entries) {
        return new TimeIndex(baseOffset, MappedTable.closed(disk, file, ENTRY_BYTES, entries), Long.MAX_VALUE);
    }

    /** Adds the entry when its timestamp is larger than all before. */
    public void appendIfLater(long timestampMs, long lastOffset) throws IOException {
        if (timestampMs <= lastTimestampMs) {
            return;
        }
        table.prepare();
        table.putLong(0, timestampMs);
        table.putInt(8, Math.toIntExact(lastOffset - baseOffset));
        table.publish();
        lastTimestampMs = timestampMs;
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

    public long timestamp(int entry) {
        return table.readLong(entry, 0);
    }

    public long offset(int entry) {
        return baseOffset + table.readInt(entry, 8);
    }

    /** The last entry whose timestamp is not above this one; -1 when there is none. Every batch below its offset is as old. */
    public int entryAtOrBelow(long timestampMs) {
        return Search.firstAbove(table.count(), this::timestamp, timestampMs) - 1;
    }

    /** Gives the file to a new index that has the first entries. Both can read those, and only the new one grows. */
    public TimeIndex truncated(int entries, int bytesMax) throws IOException {
        return new TimeIndex(baseOffset, table.truncated(entries, Math.max(1, bytesMax / ENTRY_BYTES)));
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
