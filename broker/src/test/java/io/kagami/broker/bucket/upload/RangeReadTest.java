package io.kagami.broker.bucket.upload;

import static io.kagami.broker.Fakes.fake;
import static io.kagami.broker.Fakes.overriding;
import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.bucket.collect.StoredHistory;
import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.ExtentBuffers;
import io.kagami.broker.bucket.format.ObjectBuilder;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.bucket.upload.core.ChunkRun;
import io.kagami.broker.bucket.upload.core.Contents;
import io.kagami.broker.bucket.upload.core.LogCopy;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.OffsetRanges;
import io.kagami.broker.partition.BackupSource;
import io.kagami.broker.partition.HostedReplica;
import io.kagami.log.DamagedRange;
import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogIntegrity;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.LogSlice;
import io.kagami.log.LogView;
import io.kagami.log.StorageFault;
import io.kagami.log.clean.Pace;
import io.kagami.log.repair.Donor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The log and its copy in the bucket have the offsets 0 to 9, in batches of two. */
class RangeReadTest {
    private static final LogOptions OPTIONS = new LogOptions(1 << 20, Long.MAX_VALUE, 100, 1 << 12);

    @TempDir
    Path root;

    @AutoClose
    private LogDirectory directory;

    private TestLog log;
    private ChunkRef chunk;
    private BucketException.Kind failure;
    private final MemoryStore store = new MemoryStore() {
        @Override
        public void read(String key, long position, ByteBuffer target) throws BucketException {
            if (failure != null) {
                throw new BucketException(failure, key, "injected");
            }
            super.read(key, position, target);
        }
    };

    @BeforeEach
    void fill() throws IOException {
        directory = FileLogDirectory.open(root, name -> OPTIONS, InstantSource.system());
        log = new TestLog(PARTITION, directory.create(new LogName("t", 0), new UUID(1, 2), OPTIONS));
        log.append(5, "x");
        log.log.force();
        chunk = StoredHistory.storeChunk(
                from(0).all(10).addTo(new ObjectBuilder(), Optional.empty()), store, new ObjectKey("p", 1, 1));
    }

    private RangeRead from(long offset) {
        return new RangeRead(log, new Arena(new ExtentBuffers(0), 1 << 16), offset);
    }

    @ParameterizedTest
    @CsvSource({"2, 10, 9", "2, 6, 5", "2, 5, 3", "1, 10,", "2, 11,"})
    void aRangeHasTheBatchesThatEndInItAndMustLieWithinTheLog(long from, long to, Long lastOffset) throws IOException {
        log.log.advanceStart(2);
        if (lastOffset == null) {
            assertThatThrownBy(() -> from(from).all(to)).isInstanceOf(LogChanged.class);
        } else {
            Contents contents = from(from).all(to).contents();
            assertThat(contents.endOffset()).isEqualTo(to);
            assertThat(contents.last().offset()).isEqualTo(lastOffset);
        }
    }

    @Test
    void offsetsThatMayHaveLostTombstonesAreNotRead() throws IOException {
        log.log.appendReplicated(0, HostedReplica.batch(10, 2, 0), 12);
        log.append(1, "x");
        assertThat(from(12).all(14).contents().last().offset()).isEqualTo(13);
        assertThatThrownBy(() -> from(11).all(14)).isInstanceOf(LogChanged.class);
    }

    @Test
    void aRangeThatAwaitsARepairIsNotUploadedAsAGapButItsNeighborsAre() throws Exception {
        log.corrupt(root, 4);
        LogIntegrity integrity = log.log.integrity().orElseThrow();
        integrity.scrub(0, Pace.UNLIMITED, Runnable::run);
        Donor down = (from, to) -> {
            throw new Donor.Unavailable("down");
        };
        integrity.repair(() -> List.of(down), Pace.UNLIMITED, Runnable::run);

        assertThat(from(0).all(4).contents().last().offset()).isEqualTo(3);
        assertThat(from(6).all(10).contents().last().offset()).isEqualTo(9);
        assertThatThrownBy(() -> from(0).all(5)).isInstanceOf(StorageFault.class);
        assertThatThrownBy(() -> from(4).all(10)).isInstanceOf(StorageFault.class);
    }

    @ParameterizedTest
    @CsvSource({
        "false, 4, ,            whole",
        "false, 5, ,            lost",
        "false, 0, MISSING,     lost",
        "false, 0, UNAVAILABLE, BucketException",
        "true,  0, ,            LogChanged"
    })
    void whatTheLogHasLostComesFromTheCopyUnlessThatLacksTombstones(
            boolean optional, long removedEnd, BucketException.Kind fault, String expected) throws Exception {
        log.corrupt(root, 4);
        log.giveUpDamage();
        failure = fault;
        BucketHead head = new BucketHead(
                1,
                1,
                0,
                10,
                new ChunkList(List.of(), List.of(chunk)),
                Optional.empty(),
                0,
                new BucketHead.Facts(-1, 0, removedEnd));
        ChunkRun run =
                new LogCopy(head, head).next(0, 10, 10, true).orElseThrow().run();
        LogCopy.Order order = new LogCopy.Order(run, 0, 10, false, optional);

        if (List.of("whole", "lost").contains(expected)) {
            assertThat(from(0).chunk(order, head, new BucketReader(store)).contents())
                    .returns(10L, Contents::endOffset)
                    .returns(expected.equals("lost") ? OffsetRanges.of(4, 6) : OffsetRanges.NONE, Contents::lost);
        } else {
            assertThatThrownBy(() -> from(0).chunk(order, head, new BucketReader(store)))
                    .isInstanceOf(optional ? LogChanged.class : BucketException.class);
        }
    }

    /** Reads the log through a view with these results in place of its own. */
    private RangeRead from(long offset, Map<String, Object> results) {
        LogView view = overriding(LogView.class, log.log.view(), results);
        return new RangeRead(
                fake(BackupSource.class, Map.of("view", view)), new Arena(new ExtentBuffers(0), 1 << 16), offset);
    }

    @ParameterizedTest
    @CsvSource({"2, 6, true", "2, 7, false", "7, 10, false", "8, 10, true"})
    void aHoleIsUploadedOnlyAsFarAsNoPendingRangeOverlapsIt(long from, long to, boolean uploaded) throws IOException {
        RangeRead hole = from(
                from,
                Map.of(
                        "readVerified",
                        Optional.empty(),
                        "damage",
                        List.of(new DamagedRange(6, 8, 6, DamagedRange.State.PENDING))));

        if (uploaded) {
            assertThat(hole.all(to).contents().endOffset()).isEqualTo(to);
        } else {
            assertThatThrownBy(() -> hole.all(to)).isExactlyInstanceOf(IOException.class);
        }
    }

    /** After the verification, the second batch gets the offsets of the first, or a length beyond the slice. */
    @ParameterizedTest
    @CsvSource({"4, 0", "8, 99999"})
    void whatHasReplacedTheVerifiedBatchesIsNotUploaded(int position, int value) throws IOException {
        int second = log.batches().getFirst().remaining();
        Optional<LogSlice> verified = log.log.view().readVerified(0, 10, 1 << 16, true);
        try (FileChannel file =
                FileChannel.open(root.resolve("t-0/00000000000000000000.log"), StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.allocate(Integer.BYTES).putInt(0, value), second + position);
        }

        assertThatThrownBy(() -> from(0, Map.of("readVerified", verified)).all(10))
                .isInstanceOf(LogChanged.class);
    }
}
