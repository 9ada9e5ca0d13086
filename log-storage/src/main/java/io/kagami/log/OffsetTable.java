package io.kagami.log;

import io.kagami.log.disk.CheckedText;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileCheck;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The small files of a data directory that hold an offset for each log, in Apache Kafka's form: {@code topic partition offset} a line. */
public final class OffsetTable {
    /** Per log: everything below is on the disk. */
    public static final String RECOVERY_POINTS = "recovery-point-offset-checkpoint";

    /** Per log: where it starts. */
    public static final String START_OFFSETS = "log-start-offset-checkpoint";

    /** Present while a clean stop is the last that happened here. */
    public static final String CLEAN_MARK = ".kafka_cleanshutdown";

    /** Kafka rejects any line but an entry, so the checksum is the offset of a partition that cannot exist. */
    private static final String CHECKSUM = "(crc32c) 0 ";

    private static final Pattern ENTRY = Pattern.compile("([^ ()]+) (\\d+) (-?\\d+)");

    private OffsetTable() {}

    /** Empty when the file is absent or corrupt, which is logged: it is rebuilt from the logs. */
    public static Map<LogName, Long> read(Disk disk, Path file) throws IOException {
        return Checkpoint.read(disk, file, OffsetTable::parse).orElseGet(HashMap::new);
    }

    private static Optional<Map<LogName, Long>> parse(String text) {
        return Checkpoint.parseTable(text).flatMap(OffsetTable::verify).flatMap(OffsetTable::parseEntries);
    }

    /** The tables of Kafka, and those from before format 8, have no checksum. */
    private static Optional<List<String>> verify(List<String> lines) {
        if (lines.isEmpty() || !lines.get(0).startsWith(CHECKSUM)) {
            return Optional.of(lines);
        }
        return Optional.of(lines.subList(1, lines.size()))
                .filter(entries -> checksum(entries).equals(lines.get(0)));
    }

    private static Optional<Map<LogName, Long>> parseEntries(List<String> lines) {
        Map<LogName, Long> offsets = new HashMap<>();
        for (String line : lines) {
            Matcher entry = ENTRY.matcher(line);
            if (!entry.matches()) {
                return Optional.empty();
            }
            try {
                offsets.put(
                        new LogName(entry.group(1), Integer.parseInt(entry.group(2))), Long.parseLong(entry.group(3)));
            } catch (NumberFormatException outOfRange) {
                return Optional.empty();
            }
        }
        offsets.values().removeIf(offset -> offset < 0);
        return Optional.of(offsets);
    }

    /** Durable on return. */
    public static void write(Disk disk, Path file, Map<LogName, Long> offsets) throws IOException {
        if (hasCopy(file)) {
            Checkpoint.writeWithCopy(disk, file, text(offsets));
        } else {
            Checkpoint.writeText(disk, file, text(offsets));
        }
    }

    /** Rewrites the file unless it has these offsets and a checksum. */
    static void scrub(Disk disk, Path file, Map<LogName, Long> offsets, FileCheck check) {
        Predicate<String> equivalent = found -> parse(found).equals(Optional.of(offsets));
        if (offsets.isEmpty() && !disk.exists(file)) {
            return;
        }
        if (hasCopy(file)) {
            check.verifyWithCopy(disk, file, text(offsets), equivalent);
        } else {
            check.verify(disk, file, text(offsets), equivalent, () -> write(disk, file, offsets));
        }
    }

    /** Without the log start offsets, deleted records would return. The loss of another table only costs work. */
    private static boolean hasCopy(Path file) {
        return file.endsWith(START_OFFSETS);
    }

    private static String checksum(List<String> entries) {
        return CHECKSUM + CheckedText.checksum(Checkpoint.table(entries));
    }

    private static String text(Map<LogName, Long> offsets) {
        List<String> lines = new ArrayList<>(offsets.size());
        offsets.forEach((name, offset) -> lines.add(name.topic() + " " + name.partition() + " " + offset));
        lines.sort(null);
        if (!lines.isEmpty()) {
            lines.add(0, checksum(lines));
        }
        return Checkpoint.table(lines);
    }
}
