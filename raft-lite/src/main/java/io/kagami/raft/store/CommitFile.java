package io.kagami.raft.store;

import io.kagami.raft.core.Encoder;
import io.kagami.raft.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A lower bound of a sole voter's commit index. Without it, a log that has lost its end would look like one that a crash has torn, and no other
 * voter could tell. It is never flushed, because an outdated bound is still true.
 *
 * <pre>
 * commit.raft := (int64 index | int32 CRC-32C)...
 * </pre>
 */
final class CommitFile {
    static final String NAME = "commit.raft";

    private static final int RECORD_BYTES = Long.BYTES + Integer.BYTES;
    private static final int RECORDS_MAX = 340;

    private final Disk disk;
    private Disk.OutFile out;
    private int records;
    private long index;

    CommitFile(Disk disk) {
        this.disk = disk;
    }

    long load() throws IOException {
        index = disk.list().contains(NAME) ? highest(disk.read(NAME)) : 0;
        return index;
    }

    void raise(long committed) throws IOException {
        if (committed > index) {
            index = committed;
            append();
        }
    }

    List<StoredFile> files() {
        long expected = index;
        return index == 0 ? List.of() : List.of(new StoredFile(NAME, bytes -> highest(bytes) >= expected));
    }

    void repair() throws IOException {
        if (!files().stream().allMatch(file -> file.isIntactOn(disk))) {
            close();
            append();
        }
    }

    /** The caller flushes the directory. */
    void delete() throws IOException {
        close();
        index = 0;
        disk.delete(NAME);
    }

    void close() throws IOException {
        if (out != null) {
            out.close();
            out = null;
        }
    }

    private void append() throws IOException {
        if (out == null || records == RECORDS_MAX) {
            close();
            out = disk.create(NAME);
            records = 0;
        }
        out.write(ByteBuffer.wrap(new Encoder().int64(index).toArrayWithChecksum()));
        records++;
    }

    private static long highest(byte[] file) {
        ByteBuffer in = ByteBuffer.wrap(file);
        long highest = 0;
        for (int position = 0; position + RECORD_BYTES <= file.length; position += RECORD_BYTES) {
            if (in.getInt(position + Long.BYTES) == Frames.crc(file, position, Long.BYTES)) {
                highest = Math.max(highest, in.getLong(position));
            }
        }
        return highest;
    }
}
