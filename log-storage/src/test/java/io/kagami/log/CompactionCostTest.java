package io.kagami.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.CompactedView.Row;
import io.kagami.log.clean.Cleaned;
import io.kagami.log.clean.Compactor;
import io.kagami.log.clean.Keyed;
import io.kagami.log.clean.PlainRewriter;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.segment.Damage;
import io.kagami.log.segment.FileNames;
import io.kagami.log.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntUnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The bytes that compaction reads, and the guarantees that must not depend on reading more. */
class CompactionCostTest {
    private static final int MAP_KEYS = 1_800;
    private static final int BATCH_RECORDS = 20;
    private static final int SEGMENT_BYTES = 16_000;
    private static final Compactor.Limits LIMITS = new Compactor.Limits(24 * 2_000, 0.9, 2_048, 1 << 20);
    private static final LogOptions OPTIONS = new LogOptions(SEGMENT_BYTES, Long.MAX_VALUE, 4_096, 1 << 12)
            .with(new LogOptions.Compaction(true, 1_000, 0, Long.MAX_VALUE, 0));

    @TempDir
    Path root;

    private final CountingDisk disk = new CountingDisk();
    private final Set<Path> files = new HashSet<>();
    private LogDirectory directory;
    private SegmentedLog log;
    private long throttledBytes;

    @BeforeEach
    void create() {
        directory = FileLogDirectory.open(disk, root, name -> OPTIONS, InstantSource.system());
        log = (SegmentedLog) directory.create(new LogName("orders", 0), UUID.randomUUID(), OPTIONS);
    }

    @AfterEach
    void close() {
        directory.close();
    }

    private void append(int records, IntUnaryOperator key) {
        for (int first = 0; first < records; first += BATCH_RECORDS) {
            Keyed batch = Keyed.batch();
            for (int i = first; i < first + BATCH_RECORDS; i++) {
                batch.put("key-%06d".formatted(key.applyAsInt(i)), "v".repeat(30));
            }
            log.append(batch.build(), 0);
        }
    }

    /** Seals all records so far, and returns their bytes. */
    private long seal() {
        long bytes = log.view().sizeInBytes();
        log.append(
                Keyed.batch()
                        .put("filler-" + log.view().endOffset(), "v".repeat(SEGMENT_BYTES))
                        .build(),
                0);
        return bytes;
    }

    private Cleaned compact(long bound) throws Exception {
        Compactor compactor = new Compactor(new PlainRewriter(), bytes -> throttledBytes += bytes, LIMITS);
        return log.compact(compactor, 2_000, () -> bound, Runnable::run);
    }

    /** Returns the bytes that were read. */
    private long compactAll() throws Exception {
        log.forceSealed();
        long before = bytesRead();
        Cleaned last = compact(Long.MAX_VALUE);
        while (last.mapFull()) {
            last = compact(Long.MAX_VALUE);
        }
        assertThat(last.cleanedTo()).isEqualTo(log.view().segments().last().baseOffset());
        return bytesRead() - before;
    }

    private long bytesRead() throws IOException {
        try (Stream<Path> all = Files.list(root.resolve("orders-0"))) {
            all.forEach(file -> files.addAll(List.of(file, Path.of(file + FileNames.CLEANED))));
        }
        return files.stream().mapToLong(disk::bytesRead).sum();
    }

    /** For distinct keys, each of Kafka's rounds reads the dirty records that fit the map, and then the log up to their end. */
    private static long kafkaBytes(int records, long bytes) {
        long read = records;
        for (int end = MAP_KEYS; end < records + MAP_KEYS; end += MAP_KEYS) {
            read += Math.min(end, records);
        }
        return read * bytes / records;
    }

    @ParameterizedTest
    @CsvSource({"2700, 0.6", "28000, 0.3"})
    void distinctKeysAreReadAboutTwiceWhateverTheirNumber(int records, double shareOfKafka) throws Exception {
        append(records, key -> key);
        long bytes = seal();
        long read = compactAll();
        assertThat(read).isBetween(bytes, (long) (2.1 * bytes));
        assertThat(read).isLessThan((long) (shareOfKafka * kafkaBytes(records, bytes)));
        assertThat(CompactedView.uncommitted(log.view())).hasSize(records + 1);
    }

    @Test
    void segmentsThatLoseNothingAreReadOnceAndStay() throws Exception {
        append(1_500, key -> key);
        long bytes = seal();
        List<Segment> before = log.view().segments().all();
        assertThat(compactAll()).isBetween(bytes, bytes + 100);
        assertThat(log.view().segments().all()).isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 2_500, 5_000})
    void repeatedKeysLoseTheirEarlierRecordsAndAllBytesAreThrottled(int keys) throws Exception {
        append(10_000, record -> record % keys);
        long bytes = seal();
        List<Segment> before = log.view().segments().all();
        long read = compactAll();
        long written = log.view().segments().all().stream()
                .filter(segment -> !before.contains(segment))
                .mapToLong(Segment::size)
                .sum();
        assertThat(read).isLessThan(kafkaBytes(10_000, bytes));
        assertThat(throttledBytes).isGreaterThanOrEqualTo(read + written);
        assertThat(CompactedView.uncommitted(log.view()))
                .hasSize(keys + 1)
                .first()
                .extracting(Row::offset)
                .isEqualTo(10_000L - keys);
    }

    @Test
    void theSecondRoundKnowsTheKeysOfTheCleanPart() throws Exception {
        append(1_000, key -> key);
        seal();
        compactAll();
        append(4_000, record -> record < 3_000 ? 1_000 + record : record - 3_000);
        seal();
        compactAll();
        assertThat(CompactedView.uncommitted(log.view())).extracting(Row::key).doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @ValueSource(strings = {"intact", "missing", "damaged"})
    void aRoundEndsAtATransactionThatIsOpenAtItsBound(String snapshots) throws Exception {
        append(1_000, key -> 0);
        log.append(Keyed.batch().producer(5, 0, 0).transactional().put("a", "v").build(), 0);
        seal();
        long bound = log.view().endOffset();
        log.append(Keyed.marker(0, 0, 1_000, 5, 0, ControlRecord.COMMIT), 0);
        log.forceSealed();
        Path snapshot = FileNames.of(root.resolve("orders-0"), bound, FileNames.SNAPSHOT);
        switch (snapshots) {
            case "missing" -> Files.delete(snapshot);
            case "damaged" -> Files.write(snapshot, new byte[20]);
            default -> assertThat(snapshot).exists();
        }
        assertThat(compact(bound).cleanedTo()).isEqualTo(1_000);
    }

    /** The round ends inside the last segment, whose copy would show the damage only after the first has lost its record. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anAbortedBatchWithAChangedOffsetReplacesNothing(boolean resumed) throws Exception {
        log.appendMirrored(Keyed.batch()
                .offset(0)
                .put("a", "kept")
                .put("filler", "v".repeat(SEGMENT_BYTES))
                .build());
        log.appendMirrored(Keyed.batch().offset(2).put("b", "v").build());
        log.appendMirrored(Keyed.batch().offset(3).put("c", "v").build());
        Segment second = log.view().segments().last();
        int position = second.size();
        log.appendMirrored(Keyed.batch()
                .offset(12)
                .producer(5, 0, 0)
                .transactional()
                .put("a", "aborted")
                .build());
        log.appendMirrored(Keyed.marker(13, 0, 1_000, 5, 0, ControlRecord.ABORT));
        append(2 * BATCH_RECORDS, key -> key);
        seal();
        if (resumed) {
            assertThat(compact(3).cleanedTo()).isEqualTo(3);
        }
        byte[] bytes = Files.readAllBytes(second.path());
        // The compaction has kept the positions.
        ByteBuffer.wrap(bytes).putLong(position, 8);
        Files.write(second.path(), bytes);

        Compactor small =
                new Compactor(new PlainRewriter(), spent -> {}, new Compactor.Limits(24 * 10, 0.9, 2_048, 1 << 20));
        Segment first = log.view().segments().get(0);
        assertThatThrownBy(() -> log.compact(small, 2_000, () -> Long.MAX_VALUE, Runnable::run))
                .hasCauseInstanceOf(Damage.class);
        assertThat(log.view().segments().get(0)).isSameAs(first);
    }
}
