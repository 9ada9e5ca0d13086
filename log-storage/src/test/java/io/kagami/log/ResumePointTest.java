package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.clean.Compactor;
import io.kagami.log.clean.Keyed;
import io.kagami.log.clean.Pace;
import io.kagami.log.clean.PlainRewriter;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.disk.FileCheck;
import io.kagami.log.segment.FileNames;
import io.kagami.log.segment.Segment;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A start reads only what follows the resume point, and gives the log that a scan of all batches would. */
class ResumePointTest {
    private static final int SEGMENT_BYTES = 100_000;
    private static final LogOptions OPTIONS = new LogOptions(SEGMENT_BYTES, Long.MAX_VALUE, 4096, 1 << 16);
    private static final int PRODUCERS = 3;

    private final CountingDisk disk = new CountingDisk();
    private final List<RepairedLog> replicas = new ArrayList<>();

    @TempDir
    private Path temp;

    @AfterEach
    void release() {
        replicas.forEach(RepairedLog::close);
    }

    private RepairedLog replica(String name, LogOptions options) {
        replicas.add(new RepairedLog(disk, temp.resolve(name), options));
        return replicas.getLast();
    }

    /** With a point at its end. About 100 batches fill a segment. */
    private RepairedLog filled(String name, int batches) {
        RepairedLog replica = replica(name, OPTIONS);
        append(replica, batches, 0);
        storePoint(replica);
        return replica;
    }

    /** Interleaved transactions, of which some are aborted, with a new leader epoch every 150 offsets. */
    private static void append(RepairedLog replica, int batches, int epochsAhead) {
        for (int i = 0; i < batches; i++) {
            long offset = replica.view().endOffset();
            TestBatches.Builder next = batch().offset(offset)
                    .epoch((int) (offset / 150) + epochsAhead)
                    .timestamps(1_000 + offset, 1_000 + offset)
                    .transactional();
            if (offset % 13 == 12) {
                next.producer(offset % PRODUCERS, 0, -1).control((int) (offset % 2));
            } else {
                next.producer(offset % PRODUCERS, 0, (int) offset).records(1).valueBytes(1_000);
            }
            replica.log().appendMirrored(next.build());
        }
    }

    private static SegmentedLog log(RepairedLog replica) {
        return (SegmentedLog) replica.log();
    }

    private static void storePoint(RepairedLog replica) {
        replica.log().storeResumePoint().toCompletableFuture().join();
    }

    private static boolean hasPoint(RepairedLog replica) throws IOException {
        return !replica.files(FileNames.RESUME).isEmpty();
    }

    private long bytesReadByACrash(RepairedLog replica) throws IOException {
        List<Object> before = state(replica);
        long read = disk.bytesRead();
        replica.crashAndStart();
        read = disk.bytesRead() - read;
        assertThat(state(replica)).isEqualTo(before);
        RepairedLog.assertIntact(replica.log());
        return read;
    }

    private static List<Object> state(RepairedLog replica) throws IOException {
        SegmentedView view = log(replica).view();
        List<Object> state = new ArrayList<>(List.of(
                view.startOffset(),
                view.endOffset(),
                view.lastStableOffset(),
                view.epochs(),
                view.maxTimestamp(),
                view.abortedIn(view.startOffset(), view.endOffset()),
                CompactedView.batches(view)));
        for (int producer = 0; producer < PRODUCERS; producer++) {
            state.add(replica.log().producers().entry(producer));
        }
        view.segments().all().stream().map(Segment::state).forEach(state::add);
        return state;
    }

    @ParameterizedTest
    @ValueSource(ints = {90, 300, 3_000})
    void aStartReadsOnlyTheBatchesAfterThePoint(int batches) throws IOException {
        RepairedLog replica = filled("a", batches);
        append(replica, 5, 0);
        assertThat(bytesReadByACrash(replica)).isLessThan(30_000);
        assertThat(replica.log().isFlushedBelow(batches)).isTrue();
        assertThat(replica.log().isFlushedBelow(batches + 1)).isFalse();
    }

    @Test
    void aStartFollowsTheRollsAfterThePoint() throws IOException {
        RepairedLog replica = filled("a", 1_050);
        append(replica, 200, 0);
        assertThat(bytesReadByACrash(replica)).isBetween(2L * SEGMENT_BYTES - 10_000, 3L * SEGMENT_BYTES);
    }

    @Test
    void aStartOpensNoSealedSegment() {
        MeteredDisk metered = new MeteredDisk(1_000);
        replicas.add(new RepairedLog(metered, temp, OPTIONS));
        append(replicas.getLast(), 1_050, 0);
        replicas.getLast().directory().close();
        replicas.getLast().start();
        assertThat(metered.mappings).hasValue(2);
    }

    @Test
    void theLogStartOfThePointOutlastsACrash() throws IOException {
        RepairedLog replica = replica("a", OPTIONS);
        append(replica, 190, 0);
        replica.log().advanceStart(160);
        storePoint(replica);
        assertThat(bytesReadByACrash(replica)).isLessThan(30_000);
    }

    @Test
    void aLogThatEndsBelowItsStoredStartLosesItsPoint() throws IOException {
        RepairedLog replica = filled("a", 90);
        replica.directory().offsets().raiseStart(replica.log().name(), 500);
        replica.crashAndStart();
        assertThat(replica.view().endOffset()).isEqualTo(500);
        assertThat(hasPoint(replica)).isFalse();
    }

    @Test
    void theRemovalOfAPointIsFlushed() throws IOException {
        Path directory = filled("a", 90).files(FileNames.RESUME).getFirst().getParent();
        FaultyDisk failing = new FaultyDisk();
        failing.broken = (op, path) -> op == FaultyDisk.Op.FORCE_DIRECTORY;
        assertThatThrownBy(() -> ResumeCheckpoint.delete(failing, directory)).isInstanceOf(IOException.class);
    }

    @Test
    void aDirectoryNamesTheLogsWithABacklogExceptTheBufferOfAMove() {
        RepairedLog kept = filled("kept", 290);
        RepairedLog behind = replica("behind", OPTIONS);
        RepairedLog buffer = replica("buffer", OPTIONS.asBuffer());
        append(behind, 290, 0);
        append(buffer, 290, 0);
        replicas.forEach(each -> each.directory().resumePointsDue(0));

        assertThat(behind.directory().resumePointsDue(ResumeSchedule.WAIT_MS_MAX))
                .containsExactly(behind.log().name());
        assertThat(kept.directory().resumePointsDue(ResumeSchedule.WAIT_MS_MAX)).isEmpty();
        assertThat(buffer.directory().resumePointsDue(ResumeSchedule.WAIT_MS_MAX))
                .isEmpty();
    }

    @Test
    void aTruncationBelowThePointLeavesANewOne() throws IOException {
        RepairedLog replica = filled("a", 1_050);
        replica.log().truncateTo(900);
        replica.log().renewResumePoint();
        assertThat(bytesReadByACrash(replica)).isLessThan(30_000);
    }

    /** The new batches have the same sizes and epochs, so only the removal can tell that the point is outdated. */
    @ParameterizedTest
    @ValueSource(strings = {"stored", "taken", "restarted"})
    void aPointNeverDescribesBatchesThatWereReplaced(String how) throws IOException {
        RepairedLog replica = replica("a", OPTIONS);
        appendOf(replica, 0, 50);
        Runnable store = log(replica).resume().take().orElseThrow();
        if (!how.equals("taken")) {
            store.run();
        }
        if (how.equals("restarted")) {
            replica.log().restartAt(0);
        } else {
            replica.log().truncateTo(5);
        }
        appendOf(replica, 1, 50);
        store.run();
        assertThat(hasPoint(replica)).isFalse();
        bytesReadByACrash(replica);
    }

    private static void appendOf(RepairedLog replica, long producerId, long endOffset) {
        for (long offset = replica.view().endOffset(); offset < endOffset; offset++) {
            replica.log()
                    .appendMirrored(batch().offset(offset)
                            .epoch(0)
                            .producer(producerId, 0, (int) offset)
                            .records(1)
                            .valueBytes(1_000)
                            .build());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aTruncationToTheLogStartTakesItsEpochFromThePoint(int laterBatches) throws IOException {
        RepairedLog replica = replica("a", OPTIONS);
        append(replica, 50, 0);
        replica.log().advanceStart(50);
        storePoint(replica);
        append(replica, laterBatches, 0);
        replica.log().truncateTo(50);
        assertThat(ResumeCheckpoint.read(disk, temp.resolve("a/t-0")).stream())
                .allMatch(stored -> stored.point().epochs().equals(log(replica).epochs()));
    }

    @Test
    void compactionRemovesAPointInItsSegmentsAndKeepsALaterOne() throws Exception {
        RepairedLog replica = replica("a", OPTIONS.with(new LogOptions.Compaction(true, 0, 0, Long.MAX_VALUE, 0.0)));
        appendKeyed(replica, 50);
        storePoint(replica);
        appendKeyed(replica, 200);
        compact(replica);
        assertThat(hasPoint(replica)).isFalse();

        appendKeyed(replica, 200);
        storePoint(replica);
        compact(replica);
        assertThat(bytesReadByACrash(replica)).isLessThan(SEGMENT_BYTES / 2);
    }

    @Test
    void segmentsThatCompactionReplacesBelowThePointMakeANewOneDue() throws Exception {
        RepairedLog replica = replica("a", OPTIONS.with(new LogOptions.Compaction(true, 0, 0, Long.MAX_VALUE, 0.0)));
        appendKeyed(replica, 450);
        storePoint(replica);
        assertThat(log(replica).resume().backlog().isEmpty()).isTrue();

        compact(replica);
        assertThat(log(replica).resume().backlog().sealed()).isTrue();
        storePoint(replica);
        assertThat(log(replica).resume().backlog().isEmpty()).isTrue();
    }

    private static void appendKeyed(RepairedLog replica, int batches) {
        for (int i = 0; i < batches; i++) {
            replica.log()
                    .append(
                            Keyed.batch()
                                    .at(1_000)
                                    .put("k" + i % 3, "v".repeat(1_000))
                                    .build(),
                            0);
        }
    }

    private static void compact(RepairedLog replica) throws Exception {
        Compactor compactor =
                new Compactor(new PlainRewriter(), Pace.UNLIMITED, new Compactor.Limits(1 << 14, 0.9, 4096, 1 << 20));
        replica.log().compact(compactor, 9_000, () -> Long.MAX_VALUE, Runnable::run);
    }

    /** In a sealed segment and in the active one: a base offset, a leader epoch and a record. */
    @ParameterizedTest
    @ValueSource(ints = {7, 15, 500})
    void damageThatAStartSkipsIsNeverServedAndIsRepaired(int byteOfBatch) throws Exception {
        RepairedLog intact = filled("intact", 290);
        for (long offset : List.of(120L, 250L)) {
            RepairedLog damaged = filled("damaged" + offset, 290);
            damaged.flip(offset, byteOfBatch);
            damaged.crashAndStart();
            assertThat(damaged.integrity().needsRepair()).isFalse();
            assertThatThrownBy(() -> CompactedView.batches(damaged.view())).isInstanceOf(StorageFault.class);
            assertThat(log(damaged).resume().take()).isEmpty();

            assertThat(damaged.repair(intact).obstacle()).isEmpty();
            assertThat(hasPoint(damaged)).isFalse();
            assertThat(CompactedView.batches(damaged.view())).isEqualTo(CompactedView.batches(intact.view()));
            storePoint(damaged);
            assertThat(bytesReadByACrash(damaged)).isLessThan(30_000);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {FileNames.INDEX, FileNames.TIME_INDEX})
    void aLostIndexOfASealedSegmentCostsOnlyThatSegment(String suffix) throws IOException {
        RepairedLog replica = filled("a", 1_050);
        CompactedView.batches(replica.view());
        Files.delete(replica.files("[0-9]+" + suffix).get(3));
        assertThat(bytesReadByACrash(replica)).isLessThan(4L * SEGMENT_BYTES);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "[0-9]+[.]index",
                "[0-9]+[.]timeindex",
                "[0-9]+[.]txnindex",
                "[0-9]+[.]checksum",
                FileNames.RESUME
            })
    void aDamagedFileIsRebuiltFromTheBatches(String pattern) throws IOException {
        for (int which = 0; which < 4; which++) {
            RepairedLog replica = filled("a" + which, 290);
            List<Object> before = state(replica);
            replica.directory().checkpoint();
            replica.close();
            Path file = which < 2
                    ? replica.files(pattern).getFirst()
                    : replica.files(pattern).getLast();
            if (which % 2 == 0) {
                Files.delete(file);
            } else {
                Files.write(file, new byte[which == 1 ? 10 : (int) Files.size(file)]);
            }
            replica.start();
            assertThat(state(replica)).as("%s", file).isEqualTo(before);
            RepairedLog.assertIntact(replica.log());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void batchesThatAreMissingBelowThePointAreReported(int segment) throws IOException {
        RepairedLog replica = filled("a", 290);
        replica.directory().checkpoint();
        replica.close();
        try (FileChannel file = FileChannel.open(replica.files(".*[.]log").get(segment), StandardOpenOption.WRITE)) {
            file.truncate(file.size() - 1);
        }
        replica.start();
        assertThat(replica.view().endOffset()).isEqualTo(290);
        assertThat(replica.view().damage()).hasSize(1);
        assertThat(hasPoint(replica)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSegmentThatIsMissingWithAllItsFilesIsNotPassedOver(boolean checkpointed) throws IOException {
        RepairedLog replica = filled("a", 290);
        long base = log(replica).view().segments().get(1).baseOffset();
        if (checkpointed) {
            replica.directory().checkpoint();
        }
        replica.close();
        Segment.deleteFiles(disk, temp.resolve("a/t-0"), base);
        replica.start();
        assertThat(
                        replica.view().damage().isEmpty()
                                ? replica.view().endOffset()
                                : replica.view().damage().getFirst().startOffset())
                .isEqualTo(base);
    }

    /** The later segments may have the only copy of their records. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSegmentThatIsLostBelowThePointIsRepairedAndTheLaterOnesStay(boolean shortened) throws Exception {
        RepairedLog donor = filled("donor", 490);
        RepairedLog replica = replica("a", OPTIONS);
        append(replica, 50, 0);
        replica.directory().checkpoint();
        append(replica, 440, 0);
        storePoint(replica);
        Segment lost = log(replica).view().segments().get(1);
        replica.close();
        if (shortened) {
            Files.delete(FileNames.of(lost.path().getParent(), lost.baseOffset(), FileNames.CHECKSUM));
            Files.write(lost.path(), Arrays.copyOf(Files.readAllBytes(lost.path()), SEGMENT_BYTES / 2));
        } else {
            Segment.deleteFiles(disk, lost.path().getParent(), lost.baseOffset());
        }

        replica.start();
        assertThat(replica.view().endOffset()).isEqualTo(490);
        assertThat(replica.view().damage()).hasSize(1);
        replica.repair(donor);
        assertThat(CompactedView.batches(replica.view())).isEqualTo(CompactedView.batches(donor.view()));
    }

    /** An earlier release ignores the file. */
    @Test
    void aPointThatAnotherProgramHasOutdatedIsNotUsed() throws IOException {
        RepairedLog replica = filled("a", 90);
        Path file = replica.files(FileNames.RESUME).getFirst();
        byte[] outdated = Files.readAllBytes(file);
        replica.log().truncateTo(80);
        append(replica, 10, 1);
        Files.write(file, outdated);
        bytesReadByACrash(replica);
        assertThat(hasPoint(replica)).isFalse();
    }

    @Test
    void theScrubMakesADamagedPointDue() throws Exception {
        RepairedLog replica = filled("a", 290);
        Path file = replica.files(FileNames.RESUME).getFirst();
        replica.directory().scrubFiles(new FileCheck(), Pace.UNLIMITED);
        assertThat(file).exists();

        RepairedLog.flip(file, 100, 0);
        assertThat(log(replica).resume().backlog().isEmpty()).isTrue();
        FileCheck check = new FileCheck();
        replica.directory().scrubFiles(check, Pace.UNLIMITED);
        assertThat(check.repaired()).containsExactly(file);
        assertThat(log(replica).resume().backlog().bytes())
                .isEqualTo(replica.view().sizeInBytes());
    }

    /** The worst disk keeps only what was flushed, and another one also a random part of the rest. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPowerCutAtAnyWriteOfANewPointKeepsWhatTheEarlierOneCovered(boolean onlyFlushed) throws IOException {
        boolean interrupted = true;
        for (int changes = 0; interrupted; changes++) {
            Path root = Files.createDirectory(temp.resolve("before" + changes));
            SimDisk simulated = new SimDisk(root, new Random(changes));
            try (RepairedLog replica = new RepairedLog(simulated, root, OPTIONS)) {
                append(replica, 150, 0);
                storePoint(replica);
                append(replica, 100, 0);
                simulated.cutAfter(changes);
                try {
                    log(replica).resume().take().orElseThrow().run();
                    interrupted = false;
                } catch (SimDisk.PowerCut cut) {
                    assertThat(changes).isLessThan(50);
                }
                if (onlyFlushed) {
                    simulated.crashToForced(temp.resolve("after" + changes));
                } else {
                    simulated.crash(temp.resolve("after" + changes));
                }
            }
            long before = disk.bytesRead();
            RepairedLog recovered = replica("after" + changes, OPTIONS);
            assertThat(disk.bytesRead() - before).isLessThan(interrupted ? 4L * SEGMENT_BYTES : 30_000);
            assertThat(hasPoint(recovered)).isTrue();
            assertThat(recovered.view().endOffset()).isBetween(interrupted ? 150L : 250L, 250L);
            RepairedLog.assertIntact(recovered.log());
        }
    }

    @Test
    void anAbortAfterThePointCoversTheBatchesBeforeIt() throws IOException {
        RepairedLog replica = filled("a", 290);
        long first = replica.log().producers().entry(0).firstOffset();
        replica.log().appendMirrored(Keyed.marker(290, 1, 2_000, 0, 0, ControlRecord.ABORT));
        bytesReadByACrash(replica);
        assertThat(replica.view().abortedIn(290, 291))
                .extracting(AbortedTxn::firstOffset)
                .containsExactly(first);
    }
}
