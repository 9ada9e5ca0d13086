package io.kagami.broker.bucket.read;

import static io.kagami.log.NotLocalException.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.log.LogSlice;
import io.kagami.log.NotLocalException;
import io.kagami.log.RemoteLog;
import io.kagami.log.disk.DiskSpace;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class ExtentCacheTest {
    private static final int VALUE_BYTES = 70_000;
    private static final int BATCH_BYTES = StoredLog.batch(0, 0, VALUE_BYTES).limit();
    private static final long EXTENT_BYTES = 4L * BATCH_BYTES;
    private static final int EXTENTS = 24;
    private static final long END = 4L * EXTENTS;
    private static final long FLOOR = 256 << 20;

    @TempDir
    Path root;

    private final AtomicLong freeBytes = new AtomicLong(1 << 30);
    private final AtomicLong rate = new AtomicLong(Long.MAX_VALUE);
    private final CompletableFuture<Void> gate = new CompletableFuture<>();
    private StoredLog stored;
    private DiskSpace space;
    private BucketReads reads;
    private RemoteLog log;

    private void open(Path directory, long cacheBytes, long memoryBytes) throws BucketException {
        stored = StoredLog.of(1, EXTENTS, 4, VALUE_BYTES);
        space = new DiskSpace(
                directory, () -> new DiskSpace.Measurement(freeBytes.get(), 1 << 30), () -> FLOOR, () -> {});
        space.refresh();
        reads = new BucketReads(
                stored.store, new BucketReads.Limits(cacheBytes, memoryBytes, () -> 3, rate::get), List.of(space));
        log = reads.log(StoredLog.ID, () -> stored.head);
    }

    @AfterEach
    void close() {
        gate.complete(null);
        reads.close();
        until(() -> reads.statistics().cacheBytes() == 0);
        assertThat(root).isEmptyDirectory();
    }

    private static void until(Callable<Boolean> condition) {
        Awaitility.await()
                .pollInterval(Duration.ofMillis(2))
                .atMost(Duration.ofSeconds(30))
                .until(condition);
    }

    private RemoteLog.Slice lease(long offset, int bytesMax) {
        return await(() -> log.read(offset, END, END, bytesMax)).orElseThrow();
    }

    /** Returns the most that the cache has taken of the disk. */
    private long consume() throws IOException {
        long peak = 0;
        for (long offset = 0; offset < END; offset += 2) {
            try (RemoteLog.Slice slice = lease(offset, 2 * BATCH_BYTES + 100)) {
                assertThat(slice.read()).isEqualTo(StoredLog.join(List.of(batch(offset), batch(offset + 1))));
            }
            peak = Math.max(peak, reads.statistics().cacheBytes());
        }
        return peak;
    }

    private static ByteBuffer batch(long offset) {
        return StoredLog.batch(offset, offset, VALUE_BYTES);
    }

    private NotLocalException miss(long offset) {
        return catchThrowableOfType(NotLocalException.class, () -> log.read(offset, END, END, 1));
    }

    @Test
    void aConsumerDownloadsEachExtentOnceWithinTheLimit() throws Exception {
        open(root, 8 * EXTENT_BYTES, 16 << 20);
        assertThat(consume()).isBetween(EXTENT_BYTES, 9 * EXTENT_BYTES);
        assertThat(stored.requests).hasSize(1 + EXTENTS);
    }

    @ParameterizedTest
    @CsvSource({"-1, true", "1000000000, false"})
    void onlyAConfiguredSizeKeepsWhatAScanHasPassed(long cacheBytes, boolean downloadsAgain) throws Exception {
        open(root, cacheBytes, 16 << 20);
        consume();
        consume();
        assertThat(stored.requests.size() > 1 + EXTENTS).isEqualTo(downloadsAgain);
    }

    @Test
    void onlyAConsumerReadsAheadAndDoesSoInParallel() throws Exception {
        open(root, -1, 16 << 20);
        lease(0, 1).close();
        assertThat(stored.requests).hasSize(2);
        stored.hook = key -> gate.join();
        until(() -> {
            lease(0, BATCH_BYTES).close();
            return stored.requests.size() == 4;
        });
    }

    /** As one fetch of many partitions, which takes a batch from each cached one. */
    @Test
    void moreReadersThanRoomTakeTurns() throws Exception {
        open(root, 2 * EXTENT_BYTES, 16 << 20);
        List<Long> positions = new ArrayList<>(
                LongStream.range(0, EXTENTS).map(extent -> 4 * extent).boxed().toList());
        lease(0, 1).close();
        until(() -> {
            for (Long offset : List.copyOf(positions)) {
                try (RemoteLog.Slice slice =
                        log.read(offset, END, offset / 4 * 4 + 4, BATCH_BYTES).orElseThrow()) {
                    positions.remove(offset);
                    Optional.of(slice.endOffset()).filter(next -> next % 4 != 0).ifPresent(positions::add);
                } catch (NotLocalException e) {
                    assertThat(e.isDownloading()).isTrue();
                }
            }
            return positions.isEmpty();
        });
        assertThat(stored.requests).hasSizeLessThan(EXTENTS * 3 / 2);
    }

    @Test
    void anUnsentResponseOutlastsItsEvictionAndBlocksNobody() throws Exception {
        open(root, 2 * EXTENT_BYTES, 16 << 20);
        try (LogSlice first = lease(40, 1);
                LogSlice second = lease(44, 1)) {
            consume();
            assertThat(List.of(first.read(), second.read())).containsExactly(batch(40), batch(44));
        }
    }

    @Test
    void noBufferIsReusedWhileAResponseHasIt() throws Exception {
        open(root, -1, 8 << 20);
        List<RemoteLog.Slice> unsent = LongStream.range(0, END)
                .mapToObj(offset -> lease(offset, BATCH_BYTES))
                .toList();
        consume();
        for (RemoteLog.Slice slice : unsent) {
            try (slice) {
                assertThat(slice.read()).isEqualTo(batch(slice.firstBatchOffset()));
            }
        }
    }

    @Test
    void smallExtentsGoToTheDiskWhenUnsentResponsesHoldTheMemory() throws Exception {
        open(root, -1, 10_000);
        for (long offset = END; offset < END + 4; offset++) {
            stored.addChunk(List.of(StoredLog.batch(offset, 0, 9_000)), offset + 1, 1);
        }
        List<RemoteLog.Slice> unsent = LongStream.range(END, END + 4)
                .mapToObj(offset ->
                        await(() -> log.read(offset, END + 4, END + 4, 1)).orElseThrow())
                .toList();
        assertThat(reads.statistics().cacheBytes()).isEqualTo(2L * unsent.get(0).sizeInBytes());
        unsent.forEach(LogSlice::close);
    }

    @Test
    void itGivesWayToTheLogsAndContinuesOnAFullDisk() throws Exception {
        open(root, -1, 2 * EXTENT_BYTES);
        assertThat(consume()).isPositive();
        freeBytes.set(FLOOR + EXTENT_BYTES / 2);
        space.refresh();
        until(() -> reads.statistics().cacheBytes() == 0);
        assertThat(consume()).isZero();
        assertThat(space.isFull()).isFalse();

        freeBytes.set(0);
        space.refresh();
        assertThat(consume()).isZero();
    }

    @Test
    void aDamagedExtentFailsNoOtherOfItsRequest() throws Exception {
        open(root, -1, 16 << 20);
        stored.bucket.objects.get(stored.key(0))[(int) (5 * EXTENT_BYTES)] ^= 1;
        for (long offset :
                LongStream.range(0, END).filter(each -> each / 4 != 5).toArray()) {
            try (LogSlice slice = lease(offset, BATCH_BYTES)) {
                assertThat(slice.read()).isEqualTo(batch(offset));
            }
        }
        assertThat(catchThrowableOfType(NotLocalException.class, () -> lease(20, 1)))
                .hasCauseInstanceOf(BucketException.class);
    }

    @Test
    void aFailedDiskFailsNoRead() throws Exception {
        open(root.resolve("unmounted"), -1, 1 << 20);
        assertThat(consume()).isZero();
    }

    @Test
    void aFileThatAnInterruptHasClosedIsDownloadedAgain() throws Exception {
        open(root, 1 << 30, 1 << 20);
        try (LogSlice slice = lease(0, 1)) {
            slice.channel().close();
        }
        assertThat(consume()).isEqualTo(EXTENTS * EXTENT_BYTES);
    }

    @ParameterizedTest
    @CsvSource({"100, 3", "8, 2", "1, 1"})
    void aHungBucketTakesBoundedThreadsAndMemoryUntilTheShutdown(long memoryMiB, int running) throws Exception {
        open(root, -1, memoryMiB << 20);
        lease(0, 1).close();
        stored.hook = key -> gate.join();
        List<CompletableFuture<Void>> readers = LongStream.range(4, END)
                .mapToObj(offset -> miss(offset).ended())
                .toList();
        until(() -> stored.requests.size() == 2 + running);
        assertThat(reads.statistics().queued()).isEqualTo(EXTENTS - 1 - running);

        reads.close();
        assertThat(readers).allMatch(CompletableFuture::isDone);
        assertThat(miss(4).isDownloading()).isFalse();
    }

    @Test
    void theRateLimitHoldsDownloadsAndAbandonedOnesAreDropped() throws Exception {
        rate.set(1);
        open(root, -1, 1 << 20);
        lease(0, 1).close();
        assertThat(miss(8).isDownloading()).isTrue();
        CompletableFuture<RemoteLog.Slice> patient =
                NotLocalException.retry(() -> log.read(4, END, END, 1).orElseThrow(), Runnable::run);
        until(() -> reads.statistics().queued() == 1);
        assertThat(patient).isNotDone();

        rate.set(Long.MAX_VALUE);
        patient.join().close();
        assertThat(stored.requests).hasSize(3);
    }
}
