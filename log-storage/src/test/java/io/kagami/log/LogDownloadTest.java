package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.clean.Pace;
import io.kagami.log.clean.core.SegmentFacts;
import io.kagami.log.core.ControlRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The log has 12 batches, 2 per segment. Each fourth one begins a transaction, which is aborted in the next segment. */
class LogDownloadTest {
    private static final LogName NAME = new LogName("orders", 0);
    private static final InstantSource CLOCK = InstantSource.fixed(Instant.ofEpochMilli(10_000));
    private static final LogOptions OPTIONS = new LogOptions(200, Long.MAX_VALUE, 100, 1 << 12);

    @TempDir
    Path temp;

    private LogDirectory others;
    private PartitionLog twin;

    private record Part(
            LogSlice slice, FileChannel channel, long position, int sizeInBytes, long firstBatchOffset, long endOffset)
            implements RemoteLog.Slice {
        @Override
        public LogSlice retain() {
            return slice.retain();
        }

        @Override
        public void close() {
            slice.close();
        }
    }

    /** Its chunks are the segments of a log that has evicted nothing. */
    private record Copy(SegmentedView view) implements RemoteLog {
        @Override
        public Optional<Slice> read(long from, long to, long upperOffset, int bytesMax) {
            return view.read(from, to, bytesMax, true)
                    .map(slice -> new Part(
                            slice,
                            slice.channel(),
                            slice.position(),
                            slice.sizeInBytes(),
                            slice.firstBatchOffset(),
                            to));
        }

        @Override
        public long endOffset(long from, long to) {
            return view.facts().stream()
                    .filter(part -> part.sizeInBytes() > 0 && part.endOffset() <= to)
                    .mapToLong(SegmentFacts::endOffset)
                    .reduce(from, Math::max);
        }

        @Override
        public List<SegmentFacts> parts(long from, long to) {
            return view.facts().stream()
                    .filter(part -> part.endOffset() > from && part.baseOffset() < to)
                    .toList();
        }

        @Override
        public LogPrefix prefix(long from, long to) {
            return new LogPrefix(
                    new EvictedRange(from, endOffset(from, to), sizeInBytes(from, to), 1_000, view.epochs()),
                    view.producersAt(to).orElseThrow());
        }

        @Override
        public long sizeInBytes(long from, long to) {
            return view.sizeFrom(from) - view.sizeFrom(to);
        }

        @Override
        public Optional<Slice> batchAtOrAfter(long from, long to, long timestampMs) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Optional<LogView.TimestampOffset> maxTimestamp(long from, long to) {
            throw new UnsupportedOperationException();
        }

        @Override
        public List<AbortedTxn> aborted(long from, long to, long firstOffsetBound, int countMax) {
            throw new UnsupportedOperationException();
        }
    }

    @BeforeEach
    void openOthers() {
        others = open(temp.resolve("others"));
    }

    @AfterEach
    void close() {
        others.close();
    }

    private static LogDirectory open(Path root) {
        return FileLogDirectory.open(root, name -> OPTIONS, CLOCK);
    }

    /** The first batch has the offsets 0 to 2, and the log starts at 1. Without a gap, the segments begin at 0, 4, 6, 8, 10 and 12. */
    private static PartitionLog filled(LogDirectory directory, long gap) {
        PartitionLog log = directory.create(NAME, new UUID(1, 2), OPTIONS);
        log.appendMirrored(batch(0, 0, 3));
        for (int i = 1; i < 12; i++) {
            TestBatches.Builder batch = batch().offset(log.view().endOffset() + (i % 3 == 0 ? gap : 0))
                    .epoch(i / 3)
                    .timestamps(1_000, 1_000);
            if (i % 4 == 1) {
                batch.producer(i / 4, 0, 0).transactional();
            } else if (i % 4 == 2) {
                batch.producer(i / 4, 0, -1).transactional().control(ControlRecord.ABORT);
            }
            log.appendMirrored(batch.build());
        }
        log.force();
        log.advanceStart(1);
        return log;
    }

    private PartitionLog evicted(LogDirectory directory, long gap, long below) {
        twin = twin == null ? filled(others, gap) : twin;
        PartitionLog log = filled(directory, gap);
        log.evictBelow(below);
        assertThat(log.view().localStartOffset()).isGreaterThan(1);
        return log;
    }

    private boolean step(PartitionLog log, Pace pace) throws IOException, Pace.Stopped {
        log.readEvictedFrom(new Copy((SegmentedView) twin.view()));
        return log.download(Long.MAX_VALUE, 0, pace, Runnable::run);
    }

    private static ByteBuffer bytesOf(PartitionLog log) throws IOException {
        List<ByteBuffer> all = new ArrayList<>();
        new LogReader(log.view(), LogReader.Check.ALL, 1 << 20)
                .scan(0, log.view().endOffset(), all::add);
        return TestBatches.join(all.toArray(ByteBuffer[]::new));
    }

    private void assertCompletes(PartitionLog log) throws Exception {
        while (!log.view().evicted().isEmpty()) {
            assertThat(step(log, Pace.UNLIMITED)).isTrue();
        }
        long start = twin.view().startOffset();
        assertThat(log.view().startOffset()).isEqualTo(start);
        assertThat(bytesOf(log)).isEqualTo(bytesOf(twin));
        assertThat(log.view().epochs()).isEqualTo(twin.view().epochs());
        assertThat(log.view().abortedIn(start, Long.MAX_VALUE))
                .isNotEmpty()
                .isEqualTo(twin.view().abortedIn(start, Long.MAX_VALUE));
        for (long offset = 0; offset >= 0; ) {
            offset = log.integrity().orElseThrow().scrub(offset, Pace.UNLIMITED, Runnable::run);
        }
        assertThat(log.integrity().orElseThrow().needsRepair()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 5, 1L << 40})
    void theLogIsAsBeforeItsEvictionAlsoWithGapsAndAcrossRestarts(long gap) throws Exception {
        Path root = temp.resolve("logs");
        try (LogDirectory directory = open(root)) {
            assertThat(step(evicted(directory, gap, Long.MAX_VALUE), Pace.UNLIMITED))
                    .isTrue();
        }
        for (int starts = 0; starts < 2; starts++) {
            try (LogDirectory directory = open(root)) {
                assertCompletes(directory.get(NAME).orElseThrow());
            }
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {4, 6})
    void eachStepIsAtomic(long localStart) throws Exception {
        Set<Long> outcomes = new TreeSet<>();
        boolean cut = true;
        for (int changes = 0; cut; changes++) {
            Path before = Files.createTempDirectory(temp, "before");
            SimDisk disk = new SimDisk(before, new Random(changes));
            PartitionLog log = evicted(FileLogDirectory.open(disk, before, name -> OPTIONS, CLOCK), 0, localStart);
            disk.cutAfter(changes);
            try {
                cut = !step(log, Pace.UNLIMITED);
            } catch (SimDisk.PowerCut expected) {
                cut = true;
            }
            Path after = Files.createTempDirectory(temp, "after");
            disk.crash(after);
            try (LogDirectory recovered = open(after)) {
                PartitionLog found = recovered.get(NAME).orElseThrow();
                outcomes.add(found.view().localStartOffset());
                assertThat(cut || found.view().localStartOffset() < localStart).isTrue();
                assertCompletes(found);
            }
        }
        assertThat(outcomes).containsOnly(localStart, localStart == 4 ? 1L : 4L);
    }

    @Test
    void aStepThatIsOvertakenOrStoppedLeavesNothing() throws Exception {
        try (LogDirectory directory = open(temp.resolve("logs"))) {
            PartitionLog log = evicted(directory, 0, 6);
            assertThat(step(log, bytes -> log.evictBelow(8))).isFalse();
            twin.truncateTo(13);
            assertThat(step(log, bytes -> log.truncateTo(13))).isFalse();
            assertThatThrownBy(() -> step(log, bytes -> {
                        throw new Pace.Stopped();
                    }))
                    .isInstanceOf(Pace.Stopped.class);
            assertThat(log.view().localStartOffset()).isEqualTo(8);
            assertThat(temp.resolve("logs/" + NAME)).isDirectoryNotContaining("glob:**.tmp");

            assertThat(step(log, bytes -> log.advanceStart(7))).isTrue();
            twin.advanceStart(7);
            assertCompletes(log);
        }
    }
}
