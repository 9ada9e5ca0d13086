package io.kagami.mirror.cut.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.ports.InternalRecords.Step;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The floor, the order of commits, and what a tracker reports. */
class CutRulesTest extends Script {
    @Test
    void theFirstCutWaitsForOpenTransactionsButNotForTopicsThatJoin() {
        assertThat(tracker.obstacle()).isEmpty();
        send(1, A);
        assertThat(settle()).isFalse();
        assertWaits(StatusCode.CUT_WAITS_FOR_TRANSACTIONS, "a-0");
        commit(1, A);
        send(1, A, NEW);
        topics.addNew("new", 1);
        assertCurrent();
    }

    @ParameterizedTest
    @EnumSource(names = {"PAUSED", "EXCLUDED", "GONE"})
    void theFirstCutWaitsForAHaltedTopicOnlyIfItIsPausedAndHasTransactions(Copying copying) {
        lag(A);
        lag(B);
        log(A).end++;
        transact(1, B);
        topics.onCopying("a", copying);
        topics.onCopying("b", copying);
        assertThat(settle()).isEqualTo(copying != Copying.PAUSED);
        assertThat(topics.isOutside("a")).isTrue();
        assertThat(topics.isOutside("b")).isEqualTo(copying != Copying.PAUSED);
    }

    @Test
    void aPieceFromBeforeTheTailIsKept() {
        send(1, A);
        complete(1, A);
        round();
        assertCurrent();
        assertThat(stable(A)).isEqualTo(2);
    }

    @Test
    void aCommitIsKeptBehindAWaitingOneOnlyIfItsRecordsPrecedeThatMarker() {
        settle();
        lag(B);
        send(1, A, B);
        send(2, A);
        commit(1, A, B);
        commit(2, A);
        transact(3, A, C);
        round();
        assertThat(part(A)).isEqualTo(new PartitionCut(0, 0, 2, List.of(2L), List.of(1L), null));
        assertThat(stable(C)).isZero();

        lag(C);
        transact(4, A, C);
        catchUp(B);
        round();
        assertThat(part(A)).isEqualTo(new PartitionCut(0, 6, 7, List.of(), List.of(4L), null));
    }

    @Test
    void aGroupsCommitsAreKeptInOrder() {
        log(A).end = 9;
        settle();
        lag(B);
        process(1, A, 3, B);
        process(2, A, 6, C);
        round();
        assertThat(stable(C)).isZero();
        assertThat(rows.values()).containsExactly(new GroupOffsets("g", "a", true, Map.of()));
        catchUp(B);
        assertCurrent();
        assertThat(offset("g", A)).isEqualTo(6);
    }

    @Test
    void aRepeatedPrepareCountsOnceAndAWithdrawnOneNotAtAll() {
        settle();
        long size = tracker.size();
        bumps = false;
        send(1, A);
        prepare(1, A, B);
        prepare(1, A);
        mark(1, true, A);
        round();
        prepare(1, A);
        complete(1);
        assertCurrent();
        assertThat(stable(A)).isEqualTo(2);
        assertThat(tracker.size()).isEqualTo(size);
    }

    @Test
    void aCommitWithAMarkerCannotBeWithdrawn() {
        settle();
        prepare(1, A);
        mark(1, true, A);
        round();
        state(1, Step.OTHER);
        assertEnded(StatusCode.CUT_MISMATCH);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void withoutAnAnchorOnlyANewEpochCanBeCounted(boolean initialized) {
        bumps = false;
        anchors = false;
        state(1, initialized ? Step.INITIALIZED : Step.OTHER);
        transact(1, A);
        assertThat(settle()).isEqualTo(initialized);
        assertThat(tracker.obstacle().map(CutObstacle::code))
                .isEqualTo(initialized ? Optional.empty() : Optional.of(StatusCode.CUT_WAITS_FOR_PAUSE));
        assertThat(tracker.size()).isEqualTo(initialized ? 1 : 4);
    }

    @Test
    void anOffsetBeyondItsLogMakesTheTrackerStuck() {
        settle();
        process(1, A, 1);
        settle();
        assertThat(tracker.isStuck(2)).isTrue();
        assertThat(tracker.isStuck(3)).isFalse();
    }

    @Test
    void mergedBarriersKeepTheLatestPlainCommit() {
        settle();
        lag(A);
        for (int i = 1; i <= 200; i++) {
            log(A).end++;
            commitPlain("g", i < 100 ? B : C, i);
            round();
        }
        assertThat(tracker.size()).isBetween(60L, 70L);
        log(A).limit = 150;
        round();
        assertThat(offset("g", B)).isEqualTo(99);
        assertThat(offset("g", C)).isBetween(142L, 149L);
    }

    @Test
    void barriersAreMergedWhileTheyHaveManyPlainCommits() {
        settle();
        lag(A);
        log(A).end++;
        for (int round = 0; round < 8; round++) {
            for (int i = 0; i < 5; i++) {
                tracker.onShareOffsets("s" + i, Map.of(B, GroupPosition.consumer(round, -1, "x".repeat(256 * 999))));
            }
            round();
        }
        // Each barrier has about 3,900 entries.
        assertThat(tracker.size()).isBetween(19_000L, 20_000L);
    }

    @Test
    void onlyProducersWhoseCommitsAllHadOffsetsComputeAgain() {
        process(1, A, 0, B);
        process(2, A, 0, B);
        transact(3, B);
        settle();
        assertThat(cut.producersWithOffsets()).containsOnly(1L, 2L);
        commit(1);
        transact(2, B);
        process(3, A, 0, B);
        round();
        assertThat(cut.producersWithOffsets()).containsOnly(1L);
    }

    @Test
    void theLeastRecentProducersAreForgotten() {
        OffsetProducers producers = new OffsetProducers();
        for (int id = 0; id <= OffsetProducers.MAX; id++) {
            producers.onCommit(id, true);
            producers.onCommit(0, true);
        }
        Set<Long> ids = producers.ids();
        assertThat(List.of(ids.size(), ids.contains(0L), ids.contains(1L)))
                .isEqualTo(List.of(OffsetProducers.MAX, true, false));
    }

    @Test
    void retentionWaitsForTheTransactionalOffsetsThatMove() {
        NeededInput input = new NeededInput();
        GroupOffsets other = new GroupOffsets("other", "a", true, Map.of(0, position(8)));
        input.onStored(List.of(new GroupOffsets("g", "a", true, Map.of(0, position(1), 1, position(2)))), true, 10);
        input.onStored(List.of(new GroupOffsets("g", "a", true, Map.of(0, position(5), 1, position(2)))), false, 20);
        input.onStored(List.of(other, new GroupOffsets("plain", "a", false, Map.of(0, position(0)))), false, 20);
        assertThat(input.lowest(9)).isEqualTo(Map.of(A, 5L, new PartitionName("a", 1), 2L));
        assertThat(input.lowest(10)).isEqualTo(Map.of(A, 5L));
        input.onStored(List.of(other), true, 30);
        assertThat(input.lowest(0)).isEqualTo(Map.of(A, 8L));
        assertThat(input.additions()).isEqualTo(3);
        input.onStored(List.of(new GroupOffsets("other", "a", true, Map.of(0, position(7)))), false, 40);
        assertThat(input.additions()).isEqualTo(4);
    }

    @Test
    void theFloorFollowsTheFirstScans() {
        assertThat(round()).isFalse();
        assertThat(tracker.scannedOffset(A)).isZero();
        log(A).end = 3;
        assertThat(round()).isTrue();
        assertThat(tracker.scannedOffset(A)).isEqualTo(3);
    }

    @Test
    void aCountThatHasBegunBelowTheFloorNeedsNoFurtherAnchor() {
        bumps = false;
        send(9, C);
        transact(1, A);
        complete(2);
        state(3, Step.INITIALIZED);
        settle();
        assertThat(tracker.size()).isEqualTo(4);
        anchors = false;
        transact(1, A);
        transact(4, B);
        round();
        assertWaits(StatusCode.CUT_WAITS_FOR_TRANSACTIONS, "c-0");

        anchors = true;
        mark(9, false, C);
        assertCurrent();
        assertThat(tracker.size()).isEqualTo(2);
    }

    @Test
    void onlyDeletedInputAboveAKeptOffsetPreventsACut() {
        log(A).end = 9;
        process(1, A, 4);
        settle();
        log(A).start = 4;
        assertThat(round()).isTrue();
        log(A).start = 5;
        assertThat(round()).isFalse();
        assertThat(round()).isTrue();
    }

    @Test
    void noMergedBarrierLosesItsPlainCommits() {
        settle();
        lag(A);
        log(A).end++;
        for (int i = 0; i < 100; i++) {
            tracker.onShareOffsets("s" + i, Map.of(B, position(1)));
            tracker.onShareOffsets("s" + i, Map.of(B, position(2)));
            round();
        }

        catchUp(A);
        round();
        assertThat(rows).hasSize(100);
    }
}
