package io.kagami.log.segment;

import static io.kagami.log.segment.AbortedBlocks.BLOCK_ENTRIES;

import io.kagami.log.core.ProducerTable.Aborted;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.disk.FileReason;
import io.kagami.log.segment.AbortedBlocks.Block;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * The transactions that the markers of one segment aborted, in the order of the markers. The file is created with the first entry:
 * int16 version 0, int64 producer id, int64 first offset, int64 last offset (the marker's), int64 last stable offset.
 *
 * <p>The entries stay on disk, where they have no checksum, and a wrong one would expose aborted records. Every read is therefore checked against
 * the {@link AbortedBlocks} that were computed when the entries were loaded or written. One writer; any thread may read under the segment's lease.
 */
public final class AbortedTxnIndex implements Closeable {
    public static final int ENTRY_BYTES = 34;

    private static final int PRODUCER_ID = 2;
    private static final int FIRST_OFFSET = 10;
    private static final int LAST_OFFSET = 18;
    private static final int LAST_STABLE_OFFSET = 26;
    private static final int BLOCK_BYTES = BLOCK_ENTRIES * ENTRY_BYTES;
    private static final ThreadLocal<ByteBuffer> BUFFER =
            ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(BLOCK_BYTES));

    private final Disk disk;
    private final CRC32C lastBlockChecksum = new CRC32C();
    private volatile AbortedBlocks blocks = AbortedBlocks.EMPTY;
    private volatile Path path;
    private volatile DiskFile file;
    private volatile boolean unforced;
    private volatile int forcedEntries;
    private volatile boolean closedUnforced;
    private volatile boolean closedFile;
    private volatile boolean superseded;

    private AbortedTxnIndex(Disk disk, Path path) {
        this.disk = disk;
        this.path = path;
    }

    /** Opens with the entries of the file that look right, up to the first that does not; the caller compares them with the log. */
    static AbortedTxnIndex open(Disk disk, Path path) throws IOException {
        AbortedTxnIndex index = new AbortedTxnIndex(disk, path);
        if (disk.exists(path)) {
            index.file = disk.open(path);
            try {
                index.load();
            } catch (IOException | RuntimeException e) {
                SegmentFiles.closeAll(e, index);
                throw e;
            }
        }
        return index;
    }

    /** Reads the file of a segment that may not be loadable. A missing file has no entries. */
    public static void forEach(Disk disk, Path path, Consumer<Aborted> action) throws IOException {
        try (AbortedTxnIndex index = open(disk, path)) {
            for (int i = 0; i < index.blocks.count(); i++) {
                index.read(index.blocks.get(i), 0, Long.MAX_VALUE).forEach(action);
            }
        }
    }

    private void load() throws IOException {
        long previousMarker = -1;
        int valid;
        do {
            ByteBuffer bytes = readBytes(blocks.count(), BLOCK_BYTES);
            valid = 0;
            while (valid + ENTRY_BYTES <= bytes.limit() && isPlausible(bytes, valid, previousMarker)) {
                previousMarker = bytes.getLong(valid + LAST_OFFSET);
                valid += ENTRY_BYTES;
            }
            publish(bytes.limit(valid));
        } while (valid == BLOCK_BYTES);
    }

    private static boolean isPlausible(ByteBuffer bytes, int at, long previousMarker) {
        Aborted entry = decode(bytes, at);
        return bytes.getShort(at) == 0
                && entry.producerId() >= 0
                && entry.firstOffset() >= 0
                && entry.firstOffset() <= entry.lastOffset()
                && entry.lastOffset() > previousMarker;
    }

    /** The number of entries. Needs no lease. */
    public int count() {
        return blocks.entries();
    }

    /** Needs no lease. */
    AbortedBlocks blocks() {
        return blocks;
    }

    /** The file has another name now, or will have it. Writer only. */
    void movedTo(Path other) {
        path = other;
    }

    /** A truncation gives the file to another index, so a change of it is no longer damage. */
    void supersede() {
        superseded = true;
    }

    void append(List<Aborted> entries) throws IOException {
        if (entries.isEmpty()) {
            return;
        }
        if (file == null) {
            file = disk.open(path);
        }
        ByteBuffer bytes = ByteBuffer.allocate(entries.size() * ENTRY_BYTES);
        for (Aborted entry : entries) {
            bytes.putShort((short) 0).putLong(entry.producerId()).putLong(entry.firstOffset());
            bytes.putLong(entry.lastOffset()).putLong(entry.lastStableOffset());
        }
        file.write(bytes.flip().duplicate(), sizeInBytes());
        unforced = true;
        publish(bytes);
    }

    /** Lets readers see these entries, which follow the known ones in the file. */
    private void publish(ByteBuffer entries) {
        for (int from = 0; from < entries.limit(); ) {
            AbortedBlocks known = blocks;
            int number = known.entries() / BLOCK_ENTRIES;
            int before = known.entries() % BLOCK_ENTRIES;
            int added = Math.min(BLOCK_ENTRIES - before, (entries.limit() - from) / ENTRY_BYTES);
            int to = from + added * ENTRY_BYTES;
            long firstOffset = before == 0 ? Long.MAX_VALUE : known.get(number).firstOffset();
            for (int at = from; at < to; at += ENTRY_BYTES) {
                firstOffset = Math.min(firstOffset, entries.getLong(at + FIRST_OFFSET));
            }
            if (before == 0) {
                lastBlockChecksum.reset();
            }
            lastBlockChecksum.update(entries.slice(from, to - from));
            long lastOffset = entries.getLong(to - ENTRY_BYTES + LAST_OFFSET);
            int checksum = (int) lastBlockChecksum.getValue();
            blocks = known.with(new Block(number, before + added, firstOffset, lastOffset, checksum));
            from = to;
        }
    }

    /** Whether the file has the size of its entries. */
    boolean isWhole() throws IOException {
        return file == null || file.size() == sizeInBytes();
    }

    private long sizeInBytes() {
        return (long) count() * ENTRY_BYTES;
    }

    /** Gives the file to a new index that has the markers below the offset. It reads only the block where they end. */
    AbortedTxnIndex truncated(long endOffset) throws IOException {
        AbortedTxnIndex index = new AbortedTxnIndex(disk, path);
        if (count() == 0) {
            disk.delete(path);
            return index;
        }
        int number = Math.min(blocks.ceiling(endOffset), blocks.count() - 1);
        ByteBuffer last = readChecked(blocks.get(number));
        int kept = 0;
        while (kept < last.limit() && last.getLong(kept + LAST_OFFSET) < endOffset) {
            kept += ENTRY_BYTES;
        }
        index.blocks = blocks.first(number);
        index.publish(last.limit(kept));
        index.unforced = true;
        index.file = disk.open(path);
        try {
            index.file.truncate(index.sizeInBytes());
        } catch (IOException | RuntimeException e) {
            SegmentFiles.closeAll(e, index);
            throw e;
        }
        return index;
    }

    /** Whether the file still has the bytes of all entries under its name. */
    boolean isInPlace() throws IOException {
        return count() == 0 || (disk.exists(path) && disk.size(path) >= sizeInBytes());
    }

    /** Keeps the first entries. Only for an index that has no reader yet. */
    void truncateTo(int entries) throws IOException {
        if (entries > count()) {
            throw damage("it has only " + count() + " of " + entries + " entries");
        }
        if (entries < count()) {
            AbortedBlocks known = blocks;
            ByteBuffer last = readChecked(known.get(entries / BLOCK_ENTRIES));
            blocks = known.first(entries / BLOCK_ENTRIES);
            publish(last.limit(entries % BLOCK_ENTRIES * ENTRY_BYTES));
        }
        if (!isWhole()) {
            file.truncate(sizeInBytes());
            unforced = true;
        }
    }

    /**
     * The transactions of a block that overlap {@code [fromOffset, toOffset)}.
     *
     * @throws Damage if the block is not what was loaded or written
     * @throws SegmentGone if a truncation has changed it
     */
    List<Aborted> read(Block block, long fromOffset, long toOffset) throws IOException {
        ByteBuffer bytes = readChecked(block);
        List<Aborted> found = new ArrayList<>();
        for (int at = 0; at < bytes.limit(); at += ENTRY_BYTES) {
            if (bytes.getLong(at + LAST_OFFSET) >= fromOffset && bytes.getLong(at + FIRST_OFFSET) < toOffset) {
                found.add(decode(bytes, at));
            }
        }
        return found;
    }

    private ByteBuffer readChecked(Block block) throws IOException {
        int size = block.entries() * ENTRY_BYTES;
        ByteBuffer bytes = readBytes(block.number(), size);
        CRC32C checksum = new CRC32C();
        checksum.update(bytes.duplicate());
        if (bytes.limit() == size && (int) checksum.getValue() == block.checksum()) {
            return bytes;
        }
        if (superseded) {
            throw new SegmentGone(path);
        }
        throw damage("the entries for offsets " + block.firstOffset() + " to " + block.lastOffset()
                + (bytes.limit() < size ? " are incomplete" : " have changed"));
    }

    /** Returns this thread's buffer, with fewer bytes if the file ends. */
    private ByteBuffer readBytes(int block, int size) throws IOException {
        ByteBuffer bytes = BUFFER.get().clear().limit(size);
        int read = 0;
        while (read >= 0 && bytes.hasRemaining()) {
            read = file.read(bytes, (long) block * BLOCK_BYTES + bytes.position());
        }
        return bytes.flip();
    }

    private static Aborted decode(ByteBuffer bytes, int at) {
        return new Aborted(
                bytes.getLong(at + PRODUCER_ID),
                bytes.getLong(at + FIRST_OFFSET),
                bytes.getLong(at + LAST_OFFSET),
                bytes.getLong(at + LAST_STABLE_OFFSET));
    }

    private Damage damage(String reason) {
        return new Damage("the transaction index " + path + " is damaged: " + reason);
    }

    /** A clean start believes the file, so it must be on disk with the batches it tells of. Any thread. */
    void force() throws IOException {
        if (!unforced) {
            return;
        }
        unforced = false;
        AbortedBlocks written = blocks;
        try {
            file.force();
            if (closedUnforced) {
                readBack(written);
                closedUnforced = false;
            }
            forcedEntries = written.entries();
        } catch (IOException e) {
            unforced = true;
            throw new IOException("cannot force " + path + ": " + FileReason.of(e), e);
        }
    }

    /** A write-back error may have gone unreported while the file was closed. */
    private void readBack(AbortedBlocks written) throws IOException {
        try {
            for (int i = forcedEntries / BLOCK_ENTRIES; i < written.count(); i++) {
                readChecked(written.get(i));
            }
        } catch (SegmentGone truncated) {
            // The truncation has checked the entries that it kept.
        }
    }

    /** Undoes {@link #close}. */
    void reopenFile() throws IOException {
        if (!closedFile) {
            return;
        }
        if (!disk.exists(path)) {
            throw damage("the file is missing");
        }
        file = disk.open(path);
        closedFile = false;
    }

    @Override
    public void close() throws IOException {
        DiskFile open = file;
        if (open != null) {
            file = null;
            closedFile = true;
            closedUnforced = unforced;
            open.close();
        }
    }
}
