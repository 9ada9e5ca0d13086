package io.kagami.log;

import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Lists, reads and deletes the salvage files of a node. One thread uses this class, and its methods block. */
public final class SalvageInventory {
    /** How {@code kagami salvage produce} names the journals that it writes beside the files. */
    private static final String JOURNAL = ".produced-";

    private static final int READERS_MAX = 4_096;

    private final Disk disk;
    private final Supplier<List<LogDirectory.State>> directories;
    private final Supplier<List<Path>> online;

    /** The least recently used is the first. */
    private final Map<Path, BatchFile> readers = new LinkedHashMap<>();

    SalvageInventory(Disk disk, Supplier<List<LogDirectory.State>> directories, Supplier<List<Path>> online) {
        this.disk = disk;
        this.directories = directories;
        this.online = online;
    }

    /** Whether all log directories are online. The files of the others are not listed. */
    public boolean isComplete() {
        return online.get().size() == directories.get().size();
    }

    public List<SavedRange> list() throws IOException {
        List<SavedRange> ranges = new ArrayList<>();
        for (Path root : online.get()) {
            forEach(disk, root, ranges::add);
        }
        return ranges;
    }

    static void forEach(Disk disk, Path root, Consumer<SavedRange> consumer) throws IOException {
        for (Path directory : disk.list(SavedRange.directoryIn(root))) {
            if (DirectoryNames.parse(directory.getFileName().toString()).isPresent()) {
                disk.list(directory).forEach(file -> SavedRange.parse(file).ifPresent(consumer));
            }
        }
    }

    /**
     * Empty unless the path is one that this node could have given to a salvage file. The file may not exist.
     *
     * @throws IOException if its log directory is offline
     */
    public Optional<SavedRange> locate(String path) throws IOException {
        for (LogDirectory.State directory : directories.get()) {
            Path salvage = SavedRange.directoryIn(directory.path());
            Optional<SavedRange> range = Optional.of(path)
                    .filter(text -> text.indexOf('\0') < 0)
                    .flatMap(text -> SavedRange.parse(salvage.getFileSystem().getPath(text)))
                    .filter(found -> salvage.equals(found.file().getParent().getParent()));
            if (range.isPresent()) {
                if (!online.get().contains(directory.path())) {
                    throw new IOException("the log directory " + directory.path() + " is offline");
                }
                return range;
            }
        }
        return Optional.empty();
    }

    /** The files that can name a pin of the log. They include incomplete salvage files, and the files of running handovers. */
    public List<Path> mayNamePins(LogName log) throws IOException {
        List<Path> files = new ArrayList<>();
        for (Path root : online.get()) {
            // A handover's file is moved to the salvage directory, so that one is listed last.
            files.addAll(RetainedSegments.pinFiles(disk, root));
            files.addAll(disk.list(SavedRange.directoryIn(root).resolve(log.toString())));
        }
        return files;
    }

    public boolean exists(SavedRange range) {
        return disk.exists(range.file());
    }

    public long size(SavedRange range) throws IOException {
        return disk.size(range.file());
    }

    /** The first bytes of a file. */
    public ByteBuffer head(Path file, int bytesMax) throws IOException {
        try (DiskFile in = disk.openReadOnly(file, false)) {
            return in.readUpTo(bytesMax, 0);
        }
    }

    /**
     * See {@link BatchFile#read}.
     *
     * @param startPosition of the file's first batch
     */
    public ByteBuffer read(SavedRange range, long startPosition, long offset) throws IOException {
        BatchFile reader = readers.remove(range.file());
        if (reader == null) {
            reader = new BatchFile(disk, range.file(), startPosition, size(range));
        }
        ByteBuffer batches = reader.read(offset);
        if (batches.hasRemaining()) {
            readers.put(range.file(), reader);
        }
        if (readers.size() > READERS_MAX) {
            readers.remove(readers.keySet().iterator().next());
        }
        return batches;
    }

    /** The sizes of the journals in the file's directory. */
    public Map<Path, Long> journals(SavedRange range) throws IOException {
        Map<Path, Long> sizes = new TreeMap<>();
        for (Path file : disk.list(range.file().getParent())) {
            if (file.getFileName().toString().startsWith(JOURNAL)) {
                sizes.put(file, disk.size(file));
            }
        }
        return sizes;
    }

    public ByteBuffer readJournal(Path journal, long position, int bytes) throws IOException {
        disk.requireSize(journal, position + bytes);
        try (DiskFile in = disk.openReadOnly(journal, false)) {
            return in.readUpTo(bytes, position);
        }
    }

    /** Hides the file from {@code kagami salvage produce}. A {@link #delete} must follow. */
    public void deleteOnly(SavedRange range) throws IOException {
        disk.delete(range.file());
    }

    /** Deletes the file durably. The journals go with the last file that can be produced, and the directory with its last file. */
    public void delete(SavedRange range) throws IOException {
        Path directory = range.file().getParent();
        readers.remove(range.file());
        if (!disk.exists(directory)) {
            return;
        }
        disk.delete(range.file());
        disk.forceDirectory(directory);
        List<Path> rest = disk.list(directory);
        if (rest.stream().anyMatch(file -> file.toString().endsWith(SavedRange.BATCHES_ENDING))) {
            return;
        }
        for (Path file : rest) {
            if (file.getFileName().toString().startsWith(JOURNAL)) {
                disk.delete(file);
            }
        }
        try {
            disk.delete(directory);
        } catch (DirectoryNotEmptyException e) {
            // It has other files, or a salvage has just begun.
            return;
        }
        disk.forceDirectory(directory.getParent());
    }
}
