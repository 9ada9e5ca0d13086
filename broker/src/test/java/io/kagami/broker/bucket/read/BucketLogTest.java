package io.kagami.broker.bucket.read;

import static io.kagami.log.NotLocalException.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.bucket.collect.StoredHistory;
import io.kagami.broker.bucket.format.ObjectBuilder;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.log.AbortedTxn;
import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.LogSlice;
import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.log.PartitionLog;
import io.kagami.log.RemoteLog;
import io.kagami.log.clean.core.SegmentFacts;
import io.kagami.log.core.BatchHeader;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class BucketLogTest {
    private static final LogOptions OPTIONS = new LogOptions(20_000, Long.MAX_VALUE, 0, 1 << 14);

    @TempDir
    Path root;

    private StoredLog stored = new StoredLog();
    private BucketReads reads;

    private RemoteLog open(long memoryBytes) {
        reads = new BucketReads(
                stored.store, new BucketReads.Limits(0, memoryBytes, () -> 4, () -> Long.MAX_VALUE), List.of());
        return reads.log(StoredLog.ID, () -> stored.head);
    }

    @AfterEach
    void close() {
        reads.close();
    }

    /** With gaps, unordered timestamps, and interleaved transactions of which one spans the log. */
    private static List<ByteBuffer> randomBatches(Random random) {
        List<ByteBuffer> batches = new ArrayList<>(List.of(transactional(0, 99)));
        Set<Long> open = new HashSet<>();
        long offset = 1;
        while (offset < 1_500) {
            offset += random.nextInt(12) == 0 ? random.nextInt(60) : 0;
            long producer = random.nextInt(8);
            long timestampMs = random.nextInt(300) + offset / 10;
            if (producer < 3 && open.add(producer)) {
                batches.add(transactional(offset++, producer));
            } else if (open.remove(producer)) {
                batches.add(marker(offset++, producer, random.nextBoolean()));
            } else {
                BatchBuilder batch =
                        new BatchBuilder(Codec.NONE).baseOffset(offset).leaderEpoch(0);
                for (int left = 1 + random.nextInt(4); left > 0; left--, offset++) {
                    batch.append(timestampMs, null, new byte[random.nextInt(random.nextInt(8) == 0 ? 4_000 : 300)]);
                }
                batches.add(batch.build());
            }
        }
        batches.add(marker(offset, 99, false));
        return batches;
    }

    private static ByteBuffer transactional(long offset, long producer) {
        return new BatchBuilder(Codec.NONE)
                .baseOffset(offset)
                .leaderEpoch(0)
                .producer(producer, (short) 0, 0)
                .transactional()
                .append(1, null, new byte[9])
                .build();
    }

    private static ByteBuffer marker(long offset, long producer, boolean commit) {
        return BatchBuilder.endTxnMarker(offset, 1, 0, producer, (short) 0, commit, 0);
    }

    private long upload(List<ByteBuffer> batches, Random random) throws BucketException {
        long end = BatchHeader.lastOffset(batches.get(batches.size() - 1), 0) + 1;
        while (stored.head.endOffset() < end) {
            stored.addChunk(
                    batches, Math.min(end, stored.head.endOffset() + 1 + random.nextInt(150)), 5 + random.nextInt(80));
        }
        return end;
    }

    private static Optional<ByteBuffer> bytes(Supplier<Optional<? extends LogSlice>> read) throws IOException {
        try (LogSlice slice = await(read).orElse(null)) {
            return slice == null ? Optional.empty() : Optional.of(slice.read());
        }
    }

    /** Redpanda 7819: the batches came from the bucket and their aborts from the disk, so aborted records appeared where both meet. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void anEvictedLogRespondsAsTheWholeOne(int seed) throws Exception {
        Random random = new Random(seed);
        List<ByteBuffer> batches = randomBatches(random);
        long end = upload(batches, random);
        try (LogDirectory directory = FileLogDirectory.open(root, name -> OPTIONS, () -> Instant.EPOCH)) {
            PartitionLog whole = directory.create(new LogName("whole", 0), new UUID(1, 1), OPTIONS);
            PartitionLog log = directory.create(new LogName("evicted", 0), new UUID(1, 2), OPTIONS);
            for (ByteBuffer batch : batches) {
                whole.appendMirrored(batch.duplicate());
                log.appendMirrored(batch.duplicate());
            }
            log.readEvictedFrom(open(16 << 20));
            log.evictBelow(end * 3 / 4);
            LogView expected = whole.view();
            LogView view = log.view();
            assertThat(view.localStartOffset()).isBetween(end / 2, end - 1);

            assertThat(await(view::maxTimestamp)).isEqualTo(expected.maxTimestamp());
            for (long from : LongStream.range(0, end).toArray()) {
                long to = from + 1 + random.nextInt(300);
                int countMax = 1 + random.nextInt(20);
                assertThat(await(() -> view.abortedIn(from, to, countMax)))
                        .isEqualTo(expected.abortedIn(from, to, countMax));
                assertThat(bytes(() -> view.read(from, to, 1, true)))
                        .isEqualTo(bytes(() -> expected.read(from, to, 1, true)));
                assertThat(bytes(() -> view.batchAtOrAfter(from)))
                        .isEqualTo(bytes(() -> expected.batchAtOrAfter(from)));
            }
        }
    }

    /** The small memory holds a few indexes and one extent. */
    @ParameterizedTest
    @CsvSource({"1, 16000000, 1000", "2, 16000000, 1000", "3, 40000, 10"})
    void aRangeShowsExactlyItsBatches(int seed, long memoryBytes, int ranges) throws Exception {
        Random random = new Random(seed);
        List<ByteBuffer> all = randomBatches(random);
        long end = upload(all, random);
        RemoteLog log = open(memoryBytes);
        for (int i = 0; i < ranges; i++) {
            long from = random.nextLong(end);
            long to = Math.min(end, from + 1 + random.nextInt(i % 2 == 0 ? 50 : 1_500));
            List<ByteBuffer> batches = StoredLog.within(all, from, to);
            assertRead(log, batches, from, to, from + random.nextInt(100), random.nextInt(20_000));
            long timestampMs = random.nextInt(450);
            assertThat(bytes(() -> log.batchAtOrAfter(from, to, timestampMs)))
                    .isEqualTo(batches.stream()
                            .filter(batch -> BatchHeader.maxTimestamp(batch, 0) >= timestampMs)
                            .findFirst());
            assertThat(await(() -> log.maxTimestamp(from, to)))
                    .isEqualTo(batches.stream()
                            .map(batch -> new LogView.TimestampOffset(
                                    BatchHeader.maxTimestamp(batch, 0), BatchHeader.baseOffset(batch, 0)))
                            .reduce((best, next) -> next.timestampMs() > best.timestampMs() ? next : best));
            assertThat(await(() -> log.endOffset(from, to)))
                    .isEqualTo(batches.stream()
                            .mapToLong(batch -> BatchHeader.lastOffset(batch, 0) + 1)
                            .max()
                            .orElse(from));
            List<SegmentFacts> parts = await(() -> log.parts(from, to));
            assertThat(Stream.concat(parts.stream().map(SegmentFacts::baseOffset), Stream.of(to)))
                    .isEqualTo(Stream.concat(Stream.of(from), parts.stream().map(SegmentFacts::endOffset))
                            .toList());
            assertThat(parts.stream()
                            .skip(1)
                            .mapToLong(SegmentFacts::sizeInBytes)
                            .sum())
                    .as("what retention expects to remain")
                    .isLessThanOrEqualTo(
                            StoredLog.join(StoredLog.within(all, parts.get(0).endOffset(), to))
                                    .limit());
        }
        assertThat(log.sizeInBytes(0, end)).isEqualTo(StoredLog.join(all).limit());
    }

    private static void assertRead(
            RemoteLog log, List<ByteBuffer> batches, long from, long to, long upper, int bytesMax) throws IOException {
        try (RemoteLog.Slice slice =
                await(() -> log.read(from, to, upper, bytesMax)).orElse(null)) {
            assertThat(slice == null).isEqualTo(batches.isEmpty());
            if (slice != null) {
                List<ByteBuffer> got = StoredLog.within(batches, from, slice.endOffset());
                assertThat(slice.read()).isEqualTo(StoredLog.join(got));
                assertThat(slice.firstBatchOffset()).isEqualTo(BatchHeader.baseOffset(got.get(0), 0));
                assertThat(slice.sizeInBytes())
                        .isLessThanOrEqualTo(Math.max(bytesMax, got.get(0).limit()));
                assertThat(got.stream().skip(1)).allMatch(batch -> BatchHeader.baseOffset(batch, 0) < upper);
            }
        }
    }

    /** KAFKA-16780: each read_committed fetch downloaded the indexes of all later segments. */
    @Test
    void abortsTakeOnlyTheDirectoriesThatHaveThem() throws Exception {
        stored.addChunk(List.of(transactional(0, 7)), 1, 1);
        for (long offset = 1; offset < 199; offset += 2) {
            stored.addChunk(List.of(transactional(offset, 8), marker(offset + 1, 8, false)), offset + 2, 2);
        }
        stored.addChunk(List.of(marker(199, 7, false)), 200, 1);
        RemoteLog log = open(16 << 20);
        for (int fetch = 0; fetch < 5; fetch++) {
            assertThat(await(() -> log.aborted(0, 200, 1, 100))).containsExactly(new AbortedTxn(7, 0, 199));
        }
        assertThat(stored.requests).containsExactly(stored.key(100));
    }

    @Test
    void readersOfMorePagesThanFitDownloadEachOnce() throws Exception {
        stored = StoredLog.of(4 * 1_024, 1, 4, 1);
        RemoteLog log = open(200_000);
        long end = stored.head.endOffset();
        for (int fetch = 0; fetch < 4; fetch++) {
            for (ChunkList.Page page : stored.head.chunks().pages()) {
                long offset = page.startOffset() + fetch;
                assertThat(bytes(() -> log.read(offset, end, end, 1))).contains(StoredLog.batch(offset, offset, 1));
            }
        }
        assertThat(stored.requests).as("four pages, directories and extents").hasSize(12);
    }

    /** Redpanda 10099: objects were deleted while readers still had a manifest that named them. */
    @Test
    void aReaderWhoseChunkIsCollectedContinuesWithTheNewHead() throws Exception {
        stored = StoredLog.of(2, 2, 1, 10);
        RemoteLog log = open(16 << 20);
        assertThat(bytes(() -> log.read(0, 4, 4, 1))).contains(StoredLog.batch(0, 0, 10));
        stored.bucket.delete(List.of(stored.key(0)));
        assertFails(() -> log.read(1, 4, 4, 1), BucketException.Kind.MISSING);

        ObjectBuilder replacement = new ObjectBuilder();
        replacement.add(StoredLog.ID, 1, 2, StoredLog.batch(1, 1, 10), Optional.empty());
        stored.put(StoredHistory.storeChunk(replacement, stored.bucket, ObjectBuilder.newKey("c", 2)));
        assertThat(bytes(() -> log.read(1, 4, 4, 1))).contains(StoredLog.batch(1, 1, 10));
    }

    @Test
    void whatTheHeadLacksIsNotAGap() throws Exception {
        stored.addChunk(List.of(StoredLog.batch(0, 0, 10), StoredLog.batch(1, 1, 10)), 5, 5);
        stored.head = stored.head.from(1);
        RemoteLog log = open(16 << 20);
        assertThat(bytes(() -> log.read(1, 9, 9, 999))).contains(StoredLog.batch(1, 1, 10));
        assertThat(bytes(() -> log.read(2, 5, 9, 999))).isEmpty();
        assertThat(List.<Supplier<?>>of(
                        () -> log.read(0, 5, 5, 999),
                        () -> log.read(2, 9, 9, 999),
                        () -> log.batchAtOrAfter(1, 9, 2),
                        () -> log.aborted(1, 9, 2, 9),
                        () -> log.maxTimestamp(1, 9),
                        () -> log.endOffset(1, 9),
                        () -> log.parts(0, 5)))
                .allSatisfy(read -> assertThatThrownBy(() -> await(read)).isInstanceOf(NotLocalException.class));
    }

    @Test
    void damageIsReportedAndAnOutageIsNot() throws Exception {
        stored = StoredLog.of(3, 1, 2, 10);
        RemoteLog log = open(16 << 20);
        List<String> lost = new CopyOnWriteArrayList<>();
        reads.reportLossesTo((partition, from, to, cause) -> lost.add(cause.key() + " " + from + " " + to));
        stored.bucket.objects.get(stored.key(1))[7] ^= 1;
        assertFails(() -> log.read(2, 6, 6, 1), BucketException.Kind.DAMAGED);
        assertThat(bytes(() -> log.read(0, 6, 6, 1))).isPresent();

        stored.hook = key -> {
            throw new BucketException(BucketException.Kind.UNAVAILABLE, key, "down");
        };
        assertFails(() -> log.read(4, 6, 6, 1), BucketException.Kind.UNAVAILABLE);
        assertThat(bytes(() -> log.read(1, 6, 6, 1))).as("a cached batch").isPresent();
        assertThat(lost).containsOnly(stored.key(1) + " 2 4");
    }

    private static void assertFails(Supplier<?> read, BucketException.Kind kind) {
        assertThatThrownBy(() -> await(read))
                .isInstanceOf(NotLocalException.class)
                .cause()
                .isInstanceOfSatisfying(
                        BucketException.class, cause -> assertThat(cause.kind()).isEqualTo(kind));
    }
}
