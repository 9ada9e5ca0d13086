package io.kagami.broker.bucket.upload;

import static io.kagami.broker.bucket.upload.UploadSite.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.OffsetRanges;
import io.kagami.broker.storage.repair.Repairs;
import io.kagami.log.AbortedTxn;
import io.kagami.log.DamagedRange;
import io.kagami.log.Removals;
import io.kagami.log.clean.BatchRewriter;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.Placeholders;
import io.kagami.log.repair.Donor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplacementsTest {
    private final List<Donor> donors = new CopyOnWriteArrayList<>();
    private final Set<DamagedRange> ledger = ConcurrentHashMap.newKeySet();
    private final AtomicInteger attempts = new AtomicInteger();
    private volatile boolean acknowledged;

    @TempDir
    Path root;

    private UploadSite site;
    private TestLog log;
    private List<ByteBuffer> original;
    private List<ChunkRef> chunks;

    private record Copy(List<ByteBuffer> batches, long startOffset, boolean mayHaveDiverged) implements Donor {
        @Override
        public Chunk read(long from, long to) {
            ByteBuffer next = batches.stream()
                    .filter(batch -> BatchHeader.lastOffset(batch, 0) >= from)
                    .findFirst()
                    .orElseThrow();
            return new Chunk(startOffset, next.duplicate(), Long.MAX_VALUE, Long.MAX_VALUE, Removals.NONE);
        }
    }

    /** A source that the mirror takes for aligned. */
    private record Source(Donor copy) implements Donor, Donor.Audit {
        @Override
        public Chunk read(long from, long to) throws Unavailable {
            return copy.read(from, to);
        }

        @Override
        public Optional<Audit> audit() {
            return Optional.of(this);
        }

        @Override
        public boolean contradicts(ByteBuffer intact, ByteBuffer other) {
            return false;
        }

        @Override
        public boolean mayReplace(ByteBuffer intact, ByteBuffer other) {
            return true;
        }

        @Override
        public void readKeys(ByteBuffer batch, BatchRewriter.Sink sink) {}
    }

    @BeforeEach
    void open() {
        site = new UploadSite(root, 60_000);
        site.uploader
                .offloadRepair()
                .start(
                        (topic, id) -> {
                            attempts.incrementAndGet();
                            return List.copyOf(donors);
                        },
                        (lost, object) -> {
                            ledger.add(lost.range());
                            return CompletableFuture.completedFuture(acknowledged);
                        });
        site.stored.objects.put("c/points/any", new byte[1]);
        log = site.newLog("t");
        site.round();
    }

    @AfterEach
    void close() {
        site.close();
    }

    private void offload(int batches) throws IOException {
        log.append(batches, "x");
        site.catchUp();
        site.chunkTails();
        original = log.batches();
        chunks = site.layout(log).runs();
        site.offload(log, log.end() - 40);
        site.catchUp();
        assertThat(log.view().localStartOffset()).isPositive();
    }

    private byte[] lose(ChunkRef chunk) {
        byte[] bytes = site.stored.objects.remove(chunk.object().key().path());
        report(chunk.startOffset(), chunk.endOffset());
        return bytes;
    }

    private void report(long from, long to) {
        site.uploader
                .uploadAgain(log.id(), site.head(log).generation(), from, to)
                .toCompletableFuture()
                .join();
    }

    private List<DamagedRange> pending() {
        return site.uploader.offloadRepair().damage().stream()
                .map(Repairs.Damage::range)
                .toList();
    }

    private void roundsUntil(Callable<Boolean> condition) {
        until(() -> {
            assertThat(site.round().behind()).isEmpty();
            return condition.call();
        });
    }

    private void awaitAttempts() {
        int before = attempts.get();
        roundsUntil(() -> attempts.get() > before + 3);
    }

    private void assertHeals() throws IOException {
        roundsUntil(() -> pending().isEmpty());
        site.collect();
        assertThat(site.copy(log))
                .isEqualTo(original.stream()
                        .filter(batch ->
                                BatchHeader.lastOffset(batch, 0) >= log.view().startOffset())
                        .toList());
        assertThat(site.head(log).offloadedEnd())
                .isGreaterThanOrEqualTo(log.view().localStartOffset());
    }

    private static DamagedRange loss(long from, long to) {
        return new DamagedRange(from, to, from, DamagedRange.State.LOST);
    }

    private void transactional(long producerId) {
        log.log.appendMirrored(MemoryRecords.withTransactionalRecords(
                        log.end(),
                        Compression.NONE,
                        producerId,
                        (short) 0,
                        0,
                        0,
                        new SimpleRecord(1, new byte[1], new byte[1]))
                .buffer());
    }

    private void end(long producerId, ControlRecordType type) {
        log.log.appendMirrored(MemoryRecords.withEndTransactionMarker(
                        log.end(), 1, 0, producerId, (short) 0, new EndTransactionMarker(type, 0))
                .buffer());
    }

    private List<AbortedTxn> aborts() throws IOException {
        List<AbortedTxn> all = new ArrayList<>();
        for (ChunkRef chunk : site.layout(log).runs()) {
            all.addAll(new BucketReader(site.stored).summary(chunk).aborts());
        }
        return all;
    }

    /** Producer 1 commits and 2 aborts in the second chunk. Producer 3 aborts in the third. All begin in the first. */
    private void offloadTransactions() throws IOException {
        LongStream.of(1, 2, 3).forEach(this::transactional);
        log.append(60, "x");
        end(1, ControlRecordType.COMMIT);
        end(2, ControlRecordType.ABORT);
        log.append(45, "x");
        end(3, ControlRecordType.ABORT);
        offload(120);
        assertThat(chunks.subList(1, 3)).extracting(ChunkRef::abortedFrom).containsExactly(1L, 2L);
    }

    /** Redpanda 9597: a segment that was added twice counted as replaced, and was collected. */
    @Test
    void inheritedChunksSurviveRepeatedCopiesLostCommitsAndCollections() throws IOException {
        offload(600);
        Set<String> inherited = Set.copyOf(site.stored.objects.keySet());
        site.prefix = "d";
        AtomicInteger rounds = new AtomicInteger();
        roundsUntil(() -> {
            site.collect();
            assertThat(site.copy(log)).isEqualTo(original);
            site.mark();
            site.upload();
            if (rounds.incrementAndGet() == 2) {
                log.beginTerm();
            }
            return !site.head(log).chunks().inherited("d").any();
        });
        site.stored.objects.keySet().removeAll(inherited);
        for (int repeated = 0; repeated < 2; repeated++) {
            report(0, chunks.get(2).endOffset());
            assertHeals();
        }
        assertThat(attempts).hasValue(0);
    }

    @Test
    void theCopyRepairsLostInheritedChunksOnBothSidesOfTheLocalStart() throws IOException {
        offload(200);
        chunks.forEach(chunk -> site.stored.objects.remove(chunk.object().key().path()));
        donors.add(new Copy(original, 0, true));
        site.stored.objects.put("d/points/any", new byte[1]);
        site.prefix = "d";
        roundsUntil(() -> !site.head(log).chunks().inherited("d").any());
        assertHeals();
        assertThat(ledger).isEmpty();
    }

    /** KAFKA-16890: overlapping remote segments moved the log start offset backwards. */
    @Test
    void aReplacementThatOverlapsADeletionKeepsTheLogStart() throws IOException {
        offload(200);
        donors.add(new Copy(original, 0, false));
        CompletableFuture<Void> begun = new CompletableFuture<>();
        CompletableFuture<Void> deleted = new CompletableFuture<>();
        site.onPut = bytes -> {
            begun.complete(null);
            deleted.join();
        };
        lose(chunks.get(0));
        roundsUntil(begun::isDone);
        log.log.advanceStart(11);
        site.round();
        deleted.complete(null);
        assertHeals();
        assertThat(site.head(log).startOffset()).isEqualTo(11);
    }

    @Test
    void theDigestRefusesOtherRecordsAndAdmitsADonorThatMayHaveDiverged() throws IOException {
        offload(200);
        TestLog other = site.newLog("other");
        other.leads = false;
        other.append(200, "y");
        donors.add(new Copy(other.batches(), 0, true));
        lose(chunks.get(1));
        awaitAttempts();
        assertThat(ledger)
                .containsExactly(loss(chunks.get(1).startOffset(), chunks.get(1).endOffset()));
        donors.set(0, new Source(new Copy(other.batches(), 0, false)));
        awaitAttempts();
        donors.set(0, new Copy(original, 0, true));
        assertHeals();
    }

    @Test
    void aRepairFindsTheLostChunkBeforeItAndKeepsAllAborts() throws IOException {
        offloadTransactions();
        List<AbortedTxn> before = aborts();
        donors.add(new Copy(original, 0, false));
        site.stored.objects.remove(chunks.get(1).object().key().path());
        lose(chunks.get(2));
        assertHeals();
        assertThat(aborts()).isEqualTo(before);
    }

    @Test
    void aChunkWithAnAbortWaitsForTheEarlierOneUntilThatIsRestored() throws IOException {
        offloadTransactions();
        List<AbortedTxn> before = aborts();
        donors.add(new Copy(original, chunks.get(2).startOffset(), false));
        byte[] bytes = lose(chunks.get(1));
        lose(chunks.get(2));
        awaitAttempts();
        site.stored.objects.put(chunks.get(1).object().key().path(), bytes);
        assertHeals();
        assertThat(aborts()).isEqualTo(before);
    }

    @Test
    void anAcknowledgedLossEndsItsTransactionsAndExposesNoAbortedRecord() throws IOException {
        offloadTransactions();
        AbortedTxn later = aborts().get(1);
        ChunkRef lost = chunks.get(1);
        lose(lost);
        awaitAttempts();
        assertThat(site.layout(log).runs()).isEqualTo(chunks);
        acknowledged = true;
        roundsUntil(() -> pending().isEmpty());

        assertThat(ledger)
                .containsExactly(new DamagedRange(lost.startOffset(), lost.endOffset(), 1, DamagedRange.State.LOST));
        assertThat(aborts()).containsExactly(new AbortedTxn(2, 1, lost.startOffset()), later);
        assertThat(site.copy(log))
                .filteredOn(batch -> Placeholders.is(batch, 0))
                .extracting(batch -> BatchHeader.producerId(batch, 0))
                .containsExactly(2L, 1L, -1L);
        assertThat(site.head(log).facts().lost()).isEqualTo(OffsetRanges.of(lost.startOffset(), lost.endOffset()));
        assertThat(site.round().updates()).isEmpty();
    }

    @Test
    void whatADonorHasIsSavedWhileTheRestWaits() throws IOException {
        offload(200);
        long from = chunks.get(1).startOffset();
        donors.add(new Copy(original, from + 10, false));
        lose(chunks.get(1));
        lose(chunks.get(2));
        roundsUntil(
                () -> pending().equals(List.of(new DamagedRange(from, from + 10, from, DamagedRange.State.PENDING))));
        assertThat(ledger).containsExactly(loss(from, from + 10));
        donors.set(0, new Copy(original, 0, true));
        assertHeals();
    }

    @Test
    void nothingIsGivenUpInAnEmptyDirectoryOrWhileADonorIsDown() throws IOException {
        offload(200);
        acknowledged = true;
        Map<String, byte[]> mounted = Map.copyOf(site.stored.objects);
        site.stored.objects.clear();
        lose(chunks.get(1));
        roundsUntil(
                () -> !site.uploader.offloadRepair().damage().get(0).obstacle().isEmpty());
        assertThat(attempts).hasValue(0);
        donors.add((from, to) -> {
            throw new Donor.Unavailable("down");
        });
        mounted.forEach((key, bytes) -> {
            if (!key.equals(chunks.get(1).object().key().path())) {
                site.stored.objects.put(key, bytes);
            }
        });
        awaitAttempts();
        site.stored.objects.putAll(mounted);
        assertHeals();
        assertThat(ledger).isEmpty();
    }

    @Test
    void theSourceSuppliesAChunkWhoseStartIsDeletedUnlessItHasGaps() throws IOException {
        offload(200);
        log.log.advanceStart(11);
        List<ByteBuffer> compacted = new ArrayList<>(original);
        compacted.remove(20);
        donors.add(new Source(new Copy(compacted, 11, false)));
        lose(chunks.get(0));
        awaitAttempts();
        donors.set(0, new Source(new Copy(original, 11, false)));
        assertHeals();
    }

    @Test
    void aLostIndexPageIsRebuiltFromADonor() throws IOException {
        offload(600);
        donors.add(new Copy(original, 0, false));
        ChunkList.Page page = site.head(log).chunks().pages().get(0);
        page.copies().forEach(copy -> site.stored.objects.remove(copy.path()));
        report(page.startOffset(), page.endOffset());
        assertHeals();
    }

    @Test
    void aRenewalOfAFormerlyCompactedLogBeginsAtTheLocalStart() throws Exception {
        log.append(200, "x");
        log.put("gone", null);
        log.append(30, "x");
        log.compact(10, Long.MAX_VALUE);
        log.append(30, "x");
        log.compact(20, Long.MAX_VALUE);
        log.compacted = false;
        site.catchUp();
        site.chunkTails();
        original = log.batches();
        site.offload(log, 200);
        site.catchUp();
        long generation = site.head(log).generation();
        report(300, 310);
        assertHeals();
        assertThat(log.view().localStartOffset()).isPositive();
        assertThat(site.head(log).generation()).isGreaterThan(generation);
    }
}
