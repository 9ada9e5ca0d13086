package io.kagami.log;

import io.kagami.log.DamagedRange.State;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.repair.Survey;
import io.kagami.log.segment.BatchScan;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/**
 * Keeps one log's damaged ranges, and their original bytes, in its directory. A range is stored before its placeholders enter the log, and
 * removed after they have left it. Writer only, except for {@link #keepBytes}.
 */
final class DamageCheckpoint {
    private static final Pattern ENTRY = Pattern.compile(
            "([0-9]{1,18}) ([0-9]{1,18}) ([0-9]{1,18}) (PENDING|LOST|COPIED|RECORDED|ACCEPTED) [0-9a-f]+");

    private final Disk disk;
    private final Path directory;
    private List<DamagedRange> ranges;

    DamageCheckpoint(Disk disk, Path directory, List<DamagedRange> ranges) {
        this.disk = disk;
        this.directory = directory;
        this.ranges = ranges;
    }

    /** The file and its copy. Without its entry, a pending range would no longer wait for a donor. */
    static List<Path> files(Path directory) {
        Path file = directory.resolve(FileNames.DAMAGE);
        return List.of(file, Checkpoint.copyOf(file));
    }

    /** Skips entries that are corrupt in both files, whose placeholders the next read or scrub finds again. */
    static List<DamagedRange> read(Disk disk, Path directory) throws IOException {
        List<DamagedRange> ranges = new ArrayList<>();
        for (Path file : files(directory)) {
            ranges.addAll(readFile(disk, file));
        }
        return ranges.stream()
                .distinct()
                .sorted(Comparator.comparingLong(DamagedRange::startOffset))
                .toList();
    }

    private static List<DamagedRange> readFile(Disk disk, Path file) throws IOException {
        List<DamagedRange> ranges = new ArrayList<>();
        String text = Checkpoint.readText(disk, file).orElse("");
        for (String line : text.lines().toList()) {
            Matcher entry = ENTRY.matcher(line);
            if (entry.matches()) {
                DamagedRange range = new DamagedRange(
                        Long.parseLong(entry.group(1)),
                        Long.parseLong(entry.group(2)),
                        Long.parseLong(entry.group(3)),
                        State.valueOf(entry.group(4)));
                if (line(range).equals(line)) {
                    ranges.add(range);
                }
            }
        }
        return List.copyOf(ranges);
    }

    private static String text(List<DamagedRange> ranges) {
        return ranges.stream().map(range -> line(range) + "\n").collect(Collectors.joining());
    }

    private static String line(DamagedRange range) {
        String fields =
                range.startOffset() + " " + range.endOffset() + " " + range.affectedOffset() + " " + range.state();
        CRC32C crc = new CRC32C();
        crc.update(fields.getBytes(StandardCharsets.UTF_8));
        return fields + " " + Long.toHexString(crc.getValue());
    }

    /** The ranges that a log with these offsets still has, ascending. */
    List<DamagedRange> within(long startOffset, long endOffset) {
        return ranges.isEmpty()
                ? ranges
                : ranges.stream()
                        .filter(range -> range.overlaps(startOffset, endOffset))
                        .toList();
    }

    /** The stored range with the same offsets, or else the argument, so that a lost range does not become pending again. */
    DamagedRange knownAs(DamagedRange range) {
        return ranges.stream()
                .filter(known -> known.startOffset() == range.startOffset()
                        && known.endOffset() == range.endOffset()
                        && known.affectedOffset() <= range.affectedOffset())
                .findFirst()
                .orElse(range);
    }

    /** Replaces the ranges that overlap the offsets. */
    void replace(long from, long to, List<DamagedRange> replacements) throws IOException {
        List<DamagedRange> next = new ArrayList<>(ranges);
        next.removeIf(range -> range.overlaps(from, to));
        replacements.stream().filter(range -> !next.contains(range)).forEach(next::add);
        next.sort(Comparator.comparingLong(DamagedRange::startOffset));
        if (!next.equals(ranges)) {
            store(next);
        }
    }

    void add(List<DamagedRange> added) throws IOException {
        replace(0, 0, added);
    }

    void onTruncated(long endOffset) throws IOException {
        replace(
                endOffset,
                Long.MAX_VALUE,
                within(endOffset, Long.MAX_VALUE).stream()
                        .filter(range -> range.startOffset() < endOffset)
                        .map(range ->
                                new DamagedRange(range.startOffset(), endOffset, range.affectedOffset(), range.state()))
                        .toList());
    }

    /** Drops the ranges below the log start, and rewrites or removes a file that has changed. */
    void scrub(long startOffset) throws IOException {
        List<DamagedRange> current = within(startOffset, Long.MAX_VALUE);
        for (Path file : files(directory)) {
            Optional<String> stored = Checkpoint.readText(disk, file);
            if (!ranges.isEmpty() && !stored.equals(Optional.of(text(current)))) {
                store(current);
            } else if (ranges.isEmpty() && stored.isPresent()) {
                // No entry was valid. The original bytes stay, because the log may still have their placeholders.
                disk.delete(file);
            }
        }
    }

    /** Deletes the original bytes within the offsets that no range needs. The caller must know that all placeholders there have their range. */
    void deleteSpareBytes(long from, long to) throws IOException {
        for (Path file : disk.list(directory)) {
            OptionalLong offset = FileNames.baseOffset(file, FileNames.DAMAGED);
            if (offset.isPresent()
                    && from <= offset.getAsLong()
                    && offset.getAsLong() < to
                    && within(offset.getAsLong(), to).isEmpty()) {
                disk.delete(file);
            }
        }
    }

    private void store(List<DamagedRange> next) throws IOException {
        Path file = directory.resolve(FileNames.DAMAGE);
        // A crash must not leave an older copy beside the new file.
        disk.delete(Checkpoint.copyOf(file));
        if (next.isEmpty()) {
            ranges = List.of();
            deleteSpareBytes(0, Long.MAX_VALUE);
            disk.delete(file);
            disk.forceDirectory(directory);
        } else {
            Checkpoint.writeWithCopy(disk, file, text(next));
        }
        ranges = List.copyOf(next);
    }

    /** Saves the damaged bytes that placeholders are about to replace, because most of their records may still be legible. */
    void keepBytes(BatchScan.Source segment, List<Survey.Part> parts, List<DamagedRange> missing) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(BatchScan.WINDOW_BYTES);
        for (Survey.Part part : parts) {
            if (part.kind() != Survey.Kind.DAMAGED
                    || missing.stream().noneMatch(range -> range.overlaps(part.startOffset(), part.endOffset()))) {
                continue;
            }
            try (DiskFile copy = disk.open(FileNames.of(directory, part.startOffset(), FileNames.DAMAGED))) {
                int read = 1;
                for (long at = part.position(); read > 0 && at < part.endPosition(); at += read) {
                    read = segment.read(
                            bytes.clear().limit((int) Math.min(bytes.capacity(), part.endPosition() - at)), at);
                    copy.write(bytes.flip(), at - part.position());
                }
                copy.force();
            }
        }
    }
}
