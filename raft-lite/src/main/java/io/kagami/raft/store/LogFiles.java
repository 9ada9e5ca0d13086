package io.kagami.raft.store;

import io.kagami.raft.StoreFault;
import io.kagami.raft.core.Entry;
import io.kagami.raft.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The files {@code log-FIRSTINDEX.raft}: rolled by size and at every snapshot. Only the last one is written. */
final class LogFiles {
    private static final Logger LOG = LoggerFactory.getLogger(LogFiles.class);
    private static final String PREFIX = "log-";
    private static final String SUFFIX = ".raft";
    private static final String TEMPORARY = "log.tmp";

    private final Disk disk;
    private final long fileBytesMax;
    private final TreeMap<Long, String> files = new TreeMap<>();
    private Disk.OutFile out;
    private long outBytes;
    private long lastIndex;

    /** The entries above the newest snapshot, for repairs. They share their bytes with the consensus. */
    private final List<Entry> recent = new ArrayList<>();

    LogFiles(Disk disk, long fileBytesMax) {
        this.disk = disk;
        this.fileBytesMax = fileBytesMax;
    }

    static boolean owns(String name) {
        return name.startsWith(PREFIX) && name.endsWith(SUFFIX);
    }

    /**
     * Reads all entries above the snapshot's index, truncates a torn tail, and leaves the last file open to append.
     *
     * @param committed an index that the log is known to have reached
     */
    List<Entry> load(long snapshotIndex, long committed) throws IOException {
        for (String name : disk.list()) {
            if (owns(name)) {
                files.put(indexIn(name), name);
            }
        }
        removeUnbornLastFile(committed);
        List<Entry> entries = new ArrayList<>();
        lastIndex = snapshotIndex;
        Long first = files.floorKey(snapshotIndex + 1);
        if (first == null && !files.isEmpty()) {
            throw new StoreDamaged(disk.describe(files.firstEntry().getValue()) + " begins at index " + files.firstKey()
                    + ", but the newest readable snapshot ends at " + snapshotIndex
                    + ". Entries in between are missing.");
        }
        if (first != null) {
            for (long at : List.copyOf(files.tailMap(first, true).keySet())) {
                readFile(at, at == files.lastKey(), entries, snapshotIndex, committed);
            }
        }
        if (out != null && lastIndex < snapshotIndex) {
            // the log ends below the snapshot: go on in a file that begins right after it
            out.close();
            out = null;
        }
        lastIndex = Math.max(lastIndex, snapshotIndex);
        requireCommitted(lastIndex, committed);
        recent.addAll(entries);
        return entries;
    }

    private void requireCommitted(long reached, long committed) {
        if (reached < committed) {
            throw new StoreDamaged(
                    disk.describe(PREFIX + "*" + SUFFIX) + " is readable up to entry " + reached + ", but entry "
                            + committed + " was committed.",
                    " Without a backup, the only voter can continue without those changes if you delete "
                            + disk.describe(CommitFile.NAME) + ".");
        }
    }

    List<StoredFile> files() {
        return files.keySet().stream().map(this::file).toList();
    }

    private StoredFile file(long first) {
        long last = lastIndexInFileOf(first);
        return new StoredFile(files.get(first), bytes -> Frames.holds(bytes, first, last));
    }

    private long lastIndexInFileOf(long index) {
        Long next = files.higherKey(index);
        return next == null ? lastIndex : next - 1;
    }

    long recentBytes() {
        return recent.stream()
                .mapToLong(entry -> 2L * Entry.HEADER_BYTES + entry.sizeInBytes())
                .sum();
    }

    /** Whether the file that a truncation from this index would copy is damaged. */
    boolean isDamagedAround(long index) {
        Long first = files.floorKey(index);
        return index <= lastIndex && first != null && !file(first).isIntactOn(disk);
    }

    /** Replaces each damaged file atomically. If one begins below the newest snapshot, which must be intact, the log then starts after that. */
    void repair() throws IOException {
        long snapshotIndex = lastIndex - recent.size();
        for (long first : List.copyOf(files.descendingKeySet())) {
            if (!file(first).isIntactOn(disk)) {
                rewrite(Math.max(first, snapshotIndex + 1));
                if (first <= snapshotIndex) {
                    dropUpTo(snapshotIndex);
                    return;
                }
            }
        }
    }

    private void rewrite(long first) throws IOException {
        long last = lastIndexInFileOf(first);
        long bytes = Frames.FILE_HEADER_BYTES;
        try (Disk.OutFile copy = disk.create(TEMPORARY)) {
            copy.write(Frames.fileHeader(first));
            for (Entry entry : recent) {
                if (entry.index() >= first && entry.index() <= last) {
                    ByteBuffer frame = Frames.frame(List.of(entry));
                    bytes += frame.remaining();
                    copy.write(frame);
                }
            }
            copy.force();
        }
        disk.rename(TEMPORARY, name(first));
        disk.forceDirectory();
        files.put(first, name(first));
        if (first == files.lastKey()) {
            close();
            out = disk.append(name(first), bytes);
            outBytes = bytes;
        }
    }

    /** Durable on return. */
    void append(List<Entry> entries) throws IOException {
        if (entries.get(0).index() != lastIndex + 1) {
            throw new IllegalArgumentException(entries.get(0) + " does not continue the stored log at " + lastIndex);
        }
        if (out == null || outBytes >= fileBytesMax) {
            roll();
        }
        var frame = Frames.frame(entries);
        int bytes = frame.remaining();
        out.write(frame);
        out.force();
        outBytes += bytes;
        recent.addAll(entries);
        lastIndex = entries.get(entries.size() - 1).index();
    }

    /** Removes the entries from the index on. Durable on return; a crash leaves a prefix of the log that includes all earlier entries. */
    void truncateFrom(long index) throws IOException {
        if (index > lastIndex || files.isEmpty()) {
            return;
        }
        close();
        while (!files.isEmpty() && files.lastKey() > index) {
            disk.delete(files.pollLastEntry().getValue());
            disk.forceDirectory();
        }
        if (!files.isEmpty()) {
            rewriteLastFileBelow(index);
        }
        lastIndex = index - 1;
        recent.removeIf(entry -> entry.index() >= index);
    }

    /** The index may lie inside a frame whose earlier entries were acknowledged, so the file is replaced atomically. */
    private void rewriteLastFileBelow(long index) throws IOException {
        String name = files.lastEntry().getValue();
        byte[] bytes = disk.read(name);
        int at = Frames.FILE_HEADER_BYTES;
        List<Entry> kept = List.of();
        while (at < bytes.length) {
            Frames.Frame frame = Frames.read(bytes, at);
            if (frame == null) {
                throw new StoreDamaged(disk.describe(name) + " is damaged at position " + at
                        + ", although it was intact when it was written or loaded. Check the disk.");
            }
            kept = frame.entries().stream().filter(e -> e.index() < index).toList();
            if (kept.size() < frame.entries().size()) {
                break;
            }
            kept = List.of();
            at = frame.nextPosition();
        }
        ByteBuffer rest = kept.isEmpty() ? ByteBuffer.allocate(0) : Frames.frame(kept);
        outBytes = (long) at + rest.remaining();
        try (Disk.OutFile copy = disk.create(TEMPORARY)) {
            copy.write(ByteBuffer.wrap(bytes, 0, at));
            copy.write(rest);
            copy.force();
        }
        disk.rename(TEMPORARY, name);
        disk.forceDirectory();
        out = disk.append(name, outBytes);
    }

    /** Continues the log after a durable snapshot that lies beyond its end, and deletes the earlier files. */
    void restartAfter(long snapshotIndex) throws IOException {
        recent.clear();
        lastIndex = snapshotIndex;
        roll();
        dropUpTo(snapshotIndex);
    }

    /** Deletes every file, readable or not. The caller flushes the directory. */
    void clear() throws IOException {
        close();
        for (String name : disk.list()) {
            if (owns(name)) {
                disk.delete(name);
            }
        }
        files.clear();
        recent.clear();
        lastIndex = 0;
    }

    /** Ends the current file, so that the old ones can be deleted as a whole. If the snapshot covers all of them, a load reads none. */
    void onSnapshot(long index) throws IOException {
        recent.removeIf(entry -> entry.index() <= index);
        if (out == null || outBytes > Frames.FILE_HEADER_BYTES) {
            roll();
        }
    }

    /** Deletes files whose entries all lie at or below the index, oldest first. */
    void dropUpTo(long index) throws IOException {
        boolean dropped = false;
        while (files.size() > 1 && files.higherKey(files.firstKey()) <= index + 1) {
            disk.delete(files.pollFirstEntry().getValue());
            dropped = true;
        }
        if (dropped) {
            disk.forceDirectory();
        }
    }

    void close() throws IOException {
        if (out != null) {
            out.close();
            out = null;
        }
    }

    private void roll() throws IOException {
        close();
        long first = lastIndex + 1;
        String name = name(first);
        out = disk.create(name);
        out.write(Frames.fileHeader(first));
        out.force();
        disk.forceDirectory();
        outBytes = Frames.FILE_HEADER_BYTES;
        files.put(first, name);
    }

    /** A crash while a file was created leaves one without a whole header; nothing in it was ever acknowledged. */
    private void removeUnbornLastFile(long committed) throws IOException {
        if (files.isEmpty()) {
            return;
        }
        String name = files.lastEntry().getValue();
        byte[] bytes = disk.read(name);
        if (Frames.firstIndex(bytes, disk.describe(name)) != null) {
            return;
        }
        int intact = Frames.findAfter(bytes, 0, 0);
        if (intact >= 0) {
            throw damaged(name, 0, intact);
        }
        requireCommitted(files.lastKey() - 1, committed);
        LOG.atWarn()
                .addKeyValue("file", disk.describe(name))
                .addKeyValue("bytes", bytes.length)
                .log("removed a log file that a crash left without a header");
        disk.delete(name);
        disk.forceDirectory();
        files.remove(files.lastKey());
    }

    private void readFile(long firstIndex, boolean last, List<Entry> entries, long snapshotIndex, long committed)
            throws IOException {
        String name = files.get(firstIndex);
        byte[] bytes = disk.read(name);
        Long inHeader = Frames.firstIndex(bytes, disk.describe(name));
        if (inHeader == null || inHeader != firstIndex) {
            throw new StoreDamaged(disk.describe(name)
                    + " is damaged at position 0: its header is not that of a log file that begins at index "
                    + firstIndex + ".");
        }
        long expected = firstIndex;
        boolean coveredBySnapshot = entries.isEmpty() && firstIndex <= snapshotIndex + 1;
        if (firstIndex != lastIndex + 1 && !coveredBySnapshot) {
            throw new StoreDamaged(disk.describe(name) + " begins at index " + firstIndex
                    + ", the file before it ends at " + lastIndex + ".");
        }
        int at = Frames.FILE_HEADER_BYTES;
        while (at < bytes.length) {
            Frames.Frame frame = Frames.read(bytes, at);
            if (frame == null) {
                break;
            }
            for (Entry entry : frame.entries()) {
                if (entry.index() != expected) {
                    throw new StoreDamaged(disk.describe(name) + " is damaged at position " + at + ": entry "
                            + entry.index() + " stands where entry " + expected + " belongs.");
                }
                expected++;
                if (entry.index() > snapshotIndex) {
                    entries.add(entry);
                }
            }
            at = frame.nextPosition();
        }
        lastIndex = expected - 1;
        if (at < bytes.length) {
            int intact = Frames.findAfter(bytes, at + 1, expected);
            if (intact >= 0 || !last) {
                throw damaged(name, at, intact);
            }
            requireCommitted(Math.max(lastIndex, snapshotIndex), committed);
            LOG.atWarn()
                    .addKeyValue("file", disk.describe(name))
                    .addKeyValue("position", at)
                    .addKeyValue("bytes", bytes.length - at)
                    .log("cut the torn tail of the log, which was never acknowledged");
        }
        if (last) {
            out = disk.append(name, at);
            out.force();
            outBytes = at;
        }
    }

    private StoreFault damaged(String name, int at, int intact) {
        return new StoreDamaged(disk.describe(name) + " is damaged at position " + at
                + (intact >= 0
                        ? "; intact entries follow at position " + intact + ", so this is no torn tail"
                        : "; newer log files follow, so this is no torn tail")
                + ". Acknowledged entries would be lost.");
    }

    private static String name(long firstIndex) {
        return String.format("%s%020d%s", PREFIX, firstIndex, SUFFIX);
    }

    private static long indexIn(String name) {
        String digits = name.substring(PREFIX.length(), name.length() - SUFFIX.length());
        try {
            return Long.parseLong(digits);
        } catch (NumberFormatException e) {
            throw new StoreFault(
                    "a file called " + name + " is no log file: its name holds no index. Move it away.", e);
        }
    }
}
