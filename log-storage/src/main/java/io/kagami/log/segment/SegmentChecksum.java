package io.kagami.log.segment;

import io.kagami.log.core.HeaderDigest;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * The content of a segment's {@code .checksum} file, which covers a prefix of its batches and of its transaction index. The file is never
 * flushed, so a crash can leave it older, invalid or ahead of the segment. It is deleted durably before the segment is truncated.
 */
public record SegmentChecksum(HeaderDigest digest, Aborts aborts) {
    static final int BYTES = 46;

    private static final short VERSION = 0;

    /** The first entries of a transaction index. */
    public record Aborts(int entries, int checksum) {
        static Aborts of(AbortedBlocks blocks) {
            int checksum = 0;
            for (int i = 0; i < blocks.count(); i++) {
                checksum = 31 * checksum + blocks.get(i).checksum();
            }
            return new Aborts(blocks.entries(), checksum);
        }

        /** Whether the file begins with these entries. */
        public boolean areIn(Disk disk, Path file) throws IOException {
            if (entries == 0 || !fitIn(disk, file)) {
                return entries == 0;
            }
            int found = 0;
            try (DiskFile index = disk.openReadOnly(file, false)) {
                for (int from = 0; from < entries; from += AbortedBlocks.BLOCK_ENTRIES) {
                    int bytes = Math.min(AbortedBlocks.BLOCK_ENTRIES, entries - from) * AbortedTxnIndex.ENTRY_BYTES;
                    found = 31 * found + crc(index.readUpTo(bytes, (long) from * AbortedTxnIndex.ENTRY_BYTES));
                }
            }
            return found == checksum;
        }

        boolean fitIn(Disk disk, Path file) throws IOException {
            return disk.exists(file) && disk.size(file) >= (long) entries * AbortedTxnIndex.ENTRY_BYTES;
        }
    }

    /** Empty if the file is missing or invalid. */
    public static Optional<SegmentChecksum> read(Disk disk, Path directory, long baseOffset) throws IOException {
        return decode(readFile(disk, directory, baseOffset, BYTES));
    }

    /** The file's first bytes; none if it is missing. */
    static ByteBuffer readFile(Disk disk, Path directory, long baseOffset, int bytes) throws IOException {
        Path file = FileNames.of(directory, baseOffset, FileNames.CHECKSUM);
        if (!disk.exists(file)) {
            return ByteBuffer.allocate(0);
        }
        try (DiskFile opened = disk.openReadOnly(file, false)) {
            return opened.readUpTo(bytes, 0);
        }
    }

    static Optional<SegmentChecksum> decode(ByteBuffer in) {
        if (in.limit() < BYTES || in.getInt() != crc(in.duplicate()) || in.getShort() != VERSION) {
            return Optional.empty();
        }
        return Optional.of(new SegmentChecksum(
                new HeaderDigest(in.getInt(), in.getLong(), in.getInt(), in.getLong(), in.getLong()),
                new Aborts(in.getInt(), in.getInt())));
    }

    ByteBuffer encode() {
        ByteBuffer out = ByteBuffer.allocate(BYTES).putInt(0).putShort(VERSION);
        out.putInt(digest.bytes()).putLong(digest.baseOffsets()).putInt(digest.leaderEpochs());
        out.putLong(digest.contents()).putLong(digest.headers());
        out.putInt(aborts.entries()).putInt(aborts.checksum());
        return out.putInt(0, crc(out.slice(Integer.BYTES, BYTES - Integer.BYTES)))
                .flip();
    }

    void write(Disk disk, Path directory, long baseOffset) throws IOException {
        try (DiskFile file = disk.open(FileNames.of(directory, baseOffset, FileNames.CHECKSUM))) {
            file.write(encode(), 0);
        }
    }

    public static void delete(Disk disk, Path directory, long baseOffset) throws IOException {
        if (disk.delete(FileNames.of(directory, baseOffset, FileNames.CHECKSUM))) {
            disk.forceDirectory(directory);
        }
    }

    public static int crc(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }
}
