package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.ProducerTable;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileDisk;
import io.kagami.log.segment.FileNames;
import io.kagami.log.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A truncation reads about as much as it removes, and leaves the log as if the removed batches had never been appended. */
class TruncationCostTest {
    private static final LogName NAME = new LogName("t", 0);
    private static final LogOptions OPTIONS = new LogOptions(1 << 30, Long.MAX_VALUE, 4096, 1 << 20);
    private static final int MIB = 1 << 20;

    private final CountingDisk disk = new CountingDisk();
    private final List<ByteBuffer> batches = new ArrayList<>();
    private final Random random = new Random(1);

    @TempDir
    private Path root;

    private FileLogDirectory directory;
    private int epoch;

    enum Restart {
        NONE,
        CLEAN,
        KILLED
    }

    @BeforeEach
    void open() {
        directory = open(disk, root.resolve("truncated"));
    }

    @AfterEach
    void close() {
        directory.close();
    }

    private static FileLogDirectory open(Disk disk, Path path) {
        FileLogDirectory opened =
                FileLogDirectory.open(disk, path, name -> OPTIONS, InstantSource.fixed(Instant.ofEpochMilli(0)));
        if (opened.get(NAME).isEmpty()) {
            opened.create(NAME, new UUID(1, 2), OPTIONS);
        }
        return opened;
    }

    private SegmentedLog log() {
        return (SegmentedLog) directory.get(NAME).orElseThrow();
    }

    private void restart(Restart how) {
        if (how == Restart.CLEAN) {
            directory.close();
        } else if (how == Restart.KILLED) {
            CrashTest.abandon(directory);
        }
        if (how != Restart.NONE) {
            open();
        }
    }

    /** Interleaved transactions of five producers, with timestamps that often go back. */
    private void append(int bytes) {
        append(bytes, 500);
    }

    private void append(int bytes, int valueBytes) {
        for (int appended = 0; appended < bytes; ) {
            epoch += random.nextInt(500) == 0 ? 1 : 0;
            long timestampMs = 1_000L + batches.size() + random.nextInt(40);
            TestBatches.Builder next = batch().offset(log().view().endOffset())
                    .epoch(epoch)
                    .timestamps(timestampMs, timestampMs)
                    .transactional();
            ByteBuffer built = random.nextInt(3) == 0
                    ? next.producer(random.nextInt(5), 0, -1)
                            .control(random.nextInt(2))
                            .build()
                    : next.producer(random.nextInt(5), 0, batches.size() * 3)
                            .records(1 + random.nextInt(3))
                            .valueBytes(valueBytes)
                            .build();
            batches.add(built);
            appended += built.remaining();
            log().appendMirrored(built.duplicate());
        }
    }

    /** Removes at least so many bytes, and returns how many it has read from all files of the log. */
    private long truncate(int bytes) throws IOException {
        long offset = 0;
        for (int removed = 0; removed < bytes; ) {
            ByteBuffer last = batches.remove(batches.size() - 1);
            removed += last.remaining();
            offset = BatchHeader.lastOffset(last, 0);
        }
        long before = bytesRead();
        log().truncateTo(offset);
        return bytesRead() - before;
    }

    private long bytesRead() throws IOException {
        try (Stream<Path> files = Files.list(log().chain().directory())) {
            return files.mapToLong(disk::bytesRead).sum();
        }
    }

    private void assertAsIfOnlyAppended() throws IOException {
        ProducerTable producers = new ProducerTable();
        batches.forEach(each -> producers.onBatch(each, 0, ControlRecord.of(each, 0)));
        assertThat(log().producers()).isEqualTo(producers);

        FileLogDirectory other = open(new FileDisk(), Files.createTempDirectory(root, "appended"));
        try {
            SegmentedLog expected = (SegmentedLog) other.get(NAME).orElseThrow();
            expected.appendMirrored(TestBatches.join(batches.toArray(ByteBuffer[]::new)));
            Segment segment = log().chain().active();
            assertThat(log().view().endOffset()).isEqualTo(expected.view().endOffset());
            assertThat(log().epochs().entries()).isEqualTo(expected.epochs().entries());
            assertThat(segment.latest()).isEqualTo(expected.chain().active().latest());
            assertThat(segment.bytesSinceEntry())
                    .isEqualTo(expected.chain().active().bytesSinceEntry());
            assertThat(segment.integrity().digest())
                    .isEqualTo(expected.chain().active().integrity().digest());
            assertThat(segment.integrity().expected().aborts())
                    .isEqualTo(expected.chain().active().integrity().expected().aborts());
            for (String kind : List.of(FileNames.INDEX, FileNames.TIME_INDEX, FileNames.TXN_INDEX)) {
                assertThat(Files.mismatch(fileOf(log(), kind), fileOf(expected, kind)))
                        .as(kind)
                        .isEqualTo(-1);
            }
        } finally {
            other.close();
        }
    }

    private static Path fileOf(SegmentedLog log, String kind) {
        return FileNames.of(log.chain().directory(), 0, kind);
    }

    @ParameterizedTest
    @EnumSource
    void removingOneBatchOfALargeSegmentReadsLittle(Restart before) throws IOException {
        append(12 * MIB);
        restart(before);

        assertThat(truncate(1)).isLessThan(MIB);

        assertAsIfOnlyAppended();
    }

    @Test
    void aDeeperTruncationReadsASmallMultipleOfWhatItRemoves() throws IOException {
        append(16 * MIB);

        assertThat(truncate(MIB)).isLessThan(5L * MIB);

        assertAsIfOnlyAppended();
    }

    @Test
    void repeatedTruncationsAndKillsLeaveEveryDerivedStateExact() throws IOException {
        append(2 * MIB);
        for (int round = 0; round < 12; round++) {
            truncate(1 + random.nextInt(round % 2 == 0 ? 10_000 : 400_000));
            assertAsIfOnlyAppended();
            append(random.nextInt(600_000));
            restart(round % 3 == 0 ? Restart.KILLED : Restart.NONE);
        }
        truncate(20_000);
        restart(Restart.KILLED);
        assertAsIfOnlyAppended();
    }

    @Test
    void aSnapshotOfRemovedBatchesIsNotUsedWhenTheirOffsetsReturn() throws IOException {
        append(RecentSnapshots.INTERVAL_BYTES + 10_000);
        long end = log().view().endOffset();
        truncate(50_000);
        assertThat(log().snapshots().recent().floor(end)).isEmpty();
        while (log().view().endOffset() < end) {
            append(1, 1);
        }

        truncate(1);

        assertAsIfOnlyAppended();
    }

    @ParameterizedTest
    @ValueSource(strings = {FileNames.INDEX, FileNames.TIME_INDEX})
    void aMissingIndexIsRebuilt(String kind) throws IOException {
        append(100_000);
        Files.delete(fileOf(log(), kind));

        truncate(10_000);

        assertAsIfOnlyAppended();
    }

    @Test
    void aWrongTimeIndexIsRebuilt() throws IOException {
        append(100_000);
        try (FileChannel index = FileChannel.open(fileOf(log(), FileNames.TIME_INDEX), StandardOpenOption.WRITE)) {
            for (int entry = 0; entry < 10; entry++) {
                index.write(ByteBuffer.allocate(8).putLong(0, 1_000_000 + entry), entry * 12L);
            }
        }

        truncate(70_000);

        assertAsIfOnlyAppended();
    }
}
