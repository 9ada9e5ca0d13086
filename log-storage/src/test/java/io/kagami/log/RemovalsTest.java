package io.kagami.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.clean.CleaningFailed;
import io.kagami.log.clean.Compactor;
import io.kagami.log.clean.Keyed;
import io.kagami.log.clean.Pace;
import io.kagami.log.clean.PlainRewriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A log never forgets that it lacks a tombstone. */
class RemovalsTest {
    private static final LogName NAME = new LogName("orders", 0);
    private static final InstantSource CLOCK = InstantSource.fixed(Instant.ofEpochMilli(1_000_000));
    private static final LogOptions OPTIONS = new LogOptions(400, Long.MAX_VALUE, 100, 1 << 12)
            .with(new LogOptions.Compaction(true, 1_000, 0, Long.MAX_VALUE, 0.01));

    @TempDir
    Path temp;

    /** The next compaction removes the tombstone at offset 1. */
    private static PartitionLog withExpiredTombstone(LogDirectory directory) {
        PartitionLog log = directory.create(NAME, new UUID(1, 2), OPTIONS);
        log.append(Keyed.batch().at(1).put("gone", "value").build(), 0);
        log.append(Keyed.batch().at(1).remove("gone").build(), 0);
        fill(log);
        compact(log, 1_000, Long.MAX_VALUE);
        fill(log);
        log.force();
        assertThat(log.view().removals().endOffset()).isZero();
        return log;
    }

    private static void fill(PartitionLog log) {
        for (int i = 0; i < 3; i++) {
            log.append(Keyed.batch().at(1).put("filler", "x".repeat(150)).build(), 0);
        }
    }

    private static void compact(PartitionLog log, long nowMs, long removalBound) {
        Compactor compactor =
                new Compactor(new PlainRewriter(), Pace.UNLIMITED, new Compactor.Limits(1 << 12, 0.9, 512, 1 << 20));
        try {
            log.compact(compactor, nowMs, () -> Long.MAX_VALUE, () -> removalBound, Runnable::run);
        } catch (CleaningFailed | Pace.Stopped e) {
            throw new AssertionError(e);
        }
    }

    private static boolean hasTombstone(LogView view) throws IOException {
        return CompactedView.uncommitted(view).stream().anyMatch(row -> row.offset() == 1);
    }

    @Test
    @Tag("full")
    void notAfterAPowerFailureAtAnyPointOfTheRemoval() throws IOException {
        int removed = 0;
        boolean cut = true;
        for (int changes = 0; cut; changes++) {
            Path root = Files.createDirectory(temp.resolve("before" + changes));
            SimDisk disk = new SimDisk(root, new Random(changes));
            PartitionLog log = withExpiredTombstone(FileLogDirectory.open(disk, root, name -> OPTIONS, CLOCK));
            disk.cutAfter(changes);
            try {
                compact(log, 5_000, Long.MAX_VALUE);
                cut = false;
            } catch (SimDisk.PowerCut expected) {
                cut = true;
            }
            Path after = Files.createDirectory(temp.resolve("after" + changes));
            disk.crash(after);
            try (LogDirectory recovered = FileLogDirectory.open(after, name -> OPTIONS, CLOCK)) {
                LogView view = recovered.get(NAME).orElseThrow().view();
                if (!hasTombstone(view)) {
                    assertThat(view.removals().endOffset()).isEqualTo(2);
                    removed++;
                }
            }
        }
        assertThat(removed).isGreaterThan(1);
    }

    @Test
    void notAfterAMoveToAnotherDirectory() throws Pace.Stopped {
        List<Path> roots = List.of(temp.resolve("a"), temp.resolve("b"));
        try (LogDirectories logs = LogDirectories.open(new FaultyDisk(), roots, name -> OPTIONS, CLOCK, 1)) {
            compact(withExpiredTombstone(logs), 5_000, Long.MAX_VALUE);
            logs.moves().begin(NAME, roots.get(1));
            boolean moved = false;
            while (!moved) {
                moved = logs.moves().advance(NAME, Pace.UNLIMITED, Runnable::run, log -> {});
            }
        }
        try (LogDirectories logs = LogDirectories.open(new FaultyDisk(), roots, name -> OPTIONS, CLOCK, 1)) {
            assertThat(logs.rootOf(NAME)).contains(roots.get(1));
            assertThat(logs.get(NAME).orElseThrow().view().removals().endOffset())
                    .isEqualTo(2);
        }
    }

    @Test
    void aCompactionThatIsAbandonedHalfwayShowsHowFarItHasReplacedRecords() throws CleaningFailed, Pace.Stopped {
        try (LogDirectory directory = FileLogDirectory.open(temp, name -> OPTIONS, CLOCK)) {
            PartitionLog log = directory.create(NAME, new UUID(1, 2), OPTIONS);
            fill(log);
            fill(log);
            log.force();
            long bytes = log.view().sizeInBytes();
            log.compact(
                    new Compactor(
                            new PlainRewriter(), Pace.UNLIMITED, new Compactor.Limits(1 << 12, 0.9, 512, 1 << 20)),
                    1_000,
                    () -> log.view().sizeInBytes() < bytes ? 0 : Long.MAX_VALUE,
                    Runnable::run);

            assertThat(log.view().compactedTo()).isEqualTo(-1);
            assertThat(log.view().replacedTo()).isEqualTo(5);
            log.truncateTo(3);
            assertThat(log.view().replacedTo()).isEqualTo(3);
        }
    }

    @Test
    void theBoundKeepsATombstoneAndAnEmptiedLogLacksNone() throws IOException {
        try (LogDirectory directory = FileLogDirectory.open(temp, name -> OPTIONS, CLOCK)) {
            PartitionLog log = withExpiredTombstone(directory);
            compact(log, 5_000, 1);
            assertThat(hasTombstone(log.view())).isTrue();
            fill(log);
            compact(log, 5_000, 2);
            assertThat(hasTombstone(log.view())).isFalse();
            log.restartAt(0);
            fill(log);
        }
        try (LogDirectory directory = FileLogDirectory.open(temp, name -> OPTIONS, CLOCK)) {
            assertThat(directory.get(NAME).orElseThrow().view().removals().endOffset())
                    .isZero();
        }
    }
}
