package io.kagami.log;

import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and deletes the files in which releases up to 0.10.0 have retained the records of a handover or an undo, one for each segment. An evicted
 * range has a file that only names its pin. One thread uses this class, and its methods block.
 */
public final class RetainedSegments {
    private static final Logger LOG = LoggerFactory.getLogger(RetainedSegments.class);

    /** A failover needs these files, so they are apart from the salvage files, which an operator may remove. */
    private static final String DIRECTORY = "handover";

    private static final String FORMAT_8_DIRECTORY = SavedRange.DIRECTORY + "/handover";
    private static final String TEMPORARY = "segment" + Checkpoint.TEMPORARY;

    private static final Pattern NAME =
            Pattern.compile("(\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12})-(\\d{1,9})"
                    + "-(\\d{1,18})".repeat(4) + "\\.(batches|pinned)");

    /** @param id distinguishes the truncations of one partition */
    public record TailId(UUID topicId, int partition, long id) {}

    /** The offsets [from, to). */
    public record Span(long from, long to) {}

    /** Has all batches of [from, to), and possibly earlier ones. */
    private final class Part {
        private final Path root;
        private final Path file;
        private final long from;
        private final long to;
        private final boolean pinned;
        private final BatchFile batches;

        Part(Path root, String directory, TailId key, long from, long to, long bytes, boolean pinned) {
            this.root = root;
            this.file = root.resolve(directory)
                    .resolve(key.topicId() + "-" + key.partition() + "-" + key.id() + "-" + from + "-" + to + "-"
                            + bytes + (pinned ? ".pinned" : ".batches"));
            this.from = from;
            this.to = to;
            this.pinned = pinned;
            this.batches = new BatchFile(disk, file, 0, bytes);
        }
    }

    private final Disk disk;
    private final Supplier<List<Path>> roots;

    private final Set<Path> loaded = new HashSet<>();
    private final Map<TailId, NavigableMap<Long, Part>> parts = new LinkedHashMap<>();

    /** @param roots the log directories that are online */
    RetainedSegments(Disk disk, Supplier<List<Path>> roots) {
        this.disk = disk;
        this.roots = roots;
    }

    /** The keys that have files. */
    public List<TailId> keys() throws IOException {
        load();
        return List.copyOf(parts.keySet());
    }

    private void load() throws IOException {
        for (Path root : roots.get()) {
            if (!loaded.contains(root)) {
                migrate(root);
                load(root, FORMAT_8_DIRECTORY);
                load(root, DIRECTORY);
                loaded.add(root);
            }
        }
    }

    /** Each file is in one of the two directories at all times. Both are loaded, so a crash or a full disk loses none. */
    private void migrate(Path root) {
        Path from = root.resolve(FORMAT_8_DIRECTORY);
        Path to = root.resolve(DIRECTORY);
        if (!disk.exists(from)) {
            return;
        }
        try {
            disk.createDirectory(to);
            disk.forceDirectory(root);
            for (Path file : disk.list(from)) {
                disk.rename(file, to.resolve(file.getFileName()));
            }
            disk.forceDirectory(to);
            disk.delete(from);
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("directory", from)
                    .addKeyValue("reason", e.toString())
                    .log(
                            "Cannot move the retained records of a handover. Keep this directory, because a failover needs it");
        }
    }

    private void load(Path root, String directory) throws IOException {
        for (Path file : disk.list(root.resolve(directory))) {
            Matcher name = NAME.matcher(file.getFileName().toString());
            if (name.matches()) {
                TailId key = new TailId(
                        UUID.fromString(name.group(1)), Integer.parseInt(name.group(2)), Long.parseLong(name.group(3)));
                long from = Long.parseLong(name.group(4));
                long to = Long.parseLong(name.group(5));
                add(
                        key,
                        new Part(
                                root,
                                directory,
                                key,
                                from,
                                to,
                                Long.parseLong(name.group(6)),
                                name.group(7).equals("pinned")));
            } else if (file.getFileName().toString().equals(TEMPORARY)) {
                disk.delete(file);
            }
        }
    }

    /** The files that name pins. */
    static List<Path> pinFiles(Disk disk, Path root) throws IOException {
        List<Path> files = new ArrayList<>(disk.list(root.resolve(FORMAT_8_DIRECTORY)));
        files.addAll(disk.list(root.resolve(DIRECTORY)));
        files.removeIf(file -> !file.toString().endsWith(".pinned"));
        return files;
    }

    private void add(TailId key, Part part) {
        parts.computeIfAbsent(key, any -> new TreeMap<>()).put(part.from, part);
    }

    private NavigableMap<Long, Part> partsOf(TailId key) {
        return parts.getOrDefault(key, new TreeMap<>());
    }

    private Optional<Part> covering(TailId key, long offset) {
        return Optional.ofNullable(partsOf(key).floorEntry(offset))
                .map(Map.Entry::getValue)
                .filter(part -> offset < part.to);
    }

    /** The first offsets of [from, to) that are not kept yet. */
    public Span firstGap(TailId key, long from, long to) {
        long offset = from;
        for (Optional<Part> part = covering(key, from); part.isPresent(); part = covering(key, offset)) {
            offset = part.get().to;
        }
        Long next = partsOf(key).higherKey(offset);
        return new Span(offset, next == null ? to : Math.min(to, next));
    }

    /** The ranges that pins keep, ascending. */
    public List<Span> pinned(TailId key) {
        return partsOf(key).values().stream()
                .filter(part -> part.pinned)
                .map(part -> new Span(part.from, part.to))
                .toList();
    }

    /** The pinned range at which an empty {@link #read} has ended, if any. */
    public Optional<Span> pinnedFrom(TailId key, long offset) {
        long keptEnd = firstGap(key, offset, Long.MAX_VALUE).from();
        return pinned(key).stream()
                .filter(span -> offset < span.to() && span.to() <= keptEnd)
                .findFirst();
    }

    /**
     * Returns verified batches from the one that contains the offset, or the first after a compaction gap. The buffer is empty if they are pinned, or not kept.
     *
     * @throws IOException also if the first batch is damaged
     */
    public ByteBuffer read(TailId key, long offset) throws IOException {
        load();
        for (Optional<Part> part = covering(key, offset);
                part.isPresent() && !part.get().pinned;
                part = covering(key, part.get().to)) {
            ByteBuffer batches = part.get().batches.read(offset);
            if (batches.hasRemaining()) {
                return batches;
            }
        }
        return ByteBuffer.allocate(0);
    }

    /** The offsets from the first file up to the first gap. */
    public Span span(TailId key) {
        long from = parts.get(key).firstKey();
        return new Span(from, firstGap(key, from, Long.MAX_VALUE).from());
    }

    /** The end offset of the first file. */
    public long firstEndOffset(TailId key) {
        return parts.get(key).firstEntry().getValue().to;
    }

    /** Deletes the files that end at or below the offset. */
    public void deleteBelow(TailId key, long offset) throws IOException {
        for (Part part : List.copyOf(partsOf(key).values())) {
            if (part.to <= offset) {
                disk.delete(part.file);
                remove(key, part);
            }
        }
    }

    /**
     * Turns all files into salvage files, and returns those.
     *
     * @param restoredOffset the name of a pinned range begins there, so that the log's records are not produced again
     */
    public List<Path> salvage(TailId key, String topic, long restoredOffset) throws IOException {
        List<Path> files = new ArrayList<>();
        for (Part part : List.copyOf(partsOf(key).values())) {
            SavedRange range = SavedRange.in(
                    part.root,
                    new LogName(topic, key.partition()),
                    key.topicId(),
                    part.pinned ? Math.max(part.from, restoredOffset) : part.from,
                    part.to,
                    SavedRange.HANDOVER_SUFFIX + key.id() + SavedRange.BATCHES_ENDING);
            if (disk.exists(part.file)) {
                new SalvageFiles(disk, part.root).adopt(part.file, range);
                files.add(range.file());
            }
            remove(key, part);
        }
        return files;
    }

    private void remove(TailId key, Part part) {
        parts.get(key).remove(part.from);
        parts.remove(key, Map.of());
    }
}
