package io.kagami.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.LogFetch.Kind;
import io.kagami.log.clean.Keyed;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.disk.DiskThreads;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogFetchesTest {
    private static final int BATCHES = 8;
    private static final int RECORD = 1_000;

    private final List<Runnable> closes = new ArrayList<>();
    private final List<Long> loads = new ArrayList<>();
    private long nowNanos;
    private int batchBytes;

    @AutoClose
    private RepairedLog replica;

    private final class ClockedDisk extends ForwardingDisk {
        @Override
        public DiskThreads threads() {
            return new DiskThreads(DiskThreads.SYSTEM.pools(), () -> nowNanos, DiskThreads.SYSTEM.uniqueIds());
        }

        @Override
        public DiskFile open(Path file) throws IOException {
            return new ForwardingFile(super.open(file)) {
                @Override
                public void load(long position, long bytes) throws IOException {
                    loads.add(bytes);
                    super.load(position, bytes);
                }
            };
        }
    }

    @BeforeEach
    void append(@TempDir Path temp) {
        replica = new RepairedLog(new ClockedDisk(), temp, LogOptions.DEFAULT);
        append(BATCHES);
        batchBytes = (int) (replica.view().sizeInBytes() / BATCHES);
    }

    private void append(int batches) {
        for (int i = 0; i < batches; i++) {
            replica.log().append(Keyed.batch().put("k", "x".repeat(3_000)).build(), 2);
        }
    }

    private void pass(int seconds) {
        nowNanos += TimeUnit.SECONDS.toNanos(seconds);
    }

    private LogFetches fetches() {
        return replica.view().fetches(closes::add);
    }

    private static LogFetch from(long offset) {
        return from(Kind.CONSUMER, offset);
    }

    private static LogFetch from(Kind kind, long offset) {
        return new LogFetch(kind, offset, Long.MAX_VALUE, Integer.MAX_VALUE, true);
    }

    private LogLoad.Result load(LogFetch fetch) {
        LogLoad load = fetches().load(fetch);
        boolean more = true;
        while (more) {
            more = load.loadPiece();
        }
        return load.finish();
    }

    /** The number of batches, or -1 if the disk is needed. */
    private int batches(Optional<Fetched> fetched) {
        try (LogSlice slice = fetched.flatMap(Fetched::slice).orElse(null)) {
            return fetched.isEmpty() ? -1 : slice == null ? 0 : slice.sizeInBytes() / batchBytes;
        }
    }

    @Test
    void theKernelTellsWhetherALoadIsCached() throws IOException {
        assertThat(fetches().load(from(3)).isCached()).isTrue();
        assertThat(loads).isEmpty();

        Path segment = replica.files("[0-9]+[.]log").getFirst();
        try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
            file.truncate(batchBytes);
        }
        assertThat(fetches().load(from(3)).isCached()).isFalse();
        assertThat(segment).hasSize(batchBytes);
    }

    @Test
    void onlyTheAppendsOfTheLastSecondsNeedNoDisk() {
        pass(6);
        append(2);
        assertThat(batches(fetches().cached(from(0)))).isEqualTo(BATCHES + 2);
        assertThat(batches(fetches().cached(from(3).below(6)))).isEqualTo(3);
        assertThat(batches(fetches().cached(from(3).within(2 * batchBytes + 1, false))))
                .isEqualTo(2);

        pass(4);
        assertThat(batches(fetches().cached(from(BATCHES - 1)))).isEqualTo(-1);
        assertThat(batches(fetches().cached(from(BATCHES)))).isEqualTo(2);
        pass(6);
        assertThat(batches(fetches().cached(from(BATCHES + 1)))).isEqualTo(-1);
        assertThat(batches(fetches().cached(from(BATCHES + 2)))).isZero();
    }

    @Test
    void nothingIsCachedAfterAStart() {
        replica.crashAndStart();

        assertThat(batches(fetches().cached(from(BATCHES - 1)))).isEqualTo(-1);
    }

    @Test
    void cachedBatchesAreVerifiedAfterACheckpointOrOnRequest() throws IOException {
        replica.flip(5, RECORD);
        assertThat(batches(fetches().cached(from(0)))).isEqualTo(BATCHES);
        assertThat(batches(fetches().cached(from(Kind.VERIFIED, 0)))).isEqualTo(5);

        replica.flip(3, RECORD);
        replica.directory().checkpoint();
        assertThat(batches(fetches().cached(from(0)))).isEqualTo(3);
    }

    @Test
    void aLoadVerifiesWhatItServes() throws IOException {
        replica.flip(5, RECORD);
        assertThat(batches(fetches().take(load(from(Kind.FOLLOWER, 0)), from(0))))
                .isEqualTo(5);
        assertThatThrownBy(() -> load(from(5))).isInstanceOf(StorageFault.class);
    }

    @Test
    void aLoadReadsEachByteOnceAndInPieces() {
        append(400);
        LogLoad.Result loaded = load(from(0));

        assertThat(loads)
                .containsExactly((long) LogLoad.PIECE_BYTES, replica.view().sizeInBytes() - LogLoad.PIECE_BYTES);
        assertThat(batches(fetches().take(loaded, from(0)))).isEqualTo(BATCHES + 400);
        loads.clear();
        load(from(0).below(10));
        assertThat(loads).singleElement().matches(bytes -> bytes < 20L * batchBytes);
    }

    @Test
    void aFetchTakesOnlyWhatItsLimitsAllow() {
        LogLoad.Result loaded = load(from(1));

        assertThat(batches(fetches().take(loaded, from(1).below(4)))).isEqualTo(3);
        assertThat(batches(fetches().take(loaded, from(1).within(2 * batchBytes, false))))
                .isEqualTo(2);
        assertThat(batches(fetches().take(loaded, from(1).within(1, true)))).isEqualTo(1);
        assertThat(batches(fetches().take(loaded, from(1).within(1, false)))).isZero();
    }

    @Test
    void aLoadDoesNotOutlastATruncation() {
        LogLoad.Result loaded = load(from(0));
        replica.log().truncateTo(4);
        append(BATCHES);

        assertThat(batches(fetches().take(loaded, from(0)))).isEqualTo(-1);
    }

    @Test
    void aLoadDoesNotOutlastTheDiscoveryOfDamage() {
        LogLoad.Result loaded = load(from(0));
        replica.integrity().suspect(0);

        assertThat(batches(fetches().take(loaded, from(0)))).isEqualTo(-1);
    }

    @Test
    void aLoadThatFoundNothingDoesNotHideLaterRecords() {
        LogLoad.Result loaded = load(from(2).below(2));

        assertThat(batches(fetches().take(loaded, from(2).below(2)))).isZero();
        assertThat(batches(fetches().take(loaded, from(2)))).isEqualTo(-1);
    }

    @Test
    void onlyALoadReadsTheTransactionIndex() {
        replica.log()
                .append(
                        Keyed.batch()
                                .producer(7, 0, 0)
                                .transactional()
                                .put("k", "v")
                                .build(),
                        2);
        replica.log().append(Keyed.marker(0, 0, 0, 7, 0, 0), 2);
        LogFetch all = from(Kind.COMMITTED, 0);

        assertThat(batches(fetches().cached(all.below(BATCHES)))).isEqualTo(BATCHES);
        assertThat(batches(fetches().cached(all))).isEqualTo(-1);
        Optional<Fetched> whole = fetches().take(load(all), all);
        Optional<Fetched> part = fetches().take(load(all), all.below(BATCHES));
        assertThat(whole.orElseThrow().aborted()).containsExactly(new AbortedTxn(7, BATCHES, BATCHES + 1));
        assertThat(part.orElseThrow().aborted()).isEmpty();
        assertThat(batches(whole)).isEqualTo(batches(part));
    }

    @Test
    void theLastLeaseLeavesTheCloseToAnotherThread() {
        LogSlice slice = fetches().cached(from(0)).orElseThrow().slice().orElseThrow();
        replica.close();
        slice.close();
        assertThat(slice.channel().isOpen()).isTrue();

        closes.forEach(Runnable::run);
        assertThat(slice.channel().isOpen()).isFalse();
    }
}
