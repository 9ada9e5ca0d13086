package io.kagami.log.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A small text file that is replaced as a whole: written beside, forced, renamed over, directory forced. After a crash there is
 * the old or the new text, never a mixture (KAFKA-1539, KAFKA-15312).
 *
 * <p>Most are tables in Apache Kafka's form: a line with version 0, a line with the number of entries, one line per entry.
 */
public final class Checkpoint {
    /** Name of the file while it is written; a leftover one is removed at start. */
    public static final String TEMPORARY = ".tmp";

    private static final Logger LOG = LoggerFactory.getLogger(Checkpoint.class);
    private static final int BYTES_MAX = 64 << 20;

    private Checkpoint() {}

    /** Durable on return. */
    public static void writeText(Disk disk, Path file, String text) throws IOException {
        write(disk, file, ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)));
    }

    /** The same with any bytes, those between position and limit. */
    public static void write(Disk disk, Path file, ByteBuffer bytes) throws IOException {
        replace(disk, file, bytes);
        disk.forceDirectory(file.getParent());
    }

    /**
     * For content that nothing else could rebuild. The copy costs no fsync: the removal of the previous one becomes durable with the file,
     * so after a power failure the copy is current, torn or absent. The text must have a checksum.
     */
    public static void writeWithCopy(Disk disk, Path file, String text) throws IOException {
        writeWithCopy(disk, file, text, text);
    }

    /** For a file whose format has no place for the checksum that the copy needs. */
    public static void writeWithCopy(Disk disk, Path file, String text, String copyText) throws IOException {
        replace(disk, file, StandardCharsets.UTF_8.encode(text));
        disk.delete(copyOf(file));
        try (DiskFile copy = disk.open(copyOf(file))) {
            copy.write(StandardCharsets.UTF_8.encode(copyText), 0);
        }
        disk.forceDirectory(file.getParent());
    }

    public static Path copyOf(Path file) {
        return file.resolveSibling(file.getFileName() + ".copy");
    }

    /** Parses the file, or its copy if the file is missing or the parser rejects it. */
    public static <T> Optional<T> read(Disk disk, Path file, Function<String, Optional<T>> parser) throws IOException {
        Optional<String> text = readText(disk, file);
        Optional<T> value = text.flatMap(parser);
        if (value.isPresent()) {
            return value;
        }
        Optional<T> copied = readText(disk, copyOf(file)).flatMap(parser);
        if (copied.isPresent()) {
            LOG.warn("{} is corrupt or missing, so its copy is used", file);
        } else if (text.isPresent()) {
            LOG.warn("{} is corrupt and is treated as missing", file);
        }
        return copied;
    }

    private static void replace(Disk disk, Path file, ByteBuffer bytes) throws IOException {
        Path temporary = file.resolveSibling(file.getFileName() + TEMPORARY);
        disk.delete(temporary);
        try (DiskFile out = disk.open(temporary)) {
            out.write(bytes, 0);
            out.force();
        }
        disk.rename(temporary, file);
    }

    public static Optional<String> readText(Disk disk, Path file) throws IOException {
        if (!disk.exists(file)) {
            return Optional.empty();
        }
        return Optional.of(new String(disk.readAll(file, BYTES_MAX), StandardCharsets.UTF_8));
    }

    public static String table(List<String> entries) {
        StringBuilder text = new StringBuilder(16 + entries.size() * 24);
        text.append("0\n").append(entries.size()).append('\n');
        entries.forEach(entry -> text.append(entry).append('\n'));
        return text.toString();
    }

    /** The entries; empty when the file is absent or is not a whole table, which is as good as absent and logged once. */
    public static Optional<List<String>> readTable(Disk disk, Path file) throws IOException {
        return read(disk, file, Checkpoint::parseTable);
    }

    /** Empty unless the text, which may be a {@link CheckedText}, is a whole table. */
    public static Optional<List<String>> parseTable(String text) {
        List<String> lines = CheckedText.verify(text).orElse("").lines().toList();
        boolean whole = lines.size() >= 2
                && lines.get(0).equals("0")
                && lines.get(1).equals(Integer.toString(lines.size() - 2))
                && text.endsWith("\n");
        return whole ? Optional.of(lines.subList(2, lines.size())) : Optional.empty();
    }
}
