package io.kagami.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.DamagedRange.State;
import io.kagami.log.clean.BatchRewriter;
import io.kagami.log.clean.Compactor;
import io.kagami.log.clean.Keyed;
import io.kagami.log.clean.Pace;
import io.kagami.log.clean.PlainRewriter;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.Placeholders;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.disk.FileDisk;
import io.kagami.log.repair.Donor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LogRepairTest {
    private static final LogOptions PLAIN = new LogOptions(700, Long.MAX_VALUE, 100, 1 << 12);
    private static final LogOptions COMPACTED =
            PLAIN.with(new LogOptions.Compaction(true, 1_000, 0, Long.MAX_VALUE, 0.01));
    private static final int BASE_OFFSET = 6;
    /** Damage to it keeps the digest from correcting another header of the segment. */
    private static final int LENGTH = 11;

    private static final int LEADER_EPOCH = 15;
    private static final int RECORD = 70;

    @TempDir
    Path temp;

    private final List<RepairedLog> replicas = new ArrayList<>();

    @AfterEach
    void close() {
        replicas.forEach(RepairedLog::close);
    }

    /** Twenty batches, four in each segment. The key at offset 0 has its tombstone at 9. */
    private RepairedLog replica(LogOptions options, int epoch) {
        RepairedLog replica = new RepairedLog(temp.resolve("replica" + replicas.size()), options);
        replicas.add(replica);
        append(replica, 20, epoch);
        return replica;
    }

    private static void append(RepairedLog replica, int batches, int epoch) {
        for (int i = 0; i < batches; i++) {
            long offset = replica.view().endOffset();
            Keyed batch =
                    offset == 9 ? Keyed.batch().remove("k0") : Keyed.batch().put("k" + offset, "x".repeat(100));
            replica.log().append(batch.build(), epoch);
        }
    }

    private static List<Long> offsets(RepairedLog replica) throws IOException {
        return CompactedView.uncommitted(replica.view()).stream()
                .map(CompactedView.Row::offset)
                .toList();
    }

    private static void compact(RepairedLog replica, long nowMs) throws Exception {
        Compactor compactor =
                new Compactor(new PlainRewriter(), Pace.UNLIMITED, new Compactor.Limits(1 << 12, 0.9, 512, 1 << 20));
        replica.log().compact(compactor, nowMs, () -> Long.MAX_VALUE, Runnable::run);
    }

    @ParameterizedTest
    @ValueSource(ints = {BASE_OFFSET, 7, 11, LEADER_EPOCH, 16, 26, RECORD})
    void aReadOfOldBatchesFindsDamageInsteadOfServingIt(int position) throws Exception {
        RepairedLog intact = replica(PLAIN, 2);
        for (int offset : new int[] {4, 5, 7, 19}) {
            RepairedLog damaged = replica(PLAIN, 2);
            damaged.directory().checkpoint();
            damaged.flip(offset, position);

            assertThatThrownBy(() -> offsets(damaged)).isInstanceOf(StorageFault.class);
            assertThat(damaged.directory().damagedLogs()).containsExactly(damaged.log());
            assertThat(damaged.repair(intact).repairedSegments()).isOne();
            assertThat(CompactedView.batches(damaged.view())).isEqualTo(CompactedView.batches(intact.view()));
            assertThat(damaged.directory().damagedLogs()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {BASE_OFFSET, LEADER_EPOCH})
    void aHeaderIsCorrectedWithoutAnotherCopyAlsoAfterATruncation(int position) throws Exception {
        RepairedLog sole = replica(PLAIN, 2);
        sole.flip(4, position);
        sole.log().truncateTo(position == LEADER_EPOCH ? 7 : 12);

        assertThat(sole.scrub()).isTrue();
        sole.repair();
        assertThat(CompactedView.batches(replica(PLAIN, 2).view()))
                .containsSequence(CompactedView.batches(sole.view()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSegmentCountsAsIntactUntilItsRequestedVerificationFindsDamage(boolean flipped) throws Exception {
        RepairedLog intact = replica(PLAIN, 2);
        RepairedLog replica = replica(PLAIN, 2);
        if (flipped) {
            replica.flip(5, LEADER_EPOCH);
        }
        replica.integrity().requestVerification(6);

        assertThat(replica.integrity().suspects()).isEmpty();
        assertThat(replica.integrity().needsRepair()).isFalse();
        assertThat(replica.integrity().isReviewDue()).isTrue();
        assertThat(replica.directory().damagedLogs()).containsExactly(replica.log());

        assertThat(replica.repair(intact).repairedSegments()).isEqualTo(flipped ? 1 : 0);
        assertThat(CompactedView.batches(replica.view())).isEqualTo(CompactedView.batches(intact.view()));
        assertThat(replica.directory().damagedLogs()).isEmpty();
    }

    @Test
    void aRaisedEpochBesideADamagedBatchIsNotBelievedAtAStart() throws Exception {
        RepairedLog intact = replica(PLAIN, 2);
        RepairedLog damaged = replica(PLAIN, 2);
        damaged.log().force();
        damaged.directory().checkpoint();
        damaged.flip(5, LEADER_EPOCH);
        damaged.flip(6, LENGTH);
        damaged.crashAndStart();

        assertThat(damaged.view().lastEpoch()).isEqualTo(2);
        damaged.repair(intact);
        assertThat(CompactedView.batches(damaged.view())).isEqualTo(CompactedView.batches(intact.view()));
    }

    /** The second segment has the offsets 4 to 7. A flip raises epoch 2 and lowers epoch 3. */
    @ParameterizedTest
    @CsvSource({
        "2, 7, 5, false", // the segment's last batch
        "2, 6, 7, false", // its last valid batch
        "2, 7, 8 5, false", // the next segment begins with damage
        "2, 7, 11 10 9 8 5, false", // the next segment has no valid batch
        "2, 19, 17, true", // the log's last batch
        "3, 5, 6, false",
        "3, 7, 5, false",
        "3, 19, 17, true"
    })
    void aChangedEpochAnywhereInADamagedSegmentIsCorrectedAtAStart(int epoch, int changed, String broken, boolean clean)
            throws Exception {
        RepairedLog intact = replica(PLAIN, epoch);
        RepairedLog damaged = replica(PLAIN, epoch);
        damaged.log().force();
        damaged.directory().checkpoint();
        damaged.flip(changed, LEADER_EPOCH);
        for (String offset : broken.split(" ")) {
            damaged.flip(Long.parseLong(offset), LENGTH);
        }
        if (clean) {
            damaged.directory().close();
            damaged.start();
        } else {
            damaged.crashAndStart();
        }

        try (LogSlice slice =
                damaged.view().readForRepair(changed, changed + 1, 1).orElseThrow()) {
            assertThat(BatchHeader.leaderEpoch(slice.read(), 0)).isEqualTo(epoch);
        }
        assertThat(damaged.view().lastEpoch()).isEqualTo(epoch);
        damaged.repair(intact);
        assertThat(damaged.view().damage()).isEmpty();
        assertThat(CompactedView.batches(damaged.view())).isEqualTo(CompactedView.batches(intact.view()));
    }

    @Test
    void anEpochThatBeganAfterTheLastCleanShutdownIsKept() throws Exception {
        RepairedLog intact = new RepairedLog(temp.resolve("intact"), PLAIN);
        RepairedLog damaged = new RepairedLog(temp.resolve("damaged"), PLAIN);
        replicas.addAll(List.of(intact, damaged));
        for (RepairedLog replica : replicas) {
            append(replica, 19, 2);
            replica.directory().close();
            replica.start();
            append(replica, 1, 3);
        }
        damaged.log().force();
        damaged.directory().checkpoint();
        damaged.flip(17, LENGTH);
        damaged.crashAndStart();

        assertThat(damaged.view().lastEpoch()).isEqualTo(3);
        assertThat(damaged.scrub()).isTrue();
        damaged.repair(intact);
        assertThat(CompactedView.batches(damaged.view())).isEqualTo(CompactedView.batches(intact.view()));
    }

    /** A reader of the bucket's copy would not know of the loss. */
    @ParameterizedTest
    @CsvSource({"LOST, 4", "RECORDED, 4", "ACCEPTED, 12"})
    void aLossIsEvictedOnlyOnceItIsAccepted(State state, long evictedEnd) throws Exception {
        RepairedLog damaged = replica(PLAIN, 0);
        damaged.flip(5, RECORD);
        damaged.scrub();
        damaged.repair();
        damaged.integrity().advance(DamagedRange.pending(5, 6).in(State.LOST), state);

        assertThat(((SegmentedView) damaged.view()).evictedBelow(12).endOffset())
                .isEqualTo(evictedEnd);
    }

    @Test
    void aRangeIsPendingWhileACopyMayExistAndIsSkippedOnlyOnceItIsLost() throws Exception {
        RepairedLog damaged = replica(PLAIN, 0);
        damaged.flip(5, RECORD);
        damaged.scrub();

        assertThat(damaged.repair(RepairedLog.DOWN).obstacle()).isPresent();
        assertThat(damaged.view().damage()).containsExactly(DamagedRange.pending(5, 6));
        assertThatThrownBy(() -> offsets(damaged)).isInstanceOf(StorageFault.class);

        damaged.repair();
        damaged.integrity().advance(DamagedRange.pending(5, 6).in(State.LOST), State.RECORDED);
        damaged.crashAndStart();
        assertThat(damaged.view().damage())
                .containsExactly(DamagedRange.pending(5, 6).in(State.RECORDED));
        assertThat(offsets(damaged)).hasSize(19).doesNotContain(5L);
        assertThat(damaged.files(".*[.]damaged")).hasSize(1);

        damaged.scrub();
        damaged.repair(replica(PLAIN, 0));
        assertThat(offsets(damaged)).hasSize(20);
        assertThat(damaged.files(".*damage.*")).isEmpty();
    }

    @Test
    void aPatchThatDoesNotRestoreTheChecksumIsReported() throws Exception {
        RepairedLog other = new RepairedLog(temp.resolve("other"), PLAIN);
        replicas.add(other);
        append(other, 5, 2);
        other.log().append(Keyed.batch().put("k5", "y".repeat(100)).build(), 2);
        RepairedLog damaged = replica(PLAIN, 2);
        damaged.flip(5, RECORD);
        damaged.scrub();

        damaged.repair(other);

        assertThat(damaged.view().damage())
                .containsExactly(DamagedRange.pending(4, 8).in(State.LOST));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void placeholdersAreNotServedUnreportedWhenTheirCheckpointIsLost(boolean copyExists) throws Exception {
        RepairedLog damaged = replica(PLAIN, 0);
        damaged.flip(5, RECORD);
        damaged.scrub();
        damaged.repair(RepairedLog.DOWN);
        for (Path file : damaged.files("damage-checkpoint.*")) {
            Files.delete(file);
        }
        damaged.crashAndStart();
        assertThatThrownBy(() -> offsets(damaged)).isInstanceOf(StorageFault.class);

        damaged.repair(copyExists ? replica(PLAIN, 0) : RepairedLog.DOWN);
        assertThat(offsets(damaged)).hasSize(copyExists ? 20 : 19);
        assertThat(damaged.view().damage())
                .filteredOn(DamagedRange::isUnrecordedLoss)
                .hasSize(copyExists ? 0 : 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void placeholdersThatWereJustCopiedAreNotServedUnreported(boolean copyExists) throws Exception {
        RepairedLog follower = replica(PLAIN, 0);
        RepairedLog other = replica(PLAIN, 0);
        append(other, 1, 0);
        follower.log().appendMirrored(Placeholders.range(20, 21, 0));
        assertThatThrownBy(() -> offsets(follower)).isInstanceOf(StorageFault.class);
        assertThat(follower.directory().damagedLogs()).containsExactly(follower.log());

        follower.repair(copyExists ? new Donor[] {other} : new Donor[0]);
        assertThat(offsets(follower)).hasSize(copyExists ? 21 : 20);
        assertThat(follower.view().damage()).hasSize(copyExists ? 0 : 1).allMatch(DamagedRange::isUnrecordedLoss);
    }

    @Test
    void aScrubRemovesACheckpointWithoutAValidEntryAndFindsItsRangeAgain() throws Exception {
        RepairedLog damaged = replica(PLAIN, 0);
        damaged.flip(5, RECORD);
        damaged.scrub();
        damaged.repair(RepairedLog.DOWN);
        for (Path file : damaged.files("damage-checkpoint.*")) {
            RepairedLog.flip(file, 0, 0);
        }
        damaged.crashAndStart();

        damaged.scrub();
        assertThat(damaged.files(".*\\.damaged")).hasSize(1);
        damaged.repair(replica(PLAIN, 0));
        assertThat(offsets(damaged)).hasSize(20);
        assertThat(damaged.files(".*damage.*")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aCopyWithAnotherHistoryIsNotUsed(int epoch) throws Exception {
        RepairedLog damaged = replica(PLAIN, 2);
        damaged.flip(5, RECORD);
        damaged.scrub();
        damaged.repair(replica(PLAIN, epoch));
        assertThat(damaged.view().damage())
                .containsExactly(DamagedRange.pending(5, 6).in(State.LOST));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCopyThatMayHaveDivergedMustReproduceTheChecksum(boolean same) throws Exception {
        RepairedLog damaged = replica(PLAIN, 0);
        RepairedLog other = replica(PLAIN, 0);
        if (!same) {
            other.log().truncateTo(5);
            other.log().append(Keyed.batch().put("k5", "y".repeat(100)).build(), 0);
        }
        damaged.flip(5, RECORD);
        damaged.scrub();
        damaged.repair(new Donor() {
            @Override
            public Chunk read(long from, long to) throws Unavailable {
                return other.read(from, to);
            }

            @Override
            public boolean mayHaveDiverged() {
                return true;
            }
        });
        assertThat(offsets(damaged)).hasSize(same ? 20 : 19);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aDeletedKeyStaysDeletedWhicheverReplicaHasRemovedItsTombstone(boolean damagedHas) throws Exception {
        RepairedLog compacted = replica(COMPACTED, 0);
        RepairedLog dirty = replica(COMPACTED, 0);
        compact(compacted, 2_000);
        replicas.forEach(replica -> append(replica, 8, 0));
        compact(compacted, 9_000);
        assertThat(offsets(compacted)).doesNotContain(0L, 9L);

        RepairedLog damaged = damagedHas ? compacted : dirty;
        RepairedLog intact = damagedHas ? dirty : compacted;
        Files.delete(damaged.files(".*[.]log").get(damagedHas ? 0 : 2));
        damaged.scrub();
        damaged.repair(intact);

        assertThat(damaged.view().damage()).isEmpty();
        assertThat(damaged.view().removals().endOffset()).isEqualTo(10);
        assertThat(offsets(damaged)).isEqualTo(offsets(intact));
        compact(damaged, 20_000);
        append(damaged, 8, 0);
        compact(damaged, 30_000);
        assertThat(offsets(damaged)).hasSize(34).doesNotContain(0L, 9L);
    }

    @Test
    void aCopyFromALogWithUnknownRemovalsCountsAsCompactedUpToTheLogEnd() throws Exception {
        RepairedLog source = replica(COMPACTED, 0);
        RepairedLog damaged = replica(COMPACTED, 0);
        compact(source, 2_000);
        Files.delete(damaged.files(".*[.]log").get(0));
        damaged.scrub();

        damaged.repair(asSource(source));

        assertThat(offsets(damaged)).doesNotContain(0L);
        assertThat(damaged.view().replacedTo()).isEqualTo(20);
    }

    private static Donor asSource(RepairedLog source) {
        return (from, to) -> {
            Donor.Chunk chunk = source.read(from, to);
            return new Donor.Chunk(
                    chunk.startOffset(),
                    chunk.batches(),
                    chunk.endOffset(),
                    chunk.committedEnd(),
                    new Removals(Long.MAX_VALUE, 0));
        };
    }

    /** A copy that has replaced the keys with records from offset 20 on. */
    private RepairedLog aheadWithout(int... keys) throws Exception {
        RepairedLog ahead = replica(COMPACTED, 0);
        for (int key : keys) {
            ahead.log().append(Keyed.batch().put("k" + key, "new").build(), 0);
        }
        append(ahead, 8, 0);
        compact(ahead, 2_000);
        return ahead;
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true"})
    void aCopyThatIsAheadReplacesNoIntactRecord(boolean compacted, boolean source) throws Exception {
        RepairedLog ahead = aheadWithout(1, 4, 5, 6);
        RepairedLog damaged = replica(compacted ? COMPACTED : PLAIN, 0);
        damaged.flip(5, RECORD);

        for (int pass = 0; pass < 2; pass++) {
            damaged.scrub();
            assertThat(damaged.repair(source ? asSource(ahead) : ahead).repairedSegments())
                    .isZero();
            assertThat(offsets(damaged)).hasSize(19).doesNotContain(5L);
            assertThat(damaged.view().damage())
                    .containsExactly(DamagedRange.pending(5, 6).in(State.LOST));
            damaged.crashAndStart();
        }
    }

    @Test
    void theGapsOfACopyThatIsAheadAreOneLossOnceNoOtherCopyMayFillThem() throws Exception {
        Donor source = asSource(aheadWithout(1, 4, 6));
        RepairedLog damaged = replica(COMPACTED, 0);
        Files.delete(damaged.files(".*[.]log").get(1));
        damaged.scrub();
        assertThat(damaged.repair(RepairedLog.DOWN, source).obstacle()).isPresent();
        assertThat(damaged.view().damage()).containsExactly(DamagedRange.pending(4, 8));

        for (int pass = 0; pass < 2; pass++) {
            damaged.repair(source);
            assertThat(damaged.scrub()).isFalse();
            assertThat(offsets(damaged)).hasSize(18).doesNotContain(4L, 6L);
            assertThat(damaged.view().damage())
                    .containsExactly(DamagedRange.pending(4, 7).in(State.LOST));
        }
    }

    @Test
    void aCopyThatIsAheadFillsAPendingRangeThatItHasInFull() throws Exception {
        RepairedLog damaged = replica(COMPACTED, 0);
        damaged.flip(5, RECORD);
        damaged.scrub();
        damaged.repair(RepairedLog.DOWN);

        assertThat(damaged.repair(asSource(aheadWithout(1, 4, 6))).repairedSegments())
                .isOne();
        assertThat(offsets(damaged)).hasSize(20);
        assertThat(damaged.view().damage()).isEmpty();
    }

    @Test
    void aRecreatedCopyWithTheSameOffsetsAndEpochsSuppliesNothing() throws Exception {
        RepairedLog damaged = replica(COMPACTED, 0);
        RepairedLog recreated = replica(COMPACTED, 0);
        recreated.log().restartAt(0);
        for (int i = 0; i < 20; i++) {
            recreated.log().append(Keyed.batch().put("other" + i, "y").build(), 0);
        }
        damaged.flip(5, RECORD);
        damaged.scrub();
        damaged.repair(new Audited(asSource(recreated)));

        assertThat(CompactedView.uncommitted(damaged.view()))
                .hasSize(19)
                .isSubsetOf(CompactedView.uncommitted(replica(COMPACTED, 0).view()));
        assertThat(damaged.view().damage())
                .containsExactly(DamagedRange.pending(5, 6).in(State.LOST));
    }

    /** Its audit accepts only identical batches. */
    private record Audited(Donor donor) implements Donor, Donor.Audit {
        @Override
        public Chunk read(long from, long to) throws Unavailable {
            return donor.read(from, to);
        }

        @Override
        public Optional<Audit> audit() {
            return Optional.of(this);
        }

        @Override
        public boolean contradicts(ByteBuffer intact, ByteBuffer other) {
            return !intact.equals(other);
        }

        @Override
        public boolean mayReplace(ByteBuffer intact, ByteBuffer other) {
            return intact.equals(other);
        }

        @Override
        public void readKeys(ByteBuffer batch, BatchRewriter.Sink sink) throws BatchRewriter.Unreadable {
            new PlainRewriter().read(batch, sink);
        }
    }

    @Test
    void aBatchThatTheCopyHasInPartIsKeptAndReported() throws Exception {
        RepairedLog source = replica(COMPACTED, 0);
        RepairedLog damaged = replica(COMPACTED, 0);
        replicas.forEach(each ->
                each.log().append(Keyed.batch().put("a", "1").put("b", "1").build(), 0));
        source.log().append(Keyed.batch().put("a", "2").build(), 0);
        append(source, 8, 0);
        compact(source, 2_000);
        damaged.flip(20, RECORD);

        for (int pass = 0; pass < 2; pass++) {
            damaged.scrub();
            damaged.repair(asSource(source));
            assertThat(offsets(damaged)).hasSize(21).doesNotContain(20L);
            assertThat(damaged.view().damage())
                    .containsExactly(DamagedRange.pending(20, 22).in(State.LOST));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aPatchThatMayReviveADeletedKeyIsReported(boolean damagedIsCompacted) throws Exception {
        RepairedLog compacted = replica(COMPACTED, 0);
        RepairedLog dirty = replica(COMPACTED, 0);
        compact(compacted, 2_000);
        replicas.forEach(replica -> append(replica, 8, 0));
        compact(compacted, 9_000);
        RepairedLog damaged = damagedIsCompacted ? compacted : dirty;
        RepairedLog source = damagedIsCompacted ? dirty : compacted;
        // Neither source can supply a whole copy.
        if (damagedIsCompacted) {
            source.log().truncateTo(8);
        } else {
            source.log().advanceStart(4);
        }
        Files.delete(damaged.files(".*[.]log").get(damagedIsCompacted ? 0 : 2));
        damaged.scrub();
        damaged.repair(asSource(source));

        assertThat(offsets(damaged)).hasSize(27).contains(0L).doesNotContain(9L);
        assertThat(damaged.view().damage())
                .containsExactly(
                        (damagedIsCompacted ? DamagedRange.pending(0, 4) : DamagedRange.pending(9, 10)).in(State.LOST));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBackupSuppliesADeletedKeyOnlyWithItsTombstone(boolean hasTombstone) throws Exception {
        RepairedLog damaged = replica(COMPACTED, 0);
        RepairedLog backup = replica(COMPACTED, 0);
        compact(damaged, 2_000);
        replicas.forEach(replica -> append(replica, 8, 0));
        compact(damaged, 9_000);
        if (!hasTombstone) {
            backup.log().truncateTo(8);
        }
        Files.delete(damaged.files(".*[.]log").get(0));
        damaged.scrub();

        damaged.repair(asBackup(RepairedLog.DOWN));
        assertThat(damaged.view().damage()).containsExactly(DamagedRange.pending(0, 4));
        damaged.repair(asBackup(backup));

        assertThat(offsets(damaged).contains(0L)).isEqualTo(hasTombstone);
        assertThat(offsets(damaged).contains(9L)).isEqualTo(hasTombstone);
        assertThat(damaged.view().damage())
                .isEqualTo(
                        hasTombstone
                                ? List.of()
                                : List.of(DamagedRange.pending(0, 4).in(State.LOST)));
    }

    private static Donor asBackup(Donor copy) {
        return new Donor() {
            @Override
            public Chunk read(long from, long to) throws Unavailable {
                return copy.read(from, to);
            }

            @Override
            public boolean keepsDeletedKeys() {
                return true;
            }
        };
    }

    @Test
    @Tag("full")
    void aPowerFailureAtAnyPointOfARepairLosesNothing() throws Exception {
        RepairedLog intact = replica(PLAIN, 0);
        boolean interrupted = true;
        for (int changes = 0; interrupted; changes++) {
            Path root = Files.createDirectory(temp.resolve("before" + changes));
            try (RepairedLog written = new RepairedLog(root, PLAIN)) {
                append(written, 20, 0);
                written.flip(5, RECORD);
                written.flip(17, 16);
                written.directory().close();
            }
            SimDisk disk = new SimDisk(root, new Random(changes));
            disk.cutAfter(changes);
            try {
                RepairedLog damaged = new RepairedLog(disk, root, PLAIN);
                damaged.scrub();
                damaged.repair(RepairedLog.DOWN);
                damaged.repair(intact);
                interrupted = false;
            } catch (SimDisk.PowerCut expected) {
                interrupted = true;
            }
            Path after = Files.createDirectory(temp.resolve("after" + changes));
            disk.crash(after);
            try (RepairedLog recovered = new RepairedLog(after, PLAIN)) {
                recovered.scrub();
                recovered.repair(RepairedLog.DOWN);
                assertThat(recovered.view().damage()).allMatch(DamagedRange::isPending);
                recovered.repair(intact);
                assertThat(recovered.scrub()).isFalse();
                assertThat(CompactedView.batches(recovered.view())).isEqualTo(CompactedView.batches(intact.view()));
            }
        }
    }

    private static DamagedRange lost(long from, long to) {
        return DamagedRange.pending(from, to).in(State.LOST);
    }

    /** Placeholders replace the batches, so that no later patch can be proven by the segment's checksum. */
    private static void makePending(RepairedLog replica, int... offsets) throws Exception {
        for (int offset : offsets) {
            replica.flip(offset, RECORD);
        }
        assertThat(replica.scrub()).isTrue();
        assertThat(replica.repair(RepairedLog.DOWN).obstacle()).isPresent();
    }

    private static void assertSameBatches(RepairedLog repaired, RepairedLog intact) throws IOException {
        assertThat(repaired.view().damage()).isEmpty();
        assertThat(CompactedView.batches(repaired.view())).isEqualTo(CompactedView.batches(intact.view()));
    }

    /** It has 28 batches, less the value at offset 0 and its tombstone at 9. */
    private RepairedLog withoutTombstone() throws Exception {
        RepairedLog replica = replica(COMPACTED, 0);
        compact(replica, 2_000);
        append(replica, 8, 0);
        compact(replica, 9_000);
        return replica;
    }

    /** Its batches from offset 4 on begin with these. */
    private RepairedLog replicaWith(Keyed... batches) {
        RepairedLog replica = new RepairedLog(temp.resolve("replica" + replicas.size()), PLAIN);
        replicas.add(replica);
        append(replica, 4, 0);
        for (Keyed batch : batches) {
            replica.log().append(batch.build(), 0);
        }
        append(replica, 16 - batches.length, 0);
        return replica;
    }

    private static Keyed otherValue() {
        return Keyed.batch().put("k4", "y".repeat(100));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void validBatchesWithAnotherChecksumAreReportedOnlyIfNoCopyMayFollow(boolean copyExists) throws Exception {
        RepairedLog damaged = replica(PLAIN, 0);
        Files.write(
                damaged.files(".*[.]log").get(1),
                Files.readAllBytes(replicaWith(otherValue()).files(".*[.]log").get(1)));
        assertThat(damaged.scrub()).isTrue();
        assertThat(damaged.repair(RepairedLog.DOWN).obstacle()).isPresent();
        assertThat(damaged.view().damage()).isEmpty();
        assertThat(damaged.integrity().suspects()).containsExactly(DamagedRange.pending(4, 8));
        if (copyExists) {
            RepairedLog intact = replica(PLAIN, 0);
            assertThat(damaged.repair(intact).repairedSegments()).isOne();
            assertSameBatches(damaged, intact);
        } else {
            assertThat(damaged.repair().repairedSegments()).isZero();
            assertThat(damaged.view().damage()).containsExactly(lost(4, 8));
        }
    }

    @Test
    void separateHolesStaySeparateAndADeletedOneIsNoLoss() throws Exception {
        RepairedLog damaged = replica(PLAIN, 0);
        for (int offset : new int[] {0, 3, 5, 7}) {
            damaged.flip(offset, RECORD);
        }
        damaged.log().advanceStart(2);
        damaged.scrub();
        damaged.repair();
        assertThat(damaged.view().damage()).containsExactly(lost(3, 4), lost(5, 6), lost(7, 8));
    }

    @Test
    void newDamageBesideAPendingRangeIsRepairedWithIt() throws Exception {
        RepairedLog intact = replica(PLAIN, 0);
        RepairedLog damaged = replica(PLAIN, 0);
        makePending(damaged, 5);
        damaged.flip(7, RECORD);
        damaged.scrub();
        assertThat(damaged.repair(intact).repairedSegments()).isOne();
        assertSameBatches(damaged, intact);
    }

    @Test
    void aCopyWithOtherBatchBoundariesFillsNothing() throws Exception {
        RepairedLog damaged = replica(PLAIN, 0);
        makePending(damaged, 5);
        Donor overlapping = (from, to) ->
                from > 6 ? Donor.Chunk.NONE : new Donor.Chunk(5, TestBatches.batch(5, 0, 2), 7, 7, Removals.NONE);
        damaged.repair(RepairedLog.DOWN, overlapping);
        assertThat(damaged.view().damage()).containsExactly(DamagedRange.pending(5, 6));
        damaged.repair(overlapping);
        assertThat(damaged.view().damage()).containsExactly(lost(5, 6));
    }

    @Test
    void aPendingRangeKeepsWaitingWhileOnlyAPartOfItIsOffered() throws Exception {
        Donor source = asSource(aheadWithout(1, 4, 6));
        RepairedLog damaged = replica(COMPACTED, 0);
        makePending(damaged, 4, 5, 6, 7);
        assertThat(damaged.repair(RepairedLog.DOWN, source).repairedSegments()).isZero();
        assertThat(damaged.view().damage()).containsExactly(DamagedRange.pending(4, 8));
    }

    @ParameterizedTest
    @ValueSource(strings = {"equal", "empty", "torn", "corrupt"})
    void onlyAValidBatchOfTheSourceCanContradictAnIntactOne(String first) throws Exception {
        RepairedLog intact = replica(PLAIN, 0);
        RepairedLog damaged = replica(PLAIN, 0);
        makePending(damaged, 5);
        Donor source = (from, to) -> {
            Donor.Chunk chunk = intact.read(from, to);
            ByteBuffer batches = TestBatches.join(chunk.batches());
            if (from == 4) {
                switch (first) {
                    case "empty" -> batches.limit(0);
                    case "torn" -> batches.limit(RECORD);
                    case "corrupt" -> batches.put(RECORD, (byte) 9);
                    default -> {}
                }
            }
            return new Donor.Chunk(0, batches, 20, 20, new Removals(Long.MAX_VALUE, 0));
        };
        assertThat(damaged.repair(new Audited(source)).repairedSegments()).isOne();
        assertSameBatches(damaged, intact);
    }

    @Test
    void aSourceThatCannotBeAuditedIsAwaited() throws Exception {
        RepairedLog damaged = replica(PLAIN, 0);
        damaged.flip(5, RECORD);
        damaged.scrub();
        assertThat(damaged.repair(new Audited(RepairedLog.DOWN)).obstacle()).isPresent();
        assertThat(damaged.view().damage()).containsExactly(DamagedRange.pending(5, 6));
    }

    @Test
    void aPatchAboveAllRemovedTombstonesIsNoLoss() throws Exception {
        RepairedLog damaged = withoutTombstone();
        RepairedLog dirty = replica(COMPACTED, 0);
        dirty.log().advanceStart(17);
        makePending(damaged, 17);
        assertThat(damaged.repair(dirty).repairedSegments()).isOne();
        assertThat(damaged.view().damage()).isEmpty();
        assertThat(offsets(damaged)).hasSize(26).contains(17L);
    }

    @Test
    void aLogThatWasCompactedEarlierStillAcceptsTheGapsOfACopy() throws Exception {
        RepairedLog intact = withoutTombstone();
        RepairedLog damaged = withoutTombstone();
        damaged.log().reconfigure(PLAIN);
        makePending(damaged, 1);
        damaged.repair(intact);
        assertSameBatches(damaged, intact);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aPatchBelowTheLeadersRemovedTombstonesIsReportedWhateverTheCleanupPolicy(boolean removed) throws Exception {
        RepairedLog damaged = replica(PLAIN, 0);
        assertThat(damaged.log().appendReplicated(0, TestBatches.batch(20, 0, 1), removed ? 21 : -1))
                .isPresent();
        makePending(damaged, 5);
        damaged.repair(replica(PLAIN, 0));
        assertThat(damaged.view().damage()).isEqualTo(removed ? List.of(lost(5, 6)) : List.of());
    }

    @Test
    void aCopyThatIsCompactedDuringTheRepairIsNotInstalled() throws Exception {
        RepairedLog intact = replica(COMPACTED, 0);
        RepairedLog damaged = replica(COMPACTED, 0);
        makePending(damaged, 5);
        Donor compacting =
                (from, to) -> new Donor.Chunk(0, intact.read(from, to).batches(), 20, 20, new Removals(0, from));
        assertThat(damaged.repair(compacting).obstacle()).isPresent();
        assertThat(damaged.view().damage()).containsExactly(DamagedRange.pending(5, 6));
        damaged.repair(intact);
        assertSameBatches(damaged, intact);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLogWithEvictedRecordsAdoptsNoRemovalOfATombstone(boolean alreadyRemoved) throws Exception {
        RepairedLog donor = withoutTombstone();
        RepairedLog damaged = alreadyRemoved ? withoutTombstone() : replica(COMPACTED, 0);
        damaged.log().reconfigure(PLAIN);
        damaged.log().evictBelow(4);
        damaged.log().reconfigure(COMPACTED);
        makePending(damaged, 5);
        assertThat(damaged.repair(donor).repairedSegments()).isOne();
        assertThat(damaged.view().damage()).isEmpty();
        assertThat(damaged.view().localStartOffset()).isEqualTo(4);
        assertThat(BatchHeader.baseOffset(damaged.read(9, 20).batches(), 0)).isEqualTo(alreadyRemoved ? 10 : 9);
    }

    @Test
    void aTruncationBetweenAnyTwoStepsOfARepairIsNotUndone() throws Exception {
        RepairedLog earlier = replica(PLAIN, 0);
        RepairedLog later = replica(PLAIN, 0);
        rewriteFrom(later, 2);
        for (int step = 0; ; step++) {
            RepairedLog damaged = replica(PLAIN, 0);
            makePending(damaged, 5);
            AtomicInteger left = new AtomicInteger(step);
            Executor writer = task -> {
                if (left.getAndDecrement() == 0) {
                    rewriteFrom(damaged, 2);
                }
                task.run();
            };
            damaged.integrity().repair(() -> List.of(earlier), Pace.UNLIMITED, writer);
            assertSameBatches(damaged, left.get() < 0 ? later : earlier);
            if (left.get() >= 0) {
                assertThat(step).isGreaterThan(3);
                return;
            }
        }
    }

    private static void rewriteFrom(RepairedLog replica, long offset) {
        replica.log().truncateTo(offset);
        append(replica, 8, 1);
    }

    @Test
    void aSegmentThatIsDeletedDuringItsRepairDoesNotReturn() throws Exception {
        RepairedLog intact = replica(PLAIN, 0);
        RepairedLog damaged = replica(PLAIN, 0);
        damaged.flip(5, RECORD);
        damaged.scrub();
        Donor slow = (from, to) -> {
            damaged.log().deleteBelow(8);
            return intact.read(from, to);
        };
        assertThat(damaged.repair(slow).repairedSegments()).isZero();
        assertThat(damaged.files(".*[.]log")).hasSize(3);
        assertThat(offsets(damaged)).hasSize(12).startsWith(8L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRemovedPartitionDirectoryIsRestoredOnlyInAMountedLogDirectory(boolean mounted) throws Exception {
        RepairedLog intact = replica(PLAIN, 0);
        RepairedLog damaged = replica(PLAIN, 0);
        Path directory = damaged.files(".*[.]log").get(0).getParent();
        damaged.log().force();
        for (Path file : new FileDisk().list(directory)) {
            Files.delete(file);
        }
        Files.delete(directory);
        if (!mounted) {
            Files.delete(directory.resolveSibling(DirectoryLock.FILE));
        }
        for (long offset = 0; offset < 20; offset += 4) {
            damaged.integrity().suspect(offset);
        }
        assertThat(damaged.repair(intact).repairedSegments()).isEqualTo(mounted ? 5 : 0);
        assertThat(Files.exists(directory)).isEqualTo(mounted);
    }

    @ParameterizedTest
    @ValueSource(strings = {"batch", "index", "lost"})
    void theReplayOfAnOpenTransactionPassesOnLaterDamage(String later) throws Exception {
        RepairedLog intact = replicaWith(otherValue().producer(7, 0, 0).transactional());
        RepairedLog damaged = replicaWith(otherValue().producer(7, 0, 0).transactional());
        if (later.equals("lost")) {
            makePending(damaged, 13);
        } else if (later.equals("batch")) {
            damaged.flip(13, RECORD);
        } else {
            RepairedLog.flip(damaged.files(".*12[.]index").get(0), 3, 0);
        }
        damaged.flip(4, RECORD);
        damaged.integrity().requestVerification(4);
        damaged.repair(intact);
        assertThat(damaged.scrub()).isFalse();
        assertSameBatches(damaged, intact);
        assertThat(damaged.view().lastStableOffset()).isEqualTo(4);
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "1, 0"})
    void aRestoredBatchCorrectsTheProducerStateOfLaterSegments(int epoch, int sequence) throws Exception {
        RepairedLog intact =
                replicaWith(otherValue().producer(7, 0, 0), otherValue().producer(7, epoch, sequence));
        RepairedLog damaged = replicaWith(otherValue().producer(7, 0, 0), otherValue());
        makePending(damaged, 5);
        damaged.repair(intact);
        assertThat(damaged.log().producers().entry(7).epoch()).isEqualTo((short) epoch);
        assertThat(damaged.log().producers().entry(7).lastSequence()).isEqualTo(sequence);
    }

    @Test
    void aRestoredMarkerEndsTheTransactionThatLaterSnapshotsHaveOpen() throws Exception {
        RepairedLog damaged = replicaWith(otherValue().producer(7, 0, 0).transactional());
        makePending(damaged, 5);
        assertThat(damaged.view().lastStableOffset()).isEqualTo(4);
        damaged.repair((from, to) -> from > 5
                ? Donor.Chunk.NONE
                : new Donor.Chunk(5, Keyed.marker(5, 0, 1_000, 7, 0, 1), 6, 6, Removals.NONE));
        assertThat(damaged.view().lastStableOffset()).isEqualTo(20);
    }

    @Test
    void withoutSnapshotsAnEarlierDamagedSegmentIsRepairedFirst() throws Exception {
        RepairedLog intact = replica(PLAIN, 0);
        RepairedLog damaged = replica(PLAIN, 0);
        damaged.log().force();
        damaged.integrity().snapshots().removeAbove(-1);
        damaged.flip(9, RECORD - 10);
        damaged.flip(1, LENGTH);
        damaged.integrity().requestVerification(9);
        assertThat(damaged.repair(intact).repairedSegments()).isZero();
        assertThat(damaged.repair(intact).repairedSegments()).isEqualTo(2);
        assertSameBatches(damaged, intact);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void bytesThatCannotBeReadAreReplacedOnlyByAWholeCopy(boolean copyExists) throws Exception {
        AtomicBoolean failing = new AtomicBoolean();
        RepairedLog damaged = new RepairedLog(
                new ForwardingDisk() {
                    @Override
                    public DiskFile openReadOnly(Path file, boolean uncached) throws IOException {
                        return new ForwardingFile(super.openReadOnly(file, false)) {
                            @Override
                            public int read(ByteBuffer target, long position) throws IOException {
                                if (failing.get() && file.toString().endsWith("04.log")) {
                                    throw new IOException("Input/output error");
                                }
                                return super.read(target, position);
                            }
                        };
                    }
                },
                temp.resolve("damaged"),
                PLAIN);
        replicas.add(damaged);
        append(damaged, 20, 0);
        RepairedLog intact = replica(PLAIN, 0);
        RepairedLog first = replica(PLAIN, 0);
        first.log().truncateTo(6);
        intact.log().advanceStart(copyExists ? 6 : 7);
        failing.set(true);
        damaged.integrity().requestVerification(4);
        assertThat(damaged.repair(first, intact).repairedSegments()).isEqualTo(copyExists ? 1 : 0);
        failing.set(false);
        damaged.repair();
        assertSameBatches(damaged, replica(PLAIN, 0));
    }

    @Test
    void aCopyThatReturnsDuringTheRepairAndRestoresTheChecksumLeavesNoLoss() throws Exception {
        RepairedLog intact = replica(PLAIN, 0);
        RepairedLog damaged = replica(PLAIN, 0);
        intact.log().advanceStart(5);
        damaged.flip(5, RECORD);
        damaged.scrub();
        AtomicBoolean returned = new AtomicBoolean();
        damaged.repair(
                (from, to) -> returned.getAndSet(true) ? intact.read(from, to) : RepairedLog.DOWN.read(from, to));
        assertSameBatches(damaged, replica(PLAIN, 0));
    }

    @Test
    void messagesWithoutALeaderEpochGainNoneInARepair() throws Exception {
        List<RepairedLog> legacy = List.of(
                new RepairedLog(temp.resolve("intact"), PLAIN), new RepairedLog(temp.resolve("damaged"), PLAIN));
        replicas.addAll(legacy);
        for (int offset = 0; offset < 12; offset++) {
            for (RepairedLog replica : legacy) {
                replica.log().appendMirrored(TestBatches.message(1, offset, 1_000, 0, 120));
            }
        }
        RepairedLog damaged = legacy.get(1);
        damaged.flip(5, RECORD);
        damaged.scrub();
        assertThat(damaged.repair(legacy.get(0)).repairedSegments()).isOne();
        assertThat(damaged.view().lastEpoch()).isEqualTo(-1);
        assertThat(damaged.scrub()).isFalse();
    }
}
