package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.clean.Pace;
import io.kagami.log.disk.FileDisk;
import io.kagami.log.repair.Staging;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The log has the offsets 0 to 5, and each segment has one batch of two records. */
class LogRefusalsTest {
    private static final LogOptions OPTIONS = new LogOptions(100, Long.MAX_VALUE, 100, 1 << 12);
    private static final LogName NAME = new LogName("t", 0);

    @TempDir
    Path root;

    private static PartitionLog fill(PartitionLog log, long removedEnd) {
        for (long offset = 0; offset < 6; offset += 2) {
            log.appendReplicated(0, batch(offset, 0, 2), removedEnd);
        }
        log.force();
        return log;
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "2, 0", "3, 3", "6, 4"})
    void aLinkedSegmentBringsTheRemovalsOfItsOffsets(long removedEnd, long expected) {
        try (RepairedLog original = new RepairedLog(root, OPTIONS)) {
            PartitionLog kept = original.directory().create(new LogName("kept", 0), new UUID(3, 4), OPTIONS);

            assertThat(kept.appendLinked(fill(original.log(), removedEnd).view(), 2))
                    .isTrue();
            assertThat(kept.view().removals().endOffset()).isEqualTo(expected);
        }
    }

    @Test
    void noOffsetOutsideTheLogBecomesItsStartOrGetsADigest() {
        try (RepairedLog replica = new RepairedLog(root, OPTIONS)) {
            PartitionLog log = fill(replica.log(), 0);
            log.advanceStart(2);

            assertThat(List.<Runnable>of(
                            () -> log.restartAt(-1),
                            () -> log.advanceStart(7),
                            () -> log.keepDigest(new StartDigest(1, 9)),
                            () -> log.keepDigest(new StartDigest(7, 9))))
                    .allSatisfy(change -> assertThatThrownBy(change::run).isInstanceOf(IllegalArgumentException.class));
            assertThat(log.view()).returns(2L, LogView::startOffset).returns(6L, LogView::endOffset);
        }
    }

    @Test
    void aLogIsFlushedOnlyBelowTheEndOfItsLastFlush() {
        try (RepairedLog replica = new RepairedLog(root, OPTIONS.with(new LogOptions.Flush(2, 50)))) {
            SegmentedLog log = (SegmentedLog) fill(replica.log(), 0);
            assertThat(log.flushDue(log.forcedMs() + 50))
                    .as("without a new record")
                    .isFalse();

            log.append(batch(0, 0, 1), 0);
            assertThat(List.of(log.isFlushedBelow(6), log.isFlushedBelow(7))).containsExactly(true, false);
            assertThat(List.of(log.flushDue(), log.flushDue(log.forcedMs() + 49), log.flushDue(log.forcedMs() + 50)))
                    .containsExactly(false, false, true);

            log.truncateTo(4);
            log.append(batch(0, 0, 2), 0);
            assertThat(log.isFlushedBelow(6)).as("after a truncation").isFalse();
            assertThat(log.flushDue()).isTrue();
        }
    }

    @Test
    void aLogThatAwaitsARepairIsNotCompacted() throws IOException, Pace.Stopped {
        try (RepairedLog replica =
                new RepairedLog(root, OPTIONS.with(new LogOptions.Compaction(true, 0, 0, Long.MAX_VALUE, 0)))) {
            PartitionLog log = fill(replica.log(), 0);
            assertThat(log.dirty(9_000, 6)).isPresent();

            replica.flip(2, 70);

            assertThat(replica.scrub()).isTrue();
            assertThat(log.dirty(9_000, 6)).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({"false, 6", "true, 4"})
    void anOfflineTrimEndsAtTheLastIntactBatch(boolean damaged, long expectedEnd) throws IOException {
        try (RepairedLog replica = new RepairedLog(root, OPTIONS)) {
            fill(replica.log(), 0);
        }
        if (damaged) {
            RepairedLog.flip(FileNames.of(root.resolve("t-0"), 4, FileNames.LOG), 70, 0);
        }

        try (OfflineTrim trim = new OfflineTrim(new FileDisk(), root)) {
            assertThat(trim.plan("t", Long.MAX_VALUE))
                    .extracting(OfflineTrim.Cut::toOffset)
                    .containsExactly(expectedEnd);
            Files.createFile(root.resolve("t-0").resolve(Staging.COMMITTED));
            assertThat(trim.plan("t", Long.MAX_VALUE)).as("during a repair").isEmpty();
        }
    }

    /** The writer's second task would put the copy in the log's place. */
    @ParameterizedTest
    @ValueSource(strings = {"cancellation", "fault", "truncation"})
    void aMoveThatIsOvertakenBeforeItsLastStepLeavesTheLogWhereItIs(String event) throws Pace.Stopped {
        Path from = root.resolve("a");
        Path to = root.resolve("b");
        try (LogDirectories logs =
                LogDirectories.open(new FileDisk(), List.of(from, to), name -> OPTIONS, InstantSource.system(), 1)) {
            SegmentedLog log = (SegmentedLog) fill(logs.create(NAME, new UUID(1, 2), OPTIONS), 0);
            List<PartitionLog> moved = new ArrayList<>();
            AtomicInteger tasks = new AtomicInteger();
            logs.moves().begin(NAME, to);

            logs.moves()
                    .advance(
                            NAME,
                            Pace.UNLIMITED,
                            task -> {
                                if (tasks.incrementAndGet() == 2) {
                                    switch (event) {
                                        case "cancellation" -> logs.moves().drop(NAME);
                                        case "fault" -> log.fence(new StorageFault("Input/output error", null));
                                        default -> log.truncateTo(4);
                                    }
                                }
                                task.run();
                            },
                            moved::add);

            assertThat(tasks).hasValue(2);
            assertThat(moved).isEmpty();
            assertThat(from.resolve("t-0")).exists();
        }
    }
}
