package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Segments lose their descriptors and mappings when they are idle or too many, and get them back on demand. */
class OpenFilesTest {
    private static final int FILES = 64;
    private static final LogOptions OPTIONS = new LogOptions(1 << 20, Long.MAX_VALUE, 1, 1 << 16);

    @TempDir
    Path root;

    private final MeteredDisk disk = new MeteredDisk(FILES);
    private FileLogDirectory directory;

    @BeforeEach
    void open() {
        directory = FileLogDirectory.open(disk, root, name -> OPTIONS, InstantSource.system());
    }

    @AfterEach
    void closeLeavesNothingOpen() {
        directory.close();
        assertNothingOpen();
    }

    private void assertNothingOpen() {
        assertThat(disk.files).hasValue(0);
        assertThat(disk.mappings).hasValue(0);
    }

    private PartitionLog create(int partition) {
        PartitionLog log = directory.create(new LogName("t", partition), new UUID(1, 2), OPTIONS);
        append(log);
        append(log);
        return log;
    }

    private static ByteBuffer batchAt(long offset) {
        return batch().offset(offset).epoch(1).build();
    }

    private static void append(PartitionLog log) {
        log.appendMirrored(batchAt(log.view().endOffset()));
    }

    private static void assertReads(LogView view, long offset) throws IOException {
        try (LogSlice slice = view.read(offset, offset + 1, 1, true).orElseThrow()) {
            assertThat(slice.read()).isEqualTo(batchAt(offset));
        }
    }

    private void idle() {
        directory.checkpoint();
        directory.checkpoint();
    }

    private Path segmentFile() {
        return FileNames.of(root.resolve("t-0"), 0, FileNames.LOG);
    }

    @Test
    void anIdleLogClosesItsFilesAndContinuesLater() throws IOException {
        PartitionLog log = create(0);
        assertThat(disk.mappings).hasValue(2);
        idle();
        assertNothingOpen();
        append(log);
        idle();
        log.force();
        idle();
        log.truncateTo(2);
        idle();
        assertReads(log.view(), 1);
    }

    @Test
    void moreLogsThanDescriptorsAreWrittenWithoutAnFsyncAndRestart() throws IOException {
        List<PartitionLog> logs =
                IntStream.range(0, 2 * FILES).mapToObj(this::create).toList();
        disk.fsyncs.set(0);
        logs.forEach(OpenFilesTest::append);
        assertThat(disk.fsyncs).hasValue(0);
        assertThat(disk.files).hasValue(FILES / 2);
        directory.close();
        open();
        assertThat(directory.logs()).hasSameSizeAs(logs);
        for (PartitionLog log : directory.logs()) {
            assertReads(log.view(), 2);
        }
    }

    @Test
    void oneFetchOfAllLogsLeavesDescriptorsForWritersAndOtherFetches() throws IOException {
        List<PartitionLog> logs =
                IntStream.range(0, FILES + 1).mapToObj(this::create).toList();
        List<LogSlice> slices = new ArrayList<>();
        logs.forEach(log -> log.view().read(0, 2, 1 << 20, false).ifPresent(slices::add));
        assertThat(slices).hasSizeBetween(FILES / 2, FILES * 3 / 4);
        logs.forEach(OpenFilesTest::append);
        assertReads(logs.get(FILES).view(), 2);
        slices.forEach(LogSlice::close);
        logs.forEach(log -> log.view().read(0, 2, 1 << 20, false).orElseThrow().close());
    }

    @Test
    void aSliceOutlivesEvictionAndTheDeletionOfItsLog() throws IOException {
        PartitionLog log = create(0);
        try (LogSlice slice = log.view().read(0, 1, 1, true).orElseThrow()) {
            idle();
            directory.delete(log.name());
            directory.removeDeleted();
            idle();
            assertThat(slice.read()).isEqualTo(batchAt(0));
        }
    }

    @Test
    void anOlderViewReadsASegmentThatWasClosedWhenItWasDeleted() throws IOException {
        PartitionLog log = create(0);
        log.reconfigure(new LogOptions(14, Long.MAX_VALUE, 1, 1 << 16));
        append(log);
        idle();
        assertNothingOpen();
        LogView older = log.view();
        log.deleteBelow(2);
        directory.removeDeleted();
        assertReads(older, 1);
    }

    @Test
    void anOlderViewDoesNotOpenTheFileOfASuccessor() {
        PartitionLog log = create(0);
        LogView older = log.view();
        idle();
        log.restartAt(0);
        append(log);
        append(log);
        assertThatThrownBy(() -> assertReads(older, 0)).isInstanceOf(StaleViewException.class);
    }

    @Test
    void aWriteBackThatFailedWhileTheFileWasClosedFailsTheNextFlush() throws IOException {
        PartitionLog log = create(0);
        idle();
        byte[] bytes = Files.readAllBytes(segmentFile());
        bytes[bytes.length - 1] ^= 1;
        Files.write(segmentFile(), bytes);
        append(log);
        assertThatThrownBy(log::force).isInstanceOf(StorageFault.class);
        assertThat(log.offline()).isTrue();
        assertThat(((SegmentedLog) log).recoveryPoint()).isZero();
    }

    @Test
    void aLargeUnflushedTailIsFlushedBeforeItsFileIsClosed() {
        SegmentedLog log = (SegmentedLog) create(0);
        log.appendMirrored(batch().offset(2).epoch(1).valueBytes(300_000).build());
        directory.checkpoint();
        assertThat(log.recoveryPoint()).isZero();
        idle();
        assertThat(log.recoveryPoint()).isEqualTo(3);
        assertNothingOpen();
    }

    @Test
    void aFileThatDisappearedWhileClosedIsNotCreatedAgain() throws IOException {
        PartitionLog log = create(0);
        idle();
        Files.delete(segmentFile());
        assertThatThrownBy(() -> append(log)).isInstanceOf(StorageFault.class);
        assertThat(segmentFile()).doesNotExist();
    }

    @Test
    void evictionRacesWithAppendsReadsAndFlushes() throws IOException {
        PartitionLog log = create(0);
        CompletableFuture<Void> writer =
                CompletableFuture.runAsync(() -> IntStream.range(0, 2_000).forEach(i -> {
                    append(log);
                    disk.cache(root).evictIdle();
                }));
        while (!writer.isDone()) {
            LogView view = log.view();
            assertReads(view, view.endOffset() - 1);
            disk.cache(root).evictIdle();
            disk.cache(root).evictIdle();
            log.force();
        }
        writer.join();
        assertReads(log.view(), 2_001);
    }
}
