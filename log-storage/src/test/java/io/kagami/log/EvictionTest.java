package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.LogReader.Check;
import io.kagami.log.LogReader.Chunk;
import io.kagami.log.clean.Pace;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.ProducerSnapshot;
import io.kagami.log.disk.FileCheck;
import io.kagami.log.disk.FileDisk;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The log has 8 offsets, 2 per segment and 3 per leader epoch. A transaction has its only record at offset 1, and is aborted at offset 6. */
class EvictionTest {
    private static final LogName NAME = new LogName("orders", 0);
    private static final UUID ID = new UUID(1, 2);
    private static final InstantSource CLOCK = InstantSource.fixed(Instant.ofEpochMilli(10_000));
    private static final LogOptions OPTIONS = new LogOptions(200, Long.MAX_VALUE, 100, 1 << 12);
    private static final AbortedTxn ABORTED = new AbortedTxn(7, 1, 6);

    @TempDir
    Path temp;

    private Path root;
    private Path home;
    private LogDirectory directory;
    private PartitionLog log;

    @BeforeEach
    void create() {
        root = temp.resolve("logs");
        home = root.resolve(NAME.toString());
        directory = open(root);
        log = filled(directory);
    }

    @AfterEach
    void close() {
        directory.close();
    }

    private static LogDirectory open(Path root) {
        return FileLogDirectory.open(root, name -> OPTIONS, CLOCK);
    }

    private void reopen() {
        directory.close();
        directory = open(root);
        log = directory.get(NAME).orElseThrow();
    }

    private static ByteBuffer batchAt(long offset) {
        TestBatches.Builder batch =
                batch().offset(offset).epoch((int) offset / 3).timestamps(1000 + offset, 1000 + offset);
        if (offset == ABORTED.firstOffset()) {
            batch.producer(7, 0, 0).transactional();
        } else if (offset == ABORTED.lastOffset()) {
            batch.producer(7, 0, -1).transactional().control(ControlRecord.ABORT);
        }
        return batch.build();
    }

    private static PartitionLog filled(LogDirectory directory) {
        return fill(directory.create(NAME, ID, OPTIONS));
    }

    private static PartitionLog fill(PartitionLog log) {
        for (long offset = log.view().endOffset(); offset < 8; offset++) {
            log.appendMirrored(batchAt(offset));
        }
        log.force();
        return log;
    }

    /** The start, the local start and the end. */
    private static String offsets(PartitionLog log) {
        return log.view().startOffset() + " " + log.view().localStartOffset() + " "
                + log.view().endOffset();
    }

    private static ByteBuffer producersAt(PartitionLog log, long offset) {
        SegmentedLog whole = (SegmentedLog) log;
        try {
            return ProducerSnapshot.write(ProducerRebuild.before(
                    whole.chain().list().floor(offset),
                    whole.snapshots(),
                    whole.chain().list()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Fills the log again, and checks what it can know only from its earlier batches. */
    private static void assertHistory(PartitionLog log) {
        LogView view = fill(log).view();
        assertThat(view.damage()).isEmpty();
        for (long offset = view.startOffset(); offset < 8; offset++) {
            assertThat(view.epochAt(offset)).isEqualTo(offset / 3);
        }
        if (view.startOffset() <= ABORTED.firstOffset()) {
            assertThat(view.abortedIn(6, 8)).containsExactly(ABORTED);
            assertThat(log.producers().entry(7).lastSequence()).isZero();
        }
    }

    private static void assertNotLocal(ThrowingCallable call) {
        assertThatThrownBy(call).isInstanceOf(NotLocalException.class);
    }

    @Test
    void onlyTheLocalStartAndSizeChange() {
        long size = log.view().sizeInBytes();
        long rest = log.view().sizeFrom(4);
        log.evictBelow(2);
        log.evictBelow(5);
        log.evictBelow(3);
        for (int starts = 0; starts < 3; starts++) {
            assertThat(offsets(log)).isEqualTo("0 4 8");
            assertThat(log.view().sizeInBytes())
                    .isEqualTo(size)
                    .isEqualTo(log.view().sizeFrom(0));
            assertThat(log.view().localSizeInBytes()).isEqualTo(rest);
            assertThat(FileNames.of(home, 2, FileNames.LOG)).doesNotExist();
            assertHistory(log);
            reopen();
        }
    }

    @Test
    void whateverDependsOnEvictedBatchesFailsWithItsOwnType() {
        log.advanceStart(1);
        log.evictBelow(4);
        LogView view = log.view();
        assertNotLocal(() -> view.read(3, 8, 1000, true));
        assertNotLocal(() -> view.readForConsumer(1, 2, 1000, false));
        assertNotLocal(() -> view.batchAtOrAfter(1003));
        assertNotLocal(() -> view.abortedIn(0, 8));
        assertNotLocal(() -> view.endIfTruncated(3));
        assertNotLocal(() -> view.sizeFrom(3));
        assertThat(log.evictedPrefix().orElseThrow().range()).isEqualTo(view.evicted());
        assertThatThrownBy(() -> view.read(0, 8, 1000, true)).isInstanceOf(IllegalArgumentException.class);
        assertThat(LogReader.offsetAtOrAfter(view, 1004)).hasValue(4);
        assertThat(view.maxTimestamp()).contains(new LogView.TimestampOffset(1007, 7));
        assertThat(log.integrity().orElseThrow().needsRepair()).isFalse();
        log.truncateTo(4);
        assertNotLocal(() -> log.view().maxTimestamp());
    }

    @Test
    void theReaderTellsDeletedFromUnavailable() throws IOException {
        log.advanceStart(1);
        log.evictBelow(4);
        for (Check check : Check.values()) {
            LogReader reader = new LogReader(log::view, check, 1);
            assertThat(reader.read(0, 8)).isEqualTo(new LogReader.Deleted(0, 1));
            assertThat(reader.read(1, 8)).isInstanceOf(LogReader.Unavailable.class);
            assertNotLocal(() -> reader.scan(0, 8, batches -> true));
            try (Chunk chunk = reader.read(4, 8).orThrow();
                    Chunk end = reader.read(8, 9).orThrow()) {
                assertThat(chunk.bytes()).isEqualTo(batchAt(4));
                assertThat(chunk.aborted()).containsExactly(ABORTED);
                assertThat(end.isEmpty()).isTrue();
            }
        }
    }

    @Test
    void aScanOutlastsADeletionButNotAnEviction() throws IOException {
        LogReader reader = new LogReader(log::view, Check.ALL, 1);
        List<Long> seen = new ArrayList<>();
        assertThat(reader.scan(0, 5, batches -> {
                    log.advanceStart(3);
                    return seen.add(BatchHeader.baseOffset(batches, 0));
                }))
                .isEqualTo(5);
        assertThat(seen).containsExactly(0L, 3L, 4L);
        assertNotLocal(() -> reader.scan(3, 8, batches -> {
            log.evictBelow(6);
            return true;
        }));
    }

    @Test
    void aSalvageOfEvictedRecordsFailsAndLeavesNoFile() {
        log.evictBelow(4);
        assertNotLocal(() -> directory.salvage(NAME, 3, 8));
        assertThat(root.resolve("salvage/orders-0")).isEmptyDirectory();
        assertThat(directory.salvage(NAME, 4, 8).orElseThrow().bytes())
                .isEqualTo(log.view().localSizeInBytes());
    }

    @Test
    void theActiveAndSuspectSegmentsStay() {
        log.truncateTo(5);
        log.evictBelow(Long.MAX_VALUE);
        assertThat(offsets(log)).isEqualTo("0 4 5");
        fill(log).integrity().orElseThrow().suspect(4);
        log.evictBelow(Long.MAX_VALUE);
        assertThat(offsets(log)).isEqualTo("0 4 8");
    }

    @Test
    void evictionAndCompactionExcludeEachOther() {
        log.evictBelow(2);
        log.reconfigure(OPTIONS.with(new LogOptions.Compaction(true, 0, 0, Long.MAX_VALUE, 0)));
        log.evictBelow(4);
        assertThat(offsets(log)).isEqualTo("0 2 8");
        assertThat(log.dirty(CLOCK.millis(), 8)).isEmpty();
        log.advanceStart(2);
        assertThat(log.dirty(CLOCK.millis(), 8)).isPresent();
    }

    @Test
    void deletionsReachIntoAndBeyondTheEvictedRange() {
        log.evictBelow(4);
        log.deleteBelow(3);
        reopen();
        assertThat(offsets(log)).isEqualTo("3 4 8");
        log.reconfigure(OPTIONS.with(new LogOptions.Retention(true, 100, -1, 0)));
        assertThat(log.retain(1103, 8).startOffset()).isEqualTo(3);
        assertThat(log.retain(1104, 8).startOffset()).isEqualTo(4);
        assertThat(home.resolve(FileNames.EVICTED)).doesNotExist();
        reopen();
        assertThat(offsets(log)).isEqualTo("4 4 8");
        assertThat(log.view().sizeInBytes()).isEqualTo(log.view().localSizeInBytes());
    }

    @Test
    void aTruncationIntoTheEvictedRangeNeedsItsProducers() {
        ByteBuffer producers = producersAt(log, 2);
        log.evictBelow(4);
        EvictedRange rest = log.view().evicted().within(0, 2);
        assertNotLocal(() -> log.truncateTo(2));
        assertThatThrownBy(() -> log.restartAt(rest, ByteBuffer.allocate(20)))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> log.restartAt(EvictedRange.NONE, producers))
                .isInstanceOf(IllegalArgumentException.class);
        assertThat(offsets(log)).isEqualTo("0 4 8");

        log.restartAt(rest, producers);
        for (int starts = 0; starts < 2; starts++) {
            assertThat(offsets(log)).isEqualTo("0 2 2");
            assertThat(log.view().lastEpoch()).isZero();
            assertThat(log.view().lastStableOffset()).isEqualTo(1);
            reopen();
        }
        assertHistory(log);
    }

    @Test
    void aMissingSnapshotIsRebuiltBeforeItsBatchesGo() throws IOException {
        Files.delete(FileNames.of(home, 4, FileNames.SNAPSHOT));
        log.evictBelow(4);
        log.truncateTo(4);
        assertThat(log.producers().open()).isEqualTo(Map.of(7L, 1L));
    }

    /** Cuts the power before each change of the step, and returns the offsets of the recovered logs. */
    private Set<String> crashes(Function<PartitionLog, Runnable> prepareStep, String completed) throws IOException {
        Set<String> outcomes = new TreeSet<>();
        boolean cut = true;
        for (int changes = 0; cut; changes++) {
            Path before = Files.createTempDirectory(temp, "before");
            SimDisk disk = new SimDisk(before, new Random(changes));
            Runnable step = prepareStep.apply(filled(FileLogDirectory.open(disk, before, name -> OPTIONS, CLOCK)));
            disk.cutAfter(changes);
            try {
                step.run();
                cut = false;
            } catch (SimDisk.PowerCut expected) {
                cut = true;
            }
            Path after = Files.createTempDirectory(temp, "after");
            disk.crash(after);
            try (LogDirectory recovered = open(after)) {
                PartitionLog found = recovered.get(NAME).orElseThrow();
                outcomes.add(offsets(found));
                if (!cut) {
                    assertThat(offsets(found)).isEqualTo(completed);
                }
                assertHistory(found);
            }
        }
        return outcomes;
    }

    private Set<String> crashesAfterEviction(Consumer<PartitionLog> step, String completed) throws IOException {
        return crashes(
                each -> {
                    each.evictBelow(4);
                    return () -> step.accept(each);
                },
                completed);
    }

    @Test
    void anEvictionIsAtomic() throws IOException {
        assertThat(crashes(each -> () -> each.evictBelow(4), "0 4 8")).containsOnly("0 0 8", "0 4 8");
        assertThat(crashesAfterEviction(each -> each.evictBelow(6), "0 6 8")).containsOnly("0 4 8", "0 6 8");
    }

    @Test
    void aCrashOfARestartLeavesTheNewLogOrAShorterOldOne() throws IOException {
        ByteBuffer atTwo = producersAt(log, 2);
        ByteBuffer atSix = producersAt(log, 6);
        log.evictBelow(6);
        EvictedRange range = log.view().evicted();
        assertThat(crashesAfterEviction(each -> each.restartAt(range.within(0, 2), atTwo), "0 2 2"))
                .isSubsetOf("0 4 8", "0 4 6", "0 4 4", "0 2 2");
        assertThat(crashes(
                        each -> {
                            each.truncateTo(1);
                            return () -> each.restartAt(range, atSix);
                        },
                        "0 6 6"))
                .isSubsetOf("0 0 1", "0 0 0", "0 6 6");
    }

    @Test
    void aCrashOfARemovalDoesNotLookLikeDamage() throws IOException {
        assertThat(crashesAfterEviction(each -> each.truncateTo(0), "0 0 0"))
                .isSubsetOf("0 4 8", "0 4 6", "0 4 4", "0 0 0");
        assertThat(crashesAfterEviction(each -> each.deleteBelow(6), "6 6 8")).isSubsetOf("0 4 8", "4 4 8", "6 6 8");
    }

    @Test
    void aLostFirstSegmentIsNotTakenForEvicted() throws IOException {
        log.evictBelow(2);
        Files.delete(FileNames.of(home, 2, FileNames.LOG));
        reopen();
        assertThat(offsets(log)).isEqualTo("0 2 8");
        assertThat(log.view().damage()).containsExactly(DamagedRange.pending(2, 4));
    }

    @Test
    void aCorruptCheckpointNeverTurnsIntoADeletion() throws IOException, Pace.Stopped {
        log.evictBelow(4);
        Path file = Files.writeString(home.resolve(FileNames.EVICTED), "0\n0\n");
        reopen();
        assertThat(offsets(log)).isEqualTo("0 4 8");
        FileCheck check = new FileCheck();
        directory.scrubFiles(check, Pace.UNLIMITED);
        assertThat(check.repaired()).contains(file);

        Files.writeString(file, "");
        Files.writeString(home.resolve(FileNames.EVICTED + ".copy"), "");
        reopen();
        assertThat(log.offline()).isTrue();
    }

    @Test
    void aMissingCheckpointNeverTurnsIntoADeletion() throws IOException {
        log.evictBelow(4);
        Files.delete(home.resolve(FileNames.EVICTED));
        Files.delete(home.resolve(FileNames.EVICTED + ".copy"));
        reopen();
        assertThat(log.offline()).isTrue();
    }

    @Test
    void everyUseOfADamagedBoundarySnapshotTakesItsCopy() throws IOException, Pace.Stopped {
        log.evictBelow(4);
        LogPrefix prefix = log.evictedPrefix().orElseThrow();
        Path file = Files.writeString(FileNames.of(home, 4, FileNames.SNAPSHOT), "damage");
        assertThat(log.evictedPrefix()).contains(prefix);
        FileCheck check = new FileCheck();
        directory.scrubFiles(check, Pace.UNLIMITED);
        assertThat(check.repaired()).contains(file);

        Files.writeString(file, "damage");
        LogIntegrity integrity = log.integrity().orElseThrow();
        integrity.scrub(0, Pace.UNLIMITED, Runnable::run);
        assertThat(integrity.repair(List::of, Pace.UNLIMITED, Runnable::run).rebuiltSegments())
                .isOne();
        assertThat(ByteBuffer.wrap(Files.readAllBytes(file))).isEqualTo(prefix.producers());

        Files.writeString(file, "damage");
        log.truncateTo(4);
        assertHistory(log);

        Files.delete(file);
        reopen();
        log.truncateTo(4);
        assertHistory(log);
    }

    @Test
    void withoutAnyBoundarySnapshotNoTransactionIsForgotten() throws IOException {
        log.evictBelow(4);
        Files.writeString(FileNames.of(home, 4, FileNames.SNAPSHOT), "damage");
        Files.writeString(FileNames.of(home, 4, FileNames.SNAPSHOT + ".copy"), "damage");
        FileCheck check = new FileCheck();
        ((SegmentedLog) log).eviction().scrub(check);
        assertThat(check.unrepaired()).hasSize(1);
        assertThatThrownBy(log::evictedPrefix).isInstanceOf(StorageFault.class);
        assertThatThrownBy(() -> log.truncateTo(4)).isInstanceOf(StorageFault.class);
        reopen();
        assertThat(log.offline()).isTrue();
    }

    @Test
    void aLostMarkerStillAbortsAnEvictedRecord() throws IOException {
        log.evictBelow(6);
        Files.delete(FileNames.of(home, 6, FileNames.LOG));
        reopen();
        assertThat(offsets(log)).isEqualTo("0 6 8");
        assertThat(log.view().damage()).isNotEmpty();
        assertThat(log.view().abortedIn(6, 8))
                .extracting(AbortedTxn::firstOffset)
                .containsExactly(1L);
    }

    @Test
    void aPrefixBringsItsRemovedOffset() {
        log.evictBelow(4);
        log.restartAt(log.evictedPrefix().orElseThrow(), 7);
        reopen();
        assertThat(log.view().removals().endOffset()).isEqualTo(4);
        assertHistory(log);
    }

    @Test
    void anOfflineTrimLeavesTheLogAlone() throws IOException {
        log.evictBelow(2);
        directory.close();
        try (OfflineTrim trim = new OfflineTrim(new FileDisk(), root)) {
            assertThat(trim.plan(NAME.topic(), 1)).isEmpty();
        }
        directory = open(root);
    }

    @Test
    void theEvictedRangeMovesToAnotherDirectory() throws Pace.Stopped {
        List<Path> roots = List.of(temp.resolve("a"), temp.resolve("b"));
        try (LogDirectories logs = LogDirectories.open(new FaultyDisk(), roots, name -> OPTIONS, CLOCK, 1)) {
            filled(logs).evictBelow(4);
            logs.moves().begin(NAME, roots.get(1));
            boolean moved = false;
            while (!moved) {
                moved = logs.moves().advance(NAME, Pace.UNLIMITED, Runnable::run, each -> {});
            }
            assertThat(offsets(logs.get(NAME).orElseThrow())).isEqualTo("0 4 8");
        }
        try (LogDirectory target = open(roots.get(1))) {
            PartitionLog moved = target.get(NAME).orElseThrow();
            moved.truncateTo(4);
            assertThat(offsets(moved)).isEqualTo("0 4 4");
            assertHistory(moved);
        }
    }

    @Test
    void withoutTheProducersOfItsEvictedRangeALogStaysOffline() throws IOException {
        log.evictBelow(4);
        directory.close();
        FileDisk disk = new FileDisk();
        ResumeCheckpoint.delete(disk, home);
        for (Path file : disk.list(home)) {
            if (file.getFileName().toString().contains(FileNames.SNAPSHOT)) {
                disk.delete(file);
            }
        }
        directory = open(root);
        assertThat(directory.get(NAME).orElseThrow().fault()).isPresent();
    }
}
