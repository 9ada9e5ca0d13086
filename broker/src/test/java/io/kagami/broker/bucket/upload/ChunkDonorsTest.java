package io.kagami.broker.bucket.upload;

import static io.kagami.broker.Fakes.fake;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.collect.StoredHistory;
import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.HeadDonor;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.Removals;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.repair.Donor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The bucket has lost the only chunk, of round 1, with one batch at each offset below 4. The local log starts after it. */
class ChunkDonorsTest {
    private static final LogOptions OPTIONS = new LogOptions(1 << 20, Long.MAX_VALUE, 100, 1 << 12);

    @TempDir
    Path root;

    @AutoClose
    private LogDirectory directory;

    private final MemoryStore store = new MemoryStore();
    private final StoredHistory history = new StoredHistory(store, "p");
    private TestLog log;
    private String lostKey;

    /** @param content "same", "other" for other timestamps, or "gap" without offset 2 */
    private record Copy(String kind, String content, long removedEnd) implements Donor {
        @Override
        public Chunk read(long from, long to) {
            ByteBuffer batches = ByteBuffer.allocate(1024);
            for (long offset = from; offset < 4; offset++) {
                if (offset != 2 || !content.equals("gap")) {
                    batches.put(MemoryRecords.withRecords(
                                    offset,
                                    Compression.NONE,
                                    new SimpleRecord(content.equals("other") ? 2 : 1, new byte[20]))
                            .buffer());
                }
            }
            return new Chunk(0, batches.flip(), 4, 4, new Removals(removedEnd, 0));
        }

        @Override
        public boolean mayHaveDiverged() {
            return kind.equals("diverged");
        }

        @Override
        public Optional<Audit> audit() {
            return Optional.of(fake(Audit.class, Map.of())).filter(any -> kind.equals("source"));
        }
    }

    @BeforeEach
    void loseChunk() throws BucketException {
        directory = FileLogDirectory.open(root, name -> OPTIONS, InstantSource.system());
        log = new TestLog(StoredHistory.PARTITION, directory.create(new LogName("t", 0), new UUID(1, 2), OPTIONS));
        log.log.restartAt(4);
        lostKey = history.chunk(0, 4);
        history.point(true);
        store.objects.remove(lostKey);
    }

    private String find(Donor copy, BucketHead head, long from, long to, int bytesMax) throws IOException {
        HeadDonor own = new HeadDonor(new Points(store), "p", new BucketReader(store), log.id(), head);
        BucketReader.Loss loss = new BucketReader.Loss(
                0, head.endOffset(), new BucketException(BucketException.Kind.MISSING, lostKey, "no such object"));
        ChunkDonors.Found found = new ChunkDonors(log, own, loss, List.of(copy))
                .find(head.chunks().recent().getFirst(), from, to, bytesMax);
        if (found.missing) {
            return found.obstacle.isPresent() ? "later" : "missing";
        }
        return found.batches.stream()
                        .map(batch -> BatchHeader.baseOffset(batch, 0) + " ")
                        .collect(Collectors.joining()) + "below " + found.endOffset;
    }

    @ParameterizedTest
    @CsvSource({
        "diverged, same,  false, 0, 0 1 2 3 below 4",
        "source,   same,  false, 0, 0 1 2 3 below 4",
        "replica,  other, false, 0, 0 1 2 3 below 4",
        "diverged, other, false, 0, missing",
        "source,   other, false, 0, missing",
        "source,   gap,   false, 0, missing",
        "replica,  gap,   false, 0, 0 1 3 below 4",
        "replica,  gap,   true,  0, later",
        "replica,  gap,   false, 1, later"
    })
    void onlyAReplicaNeedsNoProofAndNoCompactedCopyDonatesAPart(
            String kind, String content, boolean compacted, long removedEnd, String expected) throws IOException {
        log.compacted = compacted;
        assertThat(find(new Copy(kind, content, removedEnd), history.head, 0, 4, 1024))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"same, 1024, 1 2 below 3", "other, 1024, 1 2 below 3", "other, 1, 1 below 2"})
    void aPartOfAChunkHasOnlyItsOwnBatches(String content, int bytesMax, String expected) throws IOException {
        assertThat(find(new Copy("replica", content, 0), history.head, 1, 3, bytesMax))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"4, 2, other, missing", "3, 1, other, missing", "3, 2, other, 0 1 2 below 3", "3, 2, gap, missing"})
    void aSourceMayDifferFromTheChunkOnlyAfterATruncationWithinIt(
            long endOffset, long generation, String content, String expected) throws IOException {
        BucketHead head = new BucketHead(
                1, generation, 0, endOffset, history.head.chunks(), Optional.empty(), 0, BucketHead.Facts.NONE);
        assertThat(find(new Copy("source", content, 0), head, 0, endOffset, 1024))
                .isEqualTo(expected);
    }
}
