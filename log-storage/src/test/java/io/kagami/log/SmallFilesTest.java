package io.kagami.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.clean.Keyed;
import io.kagami.log.clean.Pace;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.disk.DiskWatch;
import io.kagami.log.disk.FileCheck;
import io.kagami.log.disk.FileDisk;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The checkpoints and topic ids of a log directory, damaged while it is open and while it is closed. */
class SmallFilesTest {
    private static final LogName NAME = new LogName("orders", 0);
    private static final UUID ID = new UUID(1, 2);
    private static final InstantSource CLOCK = InstantSource.fixed(Instant.ofEpochMilli(1_000_000));
    private static final LogOptions OPTIONS = new LogOptions(400, Long.MAX_VALUE, 100, 1 << 12);

    private final Disk disk = new FileDisk();

    @TempDir
    Path root;

    enum Harm {
        FLIP,
        SHORTEN,
        REMOVE;

        void apply(Path file) throws IOException {
            byte[] bytes = Files.readAllBytes(file);
            Files.delete(file);
            if (this != REMOVE && bytes.length > 0) {
                bytes[bytes.length - 2] ^= 2;
                Files.write(file, this == FLIP ? bytes : Arrays.copyOf(bytes, bytes.length / 2));
            }
        }
    }

    private static LogDirectory open(Disk disk, Path root) {
        return FileLogDirectory.open(disk, root, name -> OPTIONS, CLOCK);
    }

    private static LogDirectory filled(Disk disk, Path root) throws IOException {
        LogDirectory directory = open(disk, root);
        SegmentedLog log = (SegmentedLog) directory.create(NAME, ID, OPTIONS);
        for (int i = 0; i < 9; i++) {
            log.append(Keyed.batch().at(1).put("key", "value").build(), i / 3);
        }
        log.keepDigest(new StartDigest(1, 0x11));
        log.recovery().startToWrite(4);
        log.removals().reserve(5);
        log.force();
        directory.checkpoint();
        return directory;
    }

    private static void assertWhole(LogDirectory directory) {
        PartitionLog log = directory.get(NAME).orElseThrow();
        assertThat(log.topicId()).isEqualTo(ID);
        assertThat(List.of(
                        log.view().startOffset(),
                        log.view().removals().endOffset(),
                        log.view().endOffset()))
                .containsExactly(4L, 5L, 9L);
    }

    private static Map<Path, String> smallFiles(Path root) throws IOException {
        Map<Path, String> texts = new TreeMap<>();
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.toList()) {
                if (file.getFileName().toString().matches(".*(-checkpoint|\\.copy|\\.metadata|\\.topic-id)")) {
                    texts.put(file, Files.readString(file, StandardCharsets.ISO_8859_1));
                }
            }
        }
        return texts;
    }

    private static List<Path> scrub(LogDirectory directory) throws Pace.Stopped {
        FileCheck check = new FileCheck();
        directory.scrubFiles(check, Pace.UNLIMITED);
        assertThat(check.unrepaired()).isEmpty();
        return check.repaired();
    }

    @ParameterizedTest
    @EnumSource
    void theScrubRewritesEachFile(Harm harm) throws Exception {
        try (LogDirectory directory = filled(disk, root)) {
            Map<Path, String> before = smallFiles(root);
            assertThat(before).hasSizeGreaterThanOrEqualTo(9);
            for (Path file : before.keySet()) {
                harm.apply(file);
                boolean spare = file.toString().endsWith(".copy") || TopicIdFiles.isMarker(file);
                assertThat(scrub(directory)).isEqualTo(spare ? List.of() : List.of(file));
                assertThat(smallFiles(root)).isEqualTo(before);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void aStartSurvivesDamageToEachFile(Harm harm) throws Exception {
        filled(disk, root).close();
        for (Path file : smallFiles(root).keySet()) {
            harm.apply(file);
            try (LogDirectory directory = open(disk, root)) {
                assertWhole(directory);
                assertThat(scrub(directory)).allMatch(file::equals);
                assertThat(scrub(directory)).isEmpty();
            }
        }
    }

    @Test
    void aPowerFailureDuringARepairLosesNothing() throws Exception {
        boolean interrupted = true;
        for (int changes = 0; interrupted; changes++) {
            Path before = Files.createDirectory(root.resolve("before" + changes));
            SimDisk failing = new SimDisk(before, new Random(changes));
            LogDirectory directory = filled(failing, before);
            for (String file : List.of(OffsetFiles.START_OFFSETS, "orders-0/" + FileNames.REMOVALS)) {
                try (DiskFile copy = failing.open(Checkpoint.copyOf(before.resolve(file)))) {
                    copy.force();
                }
                Checkpoint.writeText(failing, before.resolve(file), "0\n");
            }
            Checkpoint.writeText(failing, before.resolve("orders-0/" + FileNames.METADATA), "version");
            failing.cutAfter(changes);
            try {
                assertThat(scrub(directory)).hasSize(3);
                interrupted = false;
            } catch (SimDisk.PowerCut expected) {
                interrupted = true;
            }
            Path after = Files.createDirectory(root.resolve("after" + changes));
            failing.crash(after);
            try (LogDirectory recovered = open(disk, after)) {
                assertWhole(recovered);
            }
        }
    }

    @Test
    void noFlippedBitAndNoTruncationChangesAValue() throws Exception {
        filled(disk, root).close();
        Path points = root.resolve(OffsetFiles.RECOVERY_POINTS);
        Path log = root.resolve("orders-0");
        assertSameOr(Map.of(), points, () -> OffsetTable.read(disk, points));
        assertSameOr(Optional.empty(), log.resolve(FileNames.START_DIGEST), () -> DigestCheckpoint.read(disk, log));
        assertSameOr(5L, log.resolve(FileNames.REMOVALS), () -> RemovalCheckpoint.read(disk, log));
        assertSameOr(Optional.of(ID), log.resolve(FileNames.METADATA), () -> TopicIdFiles.read(disk, log));
        assertSameOr(Optional.empty(), log.resolve(FileNames.EPOCHS), () -> EpochCheckpoint.read(disk, log));
    }

    private static void assertSameOr(Object fallback, Path file, Callable<Object> read) throws Exception {
        List<Object> allowed = List.of(read.call(), fallback);
        byte[] bytes = Files.readAllBytes(file);
        for (int position = 0; position < bytes.length; position++) {
            for (int bit = 0; bit < Byte.SIZE; bit++) {
                byte[] flipped = bytes.clone();
                flipped[position] ^= (byte) (1 << bit);
                Files.write(file, flipped);
                assertThat(read.call()).isIn(allowed);
            }
            Files.write(file, Arrays.copyOf(bytes, position));
            assertThat(read.call()).isIn(allowed);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aDamagedJournalLosesNoChange(Harm harm) throws IOException {
        Map<LogName, Long> points = new HashMap<>();
        for (int i = 0; i < OffsetFiles.JOURNAL_LOGS_MIN; i++) {
            points.put(new LogName("orders", i), 50L);
        }
        OffsetTable.write(disk, root.resolve(OffsetFiles.RECOVERY_POINTS), points);
        OffsetFiles running = new OffsetFiles(disk, root);
        running.raiseStart(NAME, 40);
        running.lower(NAME, 7, 7);
        Path journal = root.resolve(OffsetJournal.FILE);
        harm.apply(journal);
        assertThat(new OffsetFiles(disk, root).startOffset(NAME)).isEqualTo(7);
        FileCheck check = new FileCheck();
        running.scrub(check);
        assertThat(check.repaired()).containsExactly(journal);
        assertThat(new OffsetFiles(disk, root).startOffset(NAME)).isEqualTo(7);
    }

    @Test
    void filesOfFormat7GetTheirChecksumsWithoutAReport() throws Exception {
        filled(disk, root).close();
        Map<Path, String> current = smallFiles(root);
        Files.writeString(root.resolve(OffsetFiles.RECOVERY_POINTS), "0\n1\norders 0 9\n");
        Files.writeString(root.resolve("orders-0/" + FileNames.REMOVALS), "0\n1\n5\n");
        Files.writeString(root.resolve("orders-0/" + FileNames.START_DIGEST), "0\n1\n1 11\n");
        Files.delete(root.resolve("orders-0/" + ID + ".topic-id"));
        try (LogDirectory directory = open(disk, root)) {
            assertWhole(directory);
            assertThat(scrub(directory)).isEmpty();
            assertThat(smallFiles(root)).isEqualTo(current);
        }
    }

    @Test
    void aLogWithoutAnyTopicIdGetsTheOneThatTheNodeHosted() throws Exception {
        filled(disk, root).close();
        Files.delete(root.resolve("orders-0/" + ID + ".topic-id"));
        Harm.SHORTEN.apply(root.resolve("orders-0/" + FileNames.METADATA));
        try (LogDirectory directory = open(disk, root)) {
            assertThat(directory.get(NAME).orElseThrow().topicId()).isEqualTo(TopicIdFiles.UNKNOWN);
        }
        DiskWatch watch = new DiskWatch(List.of(root), System::nanoTime);
        try (LogDirectory directory = LogDirectories.open(
                disk,
                watch,
                List.of(root),
                name -> OPTIONS,
                name -> Optional.of(ID),
                CLOCK,
                LogStart.whole(1, CLOCK))) {
            assertWhole(directory);
        }
    }
}
