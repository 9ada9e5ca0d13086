package io.kagami.broker.bucket.upload;

import static io.kagami.broker.bucket.upload.UploadSite.OBJECT_BYTES;
import static io.kagami.broker.bucket.upload.UploadSite.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.bucket.format.ObjectBuilder;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.upload.UploadCalls.Uploaded;
import io.kagami.broker.bucket.upload.core.LogCopy;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.OffsetRanges;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UploaderTest {
    private final CompletableFuture<Void> gate = new CompletableFuture<>();

    @TempDir
    Path root;

    private UploadSite site;
    private TestLog log;

    @BeforeEach
    void open() {
        site = new UploadSite(root, 60_000);
        log = site.newLog("t");
        site.round();
    }

    @AfterEach
    void close() {
        gate.complete(null);
        site.close();
    }

    private void assertCopied(TestLog source) throws IOException {
        assertThat(site.head(source))
                .returns(source.view().startOffset(), BucketHead::startOffset)
                .returns(source.committedEnd(), BucketHead::endOffset);
        assertThat(site.copy(source)).isEqualTo(source.batches());
    }

    private void assertRoundCopies() throws IOException {
        assertThat(site.round().behind()).isEmpty();
        assertCopied(log);
    }

    private void assertBehind(Uploaded result, StatusCode code) {
        assertThat(result.reached()).doesNotContain(log.id());
        assertThat(result.behind())
                .singleElement()
                .returns(code.name(), UploadCalls.Behind::code)
                .returns(List.of(log.id()), UploadCalls.Behind::partitions);
    }

    /** A replica with these batches takes over. */
    private void elect(List<ByteBuffer> batches) {
        log.leads = false;
        log = site.newReplica("next", log.id());
        batches.forEach(batch -> log.log.appendMirrored(batch.duplicate()));
        log.beginTerm();
    }

    @Test
    void logsShareOnePackAndIdleOnesCostNoRequestEvenAfterAnElection() throws IOException {
        List<TestLog> logs =
                IntStream.range(0, 10).mapToObj(i -> site.newLog("u" + i)).toList();
        logs.forEach(each -> each.append(1, "x"));
        site.round();
        assertThat(site.round().updates()).isEmpty();
        logs.forEach(TestLog::beginTerm);
        Uploaded result = site.round();

        assertThat(result.reached()).hasSize(11);
        assertThat(result.updates()).isEmpty();
        assertThat(site.requests).hasValue(1);
        for (TestLog each : logs) {
            assertCopied(each);
        }
    }

    @Test
    void eachLogEndsAtTheMarkOfItsStep() {
        List<TestLog> logs = List.of(site.newLog("__transaction_state"), site.newLog("__consumer_offsets"), log);
        for (Runnable step :
                List.<Runnable>of(site::markStarts, () -> site.markEnds(true), () -> site.markEnds(false))) {
            step.run();
            logs.forEach(each -> each.append(50, "x"));
        }

        assertThat(site.commit(site.upload()).reached()).hasSize(3);
        assertThat(logs).extracting(each -> site.head(each).endOffset()).containsExactly(0L, 100L, 200L);
        assertThatThrownBy(site::upload).hasCauseInstanceOf(Refused.class);
    }

    @Test
    void onlyCommittedBatchesAreUploadedAndAnUnknownHighWatermarkLowersNothing() throws IOException {
        log.committedMax = 6;
        log.append(100, "x");
        assertRoundCopies();

        log.beginTerm();
        log.committedMax = -1;
        assertBehind(site.round(), StatusCode.BACKUP_AWAITS_REPLICAS);
        assertThat(site.head(log).endOffset()).isEqualTo(6);
    }

    @Test
    void oldFormatsHolesAndHugeBatchesAreCopiedFromAnyStart() throws IOException {
        SimpleRecord record = new SimpleRecord(1, new byte[1], new byte[1]);
        for (byte magic = 0; magic < 2; magic++) {
            for (Compression codec :
                    List.of(Compression.NONE, Compression.gzip().build())) {
                log.log.appendMirrored(MemoryRecords.withRecords(
                                magic, log.end() + 3, codec, TimestampType.CREATE_TIME, record, record)
                        .buffer());
                assertRoundCopies();
                log.beginTerm();
            }
        }
        log.log.appendMirrored(MemoryRecords.withRecords(1L << 33, Compression.NONE, 0, record, record)
                .buffer());
        log.put("huge", "x".repeat(ObjectBuilder.EXTENT_BYTES + 1));
        log.append(2, "x");
        site.catchUp();
        for (long start : List.of(9L, 1_000L, (1L << 33) + 1, log.end() + 9, log.end() + 20)) {
            log.append(2, "x");
            log.log.advanceStart(start);
            assertRoundCopies();
        }
    }

    @Test
    void aTruncationAndRefillBetweenTwoReadsProposesNothing() throws IOException {
        log.append(18, "x");
        AtomicInteger reads = new AtomicInteger();
        log.beforeRead = () -> {
            if (reads.incrementAndGet() == 2) {
                site.truncate(log, 4);
                log.append(16, "y");
            }
        };
        Uploaded result = site.round();

        assertBehind(result, StatusCode.BACKUP_TOPIC_CHANGED);
        assertThat(result.updates()).isEmpty();
        assertRoundCopies();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRefillWithTheSameLastBatchIsUploadedAfterARecopyOrAPowerLoss(boolean recorded) throws IOException {
        log.append(10, "x");
        site.round();
        long generation = site.head(log).generation();
        if (recorded) {
            site.truncate(log, 4);
        } else {
            log.log.truncateTo(4);
            log.beginTerm();
        }
        log.append(7, "y");
        log.append(1, "x");

        assertRoundCopies();
        assertThat(site.head(log).generation()).isGreaterThan(generation);
    }

    @Test
    void anUncleanLeaderKeepsTheOldChunksThatItShares() throws IOException {
        log.append(500, "x");
        site.catchUp();
        ChunkRef first = site.layout(log).runs().get(0);
        log.log.truncateTo(800);
        log.append(110, "y");
        log.beginTerm();

        assertRoundCopies();
        assertThat(site.layout(log).runs()).startsWith(first);
    }

    @Test
    void aLeaderWithALowerStartAddsWhatTheCopyLacks() throws IOException {
        log.append(10, "x");
        List<ByteBuffer> all = log.batches();
        log.log.advanceStart(7);
        site.round();
        elect(all);

        assertRoundCopies();
        site.chunkTails();
        assertCopied(log);
    }

    @Test
    void aBacklogHasFourUploadsInFlightDelaysNoPackAndNeedsNoFurtherRound() throws IOException {
        AtomicInteger chunks = new AtomicInteger();
        site.onPut = bytes -> {
            if (bytes > OBJECT_BYTES / 2) {
                chunks.incrementAndGet();
                gate.join();
            }
        };
        TestLog other = site.newLog("other");
        other.append(1, "x");
        log.append(1_000, "x");

        assertBehind(site.round(), StatusCode.BACKUP_BACKLOG);
        assertCopied(other);
        until(() -> chunks.get() == 4);
        gate.complete(null);
        until(() -> site.stored.objects.size() > log.view().sizeInBytes() / OBJECT_BYTES);
        assertRoundCopies();
        assertThat(site.head(log).chunks().pages()).isNotEmpty();
    }

    @Test
    void aBusyLogHasCompletePointsAndALostCommitRepeatsNoChunk() throws IOException {
        for (int round = 0; round < 6; round++) {
            log.append(300, "x");
            site.mark();
            log.append(100, "x");
            Uploaded result = site.upload();
            assertThat(result.behind()).isEmpty();
            if (round % 2 == 0) {
                site.commit(result);
            }
        }

        assertRoundCopies();
        assertThat(site.stored.objects.values().stream()
                        .mapToLong(bytes -> bytes.length)
                        .sum())
                .isLessThan(log.view().sizeInBytes() * 5 / 4);
    }

    @Test
    void aHungDiskDelaysNoOther() throws IOException {
        site.close();
        site = new UploadSite(root.resolve("impatient"), 200);
        log = site.newLog("t");
        TestLog other = site.newLog("other");
        other.disk = "another disk";
        log.beforeRead = gate::join;
        for (int batches : List.of(1, 300, 1)) {
            log.append(batches, "x");
            other.append(batches, "x");
            until(() -> site.round().reached().contains(other.id()));
            assertBehind(site.round(), StatusCode.BACKUP_LOG_UNREADABLE);
            assertCopied(other);
        }
        gate.complete(null);
        site.catchUp();
        assertCopied(log);
    }

    @Test
    void aBadBucketIsNamedAndHoldsRecordsForOneRoundOnly() {
        log.append(1, "x");
        site.onPut = bytes -> {
            throw new BucketException(BucketException.Kind.DENIED, "", "no");
        };
        site.mark();
        assertThat(log.heldFrom).isZero();
        assertBehind(site.upload(), StatusCode.BUCKET_DENIED);
        assertThat(log.heldFrom).isEqualTo(Long.MAX_VALUE);

        site.onPut = bytes -> gate.join();
        site.timeoutMs = 50;
        site.mark();
        assertThat(log.heldFrom).isEqualTo(Long.MAX_VALUE);
        assertBehind(site.upload(), StatusCode.BACKUP_UPLOAD_SLOW);
    }

    @Test
    void packsShrinkAfterARoundHasTimedOut() {
        IntStream.range(0, 12).forEach(i -> site.newLog("u" + i).append(2, "x"));
        site.onPut = bytes -> gate.join();
        site.timeoutMs = 50;
        assertThat(site.round().behind()).isNotEmpty();
        List<Integer> sizes = new CopyOnWriteArrayList<>();
        site.onPut = sizes::add;
        gate.complete(null);
        site.timeoutMs = 20_000;

        assertThat(site.round().behind()).isEmpty();
        assertThat(sizes).hasSizeGreaterThan(1);
    }

    @Test
    void lostChunksPacksAndPagesAreUploadedAgainInTheSameGeneration() throws IOException {
        log.append(450, "x");
        site.round();
        site.chunkTails();
        for (int pack = 0; pack < 3; pack++) {
            log.append(1, "x");
            site.round();
        }
        long generation = site.head(log).generation();
        List<ChunkRef> runs = site.layout(log).runs();
        for (ChunkRef lost : List.of(runs.get(2), runs.get(runs.size() - 2))) {
            site.stored.objects.remove(lost.object().key().path());
            site.uploader.uploadAgain(log.id(), generation, lost.startOffset(), lost.endOffset());
        }
        assertRoundCopies();
        assertThat(site.layout(log).runs()).contains(runs.get(1), runs.get(3));

        site.head(log).chunks().pages().forEach(page -> page.copies()
                .forEach(copy -> site.stored.objects.remove(copy.path())));
        log.append(400, "x");
        assertThat(site.round().behind()).isEmpty();
        site.layout(log)
                .losses()
                .forEach(loss -> site.uploader.uploadAgain(log.id(), generation, loss.startOffset(), loss.endOffset()));
        assertRoundCopies();
        assertThat(site.head(log).generation()).isEqualTo(generation);
    }

    @Test
    void placeholdersReplaceNoStoredBatchAndAreReplacedOnceALeaderHasTheirs() throws Exception {
        log.append(4, "x");
        site.round();
        log.append(4, "x");
        List<ByteBuffer> intact = log.batches();
        log.corrupt(root, 8);
        log.corrupt(root, 6);
        assertBehind(site.round(), StatusCode.BACKUP_LOG_UNREADABLE);

        log.giveUpDamage();
        log.beginTerm();
        site.round();
        site.chunkTails();
        assertThat(site.copy(log).subList(0, 4)).isEqualTo(intact.subList(0, 4));
        assertThat(site.head(log).facts().lost()).isEqualTo(OffsetRanges.of(8, 10));

        elect(intact);
        assertRoundCopies();
        assertThat(site.head(log).facts().lost()).isEqualTo(OffsetRanges.NONE);
    }

    private void fillAndCompact() throws Exception {
        log.put("filler", "x".repeat(1_500));
        log.put("filler", "x".repeat(1_500));
        log.compact(site.nowMs.incrementAndGet(), Long.MAX_VALUE);
    }

    @Test
    void aTombstoneThatExpiredBeforeItsUploadRevivesNoKey() throws Exception {
        log.put("gone", "value");
        site.round();
        log.put("gone", null);
        fillAndCompact();
        fillAndCompact();

        assertRoundCopies();
        assertThat(site.head(log).facts().removedEnd()).isEqualTo(2);
    }

    @Test
    void aCompactionBeyondTheMarkLeavesTheLogBehind() throws Exception {
        log.put("key", "marked");
        site.mark();
        log.put("key", "later");
        fillAndCompact();

        assertBehind(site.commit(site.upload()), StatusCode.BACKUP_TOPIC_CHANGED);
        assertRoundCopies();
    }

    @ParameterizedTest
    @ValueSource(strings = {"size", "age", "policy"})
    void aCopyWithRemovedRecordsIsReplacedWhilePointsStayComplete(String reason) throws Exception {
        log.put("key", "x".repeat(reason.equals("size") ? 20_000 : 1));
        log.put("key", "new");
        site.round();
        long generation = site.head(log).generation();
        fillAndCompact();
        site.round();
        site.nowMs.addAndGet(reason.equals("age") ? LogCopy.SURPLUS_MS : 0);
        log.compacted = !reason.equals("policy");

        until(() -> {
            assertThat(site.round().behind()).isEmpty();
            return site.head(log).generation() != generation;
        });
        assertCopied(log);
        assertThat(site.round().updates()).isEmpty();
    }

    @Test
    void transactionsResumeWithoutTheCoordinatorAndTheRoundIsThenIncomplete() throws IOException {
        log = site.newLog(Topic.TRANSACTION_STATE_TOPIC_NAME);
        site.mark();
        assertThat(log.pause).succeedsWithin(Duration.ofMinutes(1));
        log.append(1, "decision");

        assertBehind(site.upload(), StatusCode.BACKUP_TOPIC_CHANGED);
        assertRoundCopies();
    }
}
