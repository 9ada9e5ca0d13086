package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.LogDirectory.NewLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The fsyncs and writes that each log of a large directory costs. */
class ManyLogsTest {
    private static final int LOGS = OffsetFiles.JOURNAL_LOGS_MIN;
    private static final LogName FIRST = new LogName("t", 0);
    private static final LogName SECOND = new LogName("t", 1);

    /** For the checkpoint files and the clean shutdown marker. */
    private static final int SHARED_FSYNCS = 10;

    @TempDir
    Path root;

    private final MeteredDisk disk = new MeteredDisk(1024);

    private FileLogDirectory open() {
        return FileLogDirectory.open(disk, root, name -> LogOptions.DEFAULT, InstantSource.fixed(Instant.EPOCH));
    }

    private FileLogDirectory filled(int valueBytes) {
        FileLogDirectory directory = open();
        directory.createAll(IntStream.range(0, LOGS)
                .mapToObj(i -> new NewLog(new LogName("t", i), new UUID(1, 2), LogOptions.DEFAULT))
                .toList());
        for (PartitionLog log : directory.logs()) {
            for (int i = 0; i < 3; i++) {
                log.appendMirrored(
                        batch().offset(i).epoch(i).valueBytes(valueBytes).build());
            }
        }
        return directory;
    }

    private void assertFsyncsPerLog(int count) {
        assertThat(disk.fsyncs.getAndSet(0)).isBetween(count * LOGS, count * LOGS + SHARED_FSYNCS);
    }

    @Test
    void aSmallLogHasFourFilesAndTwoFsyncsFromCreationToShutdown() {
        try (FileLogDirectory directory = filled(10)) {
            directory.checkpoint();
            assertFsyncsPerLog(1);
            directory.logs().forEach(log -> {
                log.resetProducers(5);
                log.force();
                log.force();
            });
            assertFsyncsPerLog(1);
        }
        assertFsyncsPerLog(0);
        assertThat(root.resolve("t-0").toFile().list()).hasSize(4);
        try (FileLogDirectory directory = open()) {
            assertThat(directory.stoppedCleanly(FIRST)).isTrue();
            LogView view = directory.get(FIRST).orElseThrow().view();
            assertThat(IntStream.range(0, 4).map(view::epochAt)).containsExactly(0, 1, 2, 5);
        }
    }

    @Test
    void aRestartFlushesNothingOfAnUnchangedLog() {
        filled(5_000).close();
        disk.fsyncs.set(0);
        try (FileLogDirectory directory = open()) {
            directory.checkpoint();
        }
        assertFsyncsPerLog(0);
    }

    @Test
    void aNewStartOrATruncationWritesOneLine() throws IOException {
        try (FileLogDirectory directory = filled(10)) {
            directory.logs().forEach(PartitionLog::force);
            directory.checkpoint();
            disk.fsyncs.set(0);
            disk.bytesWritten.set(0);
            directory.logs().forEach(log -> log.deleteBelow(1));
            assertFsyncsPerLog(1);
            directory.logs().forEach(log -> log.truncateTo(2));
            assertThat(disk.bytesWritten).hasValueLessThan(LOGS * 200);
            OffsetFiles afterKill = new OffsetFiles(disk, root);
            assertThat(afterKill.startOffset(FIRST)).isEqualTo(1);
            assertThat(afterKill.recoveryPoint(FIRST)).isZero();
        }
        assertThat(root.resolve(OffsetJournal.FILE)).doesNotExist();
        assertThat(new OffsetFiles(disk, root).recoveryPoint(FIRST)).isEqualTo(2);
    }

    private Path withRecoveryPoints(String name) throws IOException {
        Path directory = Files.createDirectory(root.resolve(name));
        Map<LogName, Long> points = new HashMap<>();
        IntStream.range(0, 2 * LOGS).forEach(i -> points.put(new LogName("t", i), 100L));
        OffsetTable.write(disk, directory.resolve(OffsetFiles.RECOVERY_POINTS), points);
        return directory;
    }

    @Test
    void aChangeWhoseFsyncFailedIsWrittenAgainByItsRetry() throws IOException {
        Path directory = withRecoveryPoints("failing");
        OffsetFiles offsets = new OffsetFiles(disk, directory);
        disk.fsyncFails = true;
        assertThatThrownBy(() -> offsets.lower(FIRST, 7, 7)).isInstanceOf(IOException.class);
        disk.fsyncFails = false;
        offsets.lower(FIRST, 7, 7);
        assertThat(OffsetTable.read(disk, directory.resolve(OffsetFiles.RECOVERY_POINTS)))
                .containsEntry(FIRST, 7L);
    }

    @Test
    void aPowerCutKeepsEveryCompletedChangeAndInventsNone() throws IOException {
        // The first log's recovery point and start, and the second log's start, after each step.
        List<List<Long>> states = List.of(
                List.of(100L, 0L, 0L),
                List.of(100L, 55L, 0L),
                List.of(100L, 55L, 66L),
                List.of(77L, 55L, 66L),
                List.of(77L, 55L, 0L),
                List.of(77L, 11L, 0L));
        for (int run = 0, done = 0; done < states.size() - 1; run++) {
            Path directory = withRecoveryPoints("before" + run);
            SimDisk failing = new SimDisk(directory, new Random(31L * run * run));
            failing.cutAfter(run / 2);
            done = completedSteps(new OffsetFiles(failing, directory));
            Path after = Files.createDirectory(root.resolve("after" + run));
            failing.crash(after);
            OffsetFiles found = new OffsetFiles(disk, after);
            // Forgetting the second log changes two files, of which only one is looked at.
            assertThat(states.subList(done, Math.min(states.size(), done + 2)))
                    .contains(List.of(found.recoveryPoint(FIRST), found.startOffset(FIRST), found.startOffset(SECOND)));
            found.raiseStart(SECOND, 99);
            assertThat(new OffsetFiles(disk, after).startOffset(SECOND)).isEqualTo(99);
        }
    }

    private static int completedSteps(OffsetFiles offsets) throws IOException {
        int done = 0;
        try {
            offsets.raiseStart(FIRST, 55);
            done++;
            offsets.raiseStart(SECOND, 66);
            done++;
            offsets.lower(FIRST, 77, 77);
            done++;
            offsets.forget(List.of(SECOND));
            done++;
            offsets.lower(FIRST, 77, 11);
            return done + 1;
        } catch (SimDisk.PowerCut e) {
            return done;
        }
    }
}
