package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static io.kagami.log.TestBatches.join;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RecentAppendsTest {
    private static final int ALL = Integer.MAX_VALUE;

    @TempDir(factory = OnDisk.class)
    Path root;

    private final CompletableFuture<Void> replicated = new CompletableFuture<>();
    private final ByteBuffer first = batch(1, 0, 2);

    /** Offsets 3 and 4 are missing. */
    private final ByteBuffer second = batch(5, 0, 2);

    private LogDirectory directory;
    private PartitionLog log;

    @BeforeEach
    void append() throws IOException {
        LogOptions options = new LogOptions(1 << 20, Long.MAX_VALUE, 0, 1 << 16);
        directory = FileLogDirectory.open(root, name -> options, InstantSource.fixed(Instant.EPOCH));
        assumeTrue(Set.of("ext4", "xfs").contains(Files.getFileStore(root).type()));
        log = directory.create(new LogName("t", 0), new UUID(1, 1), options);
        log.appendMirrored(batch(0, 0, 1));
        log.appendUncached(0, both(), replicated);
    }

    @AfterEach
    void close() {
        directory.close();
    }

    private ByteBuffer both() {
        return join(first.duplicate(), second.duplicate());
    }

    private Optional<ByteBuffer> read(long offset, int bytesMax, boolean atLeastOne) {
        return log.view().readRecent(offset, bytesMax, atLeastOne, true).map(slice -> {
            ByteBuffer copy = join(slice.bytes());
            slice.release().run();
            return copy;
        });
    }

    @Test
    void batchesThatBypassedThePageCacheNeedTheDiskAndLaterOnesDoNot() {
        log.appendMirrored(batch(7, 0, 1));
        LogFetches fetches = log.view().fetches(Runnable::run);

        assertThat(fetches.cached(new LogFetch(LogFetch.Kind.CONSUMER, 0, 8, ALL, true)))
                .isEmpty();
        try (LogSlice tail = fetches.cached(new LogFetch(LogFetch.Kind.CONSUMER, 7, 8, ALL, true))
                .flatMap(Fetched::slice)
                .orElseThrow()) {
            assertThat(tail.firstBatchOffset()).isEqualTo(7);
        }
    }

    @Test
    void memoryServesWholeBatchesWithinTheLimit() {
        assertThat(read(0, ALL, true)).isEmpty();
        assertThat(read(1, ALL, false)).contains(both());
        assertThat(read(2, ALL, false)).contains(both());
        assertThat(read(3, ALL, false)).contains(second);
        assertThat(read(7, ALL, true)).isEmpty();
        assertThat(read(1, both().remaining() - 1, false)).contains(first);
        assertThat(read(1, 1, true)).contains(first);
        assertThat(read(1, 1, false)).contains(ByteBuffer.allocate(0));
    }

    @Test
    void aSliceOutlastsTheReplicationAndTheFileServesLaterReads() throws IOException {
        MemorySlice sending = log.view().readRecent(1, ALL, true, false).orElseThrow();
        replicated.complete(null);
        log.appendBacklog(0, batch(7, 0, 9));
        assertThat(sending.bytes()).isEqualTo(both());
        sending.release().run();
        assertThat(read(1, ALL, true)).isEmpty();
        assertThat(read(7, ALL, true)).isEmpty();
        try (LogSlice slice = log.view().read(1, 7, ALL, true).orElseThrow()) {
            assertThat(slice.read()).isEqualTo(both());
        }
    }

    @Test
    void aSliceWithoutBatchesHoldsNoMemory() {
        assertThat(log.view().readRecent(1, 1, false, false)).contains(MemorySlice.EMPTY);
        replicated.complete(null);
        assertThat(read(1, ALL, true)).isEmpty();
    }

    @Test
    void truncatedBatchesAreNotServed() {
        log.truncateTo(3);
        log.appendMirrored(batch(3, 0, 4));
        assertThat(read(1, ALL, true)).isEmpty();
        assertThat(read(5, ALL, true)).isEmpty();
    }

    @Test
    void theBatchesOfAnEmptiedLogAreNotServed() {
        log.restartAt(1);
        log.appendMirrored(batch(1, 0, 6));
        assertThat(read(1, ALL, true)).isEmpty();
    }

    @Test
    void aVerifiedReadLeavesCorruptMemoryToTheFile() {
        MemorySlice slice = log.view().readRecent(1, ALL, true, false).orElseThrow();
        int last = slice.bytes().limit() - 1;
        slice.bytes().put(last, (byte) ~slice.bytes().get(last));
        slice.release().run();
        assertThat(read(1, ALL, true)).isEmpty();
    }
}
