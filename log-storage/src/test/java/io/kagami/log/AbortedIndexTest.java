package io.kagami.log;

import static io.kagami.log.segment.AbortedTxnIndex.ENTRY_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.clean.Cleaned;
import io.kagami.log.clean.CleaningFailed;
import io.kagami.log.clean.Compactor;
import io.kagami.log.clean.Keyed;
import io.kagami.log.clean.Pace;
import io.kagami.log.clean.PlainRewriter;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A log of three segments, whose transaction indexes have several blocks. */
class AbortedIndexTest {
    private static final LogName NAME = new LogName("t", 0);
    private static final long NOW_MS = 1_000;
    private static final int BATCHES = 14_000;
    private static final long SLOW_PRODUCER = 99;
    private static final LogOptions OPTIONS = new LogOptions(400_000, Long.MAX_VALUE, 4096, 1 << 16)
            .with(new LogOptions.Compaction(true, 1_000, 0, Long.MAX_VALUE, 0.01));

    @TempDir
    Path root;

    private final MeteredDisk disk = new MeteredDisk(64);
    private final Random random = new Random(1);
    private final Map<Long, Long> firstOffsets = new HashMap<>();
    private final List<AbortedTxn> aborted = new ArrayList<>();
    private FileLogDirectory directory;
    private PartitionLog log;

    enum Fault {
        MISSING,
        SHORTENED,
        ALTERED,
        FIRST_ENTRY_REMOVED
    }

    @BeforeEach
    void fill() {
        open();
        log = directory.create(NAME, new UUID(1, 2), OPTIONS);
        for (int i = 0; i < BATCHES; i++) {
            // One transaction begins in the first segment and is aborted in the second.
            boolean slow = i == 1_000 || i == 9_000;
            beginOrEnd(slow ? SLOW_PRODUCER : random.nextInt(5), slow || random.nextInt(10) > 0);
        }
    }

    @AfterEach
    void close() {
        directory.close();
        assertThat(disk.files).hasValue(0);
    }

    private void open() {
        directory =
                FileLogDirectory.open(disk, root, name -> OPTIONS, InstantSource.fixed(Instant.ofEpochMilli(NOW_MS)));
        log = directory.get(NAME).orElse(null);
    }

    private void beginOrEnd(long producer, boolean abort) {
        long offset = log.view().endOffset();
        Long first = firstOffsets.remove(producer);
        if (first == null) {
            firstOffsets.put(producer, offset);
            Keyed batch = Keyed.batch().offset(offset).epoch(0).at(NOW_MS).producer(producer, 0, 0);
            log.appendMirrored(batch.transactional().put("k" + offset, "v").build());
            return;
        }
        log.appendMirrored(
                Keyed.marker(offset, 0, NOW_MS, producer, 0, abort ? ControlRecord.ABORT : ControlRecord.COMMIT));
        if (abort) {
            aborted.add(new AbortedTxn(producer, first, offset));
        }
    }

    private List<AbortedTxn> expected(long from, long to, int countMax) {
        return aborted.stream()
                .filter(each -> each.lastOffset() >= from && each.firstOffset() < to)
                .sorted(Comparator.comparingLong(AbortedTxn::firstOffset))
                .limit(countMax)
                .toList();
    }

    private void assertSearches() {
        LogView view = log.view();
        assertThat(view.abortedCount()).isEqualTo(aborted.size());
        assertThat(view.abortedIn(0, BATCHES)).isEqualTo(expected(0, BATCHES, BATCHES));
        for (int i = 0; i < 30; i++) {
            long from = random.nextLong(view.endOffset());
            long to = from + random.nextInt(4_000);
            int countMax = random.nextInt(1, 2_000);
            assertThat(view.abortedIn(from, to, countMax)).isEqualTo(expected(from, to, countMax));
        }
    }

    private void closeIdleFiles() {
        for (int i = 0; i < 4; i++) {
            directory.checkpoint();
        }
        assertThat(disk.files).hasValue(0);
    }

    private Path firstIndex() {
        return FileNames.of(root.resolve("t-0"), 0, FileNames.TXN_INDEX);
    }

    private void inject(Fault fault) throws IOException {
        byte[] bytes = Files.readAllBytes(firstIndex());
        switch (fault) {
            case MISSING -> Files.delete(firstIndex());
            case SHORTENED -> Files.write(firstIndex(), Arrays.copyOf(bytes, 1_500 * ENTRY_BYTES));
            case FIRST_ENTRY_REMOVED -> Files.write(firstIndex(), Arrays.copyOfRange(bytes, ENTRY_BYTES, bytes.length));
            case ALTERED ->
                Files.write(
                        firstIndex(),
                        ByteBuffer.wrap(bytes)
                                .putLong(1_100 * ENTRY_BYTES + 2, 77)
                                .array());
        }
    }

    private Cleaned compact() throws CleaningFailed, Pace.Stopped {
        Compactor.Limits limits = new Compactor.Limits(1 << 20, 0.9, 1 << 16, 1 << 20);
        Compactor compactor = new Compactor(new PlainRewriter(), Pace.UNLIMITED, limits);
        return log.compact(compactor, NOW_MS, () -> Long.MAX_VALUE, Runnable::run);
    }

    @Test
    void searchesGiveTheSameAfterARestart() {
        assertSearches();
        directory.close();
        open();
        beginOrEnd(7, true);
        beginOrEnd(7, true);
        assertSearches();
    }

    @Test
    void aFetchOpensOnlyTheSegmentsWithItsMarkers() {
        closeIdleFiles();
        LogView view = log.view();
        try (LogSlice slice = view.read(100, 300, 1 << 20, true).orElseThrow()) {
            assertThat(view.abortedIn(slice)).isEqualTo(expected(100, 300, BATCHES));
        }
        assertThat(disk.files).as("one log file and its transaction index").hasValue(2);

        try (LogSlice slice = view.read(1_000, BATCHES, 1, true).orElseThrow()) {
            assertThat(view.abortedIn(slice))
                    .isEqualTo(expected(1_000, 1_001, BATCHES))
                    .contains(new AbortedTxn(SLOW_PRODUCER, 1_000, 9_000));
        }
        assertThat(disk.files).hasValue(4);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("full")
    void damageFailsReadsAndCompactionUntilARecoveryRebuildsTheIndex(Fault fault) throws IOException {
        closeIdleFiles();
        byte[] intact = Files.readAllBytes(firstIndex());
        inject(fault);

        assertThatThrownBy(this::compact).isInstanceOf(CleaningFailed.class);
        assertThatThrownBy(() -> log.view().abortedIn(0, BATCHES))
                .isInstanceOfSatisfying(
                        StorageFault.class, e -> assertThat(e.isDamage()).isTrue());
        assertThat(log.integrity().orElseThrow().needsRepair()).isTrue();

        directory.close();
        Files.deleteIfExists(root.resolve(".kafka_cleanshutdown"));
        open();
        assertThat(Files.readAllBytes(firstIndex())).isEqualTo(intact);
        assertThat(root.resolve("t-0")).isDirectoryNotContaining("glob:**.tmp");
        assertSearches();
    }

    @Test
    void aTruncationMakesAnOlderViewStaleAndIsNoDamage() {
        LogView before = log.view();
        try (LogSlice slice = before.read(3_000, 4_000, 1 << 20, true).orElseThrow()) {
            log.truncateTo(3_500);
            assertThatThrownBy(() -> before.abortedIn(3_000, 4_000)).isInstanceOf(StaleViewException.class);
            assertThatThrownBy(() -> before.abortedIn(slice)).isInstanceOf(StaleViewException.class);
        }
        aborted.removeIf(each -> each.lastOffset() >= 3_500);
        beginOrEnd(7, true);
        beginOrEnd(7, true);
        assertSearches();
    }

    @Test
    void compactionRemovesExactlyTheAbortedRecords() throws Exception {
        List<CompactedView.Row> committed = CompactedView.committed(log.view());

        long end = compact().cleanedTo();

        assertThat(end).isGreaterThan(10_000);
        assertThat(CompactedView.uncommitted(log.view()).stream().filter(row -> row.offset() < end))
                .isEqualTo(committed.stream().filter(row -> row.offset() < end).toList());
        assertSearches();
    }
}
