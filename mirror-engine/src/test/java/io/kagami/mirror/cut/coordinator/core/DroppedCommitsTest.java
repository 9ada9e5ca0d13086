package io.kagami.mirror.cut.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.packed.GroupPartition;
import io.kagami.mirror.cut.core.TopicStanding.Place;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions need records that the topic "a" will never get. */
class DroppedCommitsTest extends Script {
    @BeforeEach
    void start() {
        log(C).end = 10;
        process(1, C, 4);
        settle();
        lag(A);
    }

    private void strand() {
        process(1, C, 6, A, B);
        process(1, C, 8, B);
        settle();
        delete(A);
        assertCurrent();
        assertThat(stable(B)).isZero();
    }

    private void assertReleased() {
        assertCurrent();
        assertTorn(A);
        assertThat(stable(B)).isEqualTo(log(B).end);
    }

    @Test
    void theyAreDroppedWhileEverythingElseAdvances() {
        strand();
        transact(2, C);
        commitPlain("plain", C, 2);
        round();
        tracker.onVisible("plain", Map.of());
        assertCurrent();
        assertThat(List.of(stable(A), stable(B), stable(C), offset("plain", C), offset("g", C)))
                .isEqualTo(List.of(0L, 0L, 12L, 2L, 4L));
        assertThat(List.of(place(A), place(B), place(C))).isEqualTo(List.of(Place.BEHIND, Place.BEHIND, Place.CURRENT));
        assertThat(tracker.isStuck(1)).isFalse();
    }

    @Test
    void oneThatWaitsBehindACommitInAFrozenLogLetsThatLogThaw() {
        transact(2, B);
        transact(2, A, B);
        log(B).sparse = true;
        settle();
        delete(A);
        settle();
        assertCurrent();
        assertThat(stable(B)).isGreaterThanOrEqualTo(2);
    }

    @Test
    void aPlainRecordBehindThemIsNotDropped() {
        strand();
        log(B).end++;
        assertReleased();
    }

    @Test
    void aLaterCommitOfTheirProducerIsNotDropped() {
        strand();
        commit(1, OLD);
        assertReleased();
    }

    @Test
    void aLaterCommitOfTheirGroupIsNotDropped() {
        strand();
        process(2, C, 10);
        assertReleased();
    }

    @Test
    void theCommitOfTheirConsumerIsNotDropped() {
        strand();
        tracker.onFetched("next", Map.of(), Set.of());
        sendOffset(2, "next", B, 2);
        commit(2, OFFSETS);
        assertReleased();
    }

    @Test
    void anotherProducersCommitBehindThemIsNotDropped() {
        transact(1, A, B);
        transact(2, B);
        settle();
        delete(A);
        assertReleased();
    }

    @Test
    void aCommitThatWaitsForAnotherReasonDoesNotReleaseThem() {
        strand();
        lag(C);
        sendOffset(2, "excluded", C, 11);
        commit(2, OFFSETS);
        settle();
        assertThat(place(A)).isEqualTo(Place.BEHIND);
        assertWaits(StatusCode.CUT_WAITS_FOR_COMMITS, "id2");
    }

    @Test
    void theyAreKeptOnceTheSourcePurgesTheirInput() {
        strand();
        log(C).sourceStart = 4;
        assertCurrent();
        assertThat(stable(B)).isZero();
        log(C).sourceStart = 5;
        assertReleased();
    }

    @Test
    void theyAreKeptOnceTheSourceDeletesTheirOutput() {
        strand();
        log(B).sourceStart = 1;
        assertCurrent();
        assertThat(stable(B)).isZero();
        log(B).sourceStart = 2;
        assertReleased();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theyAreKeptIfAnAssumptionConcernsThem(boolean input) {
        strand();
        log(input ? C : B).sparse = true;
        settle();
        assertReleased();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void inputThatCannotBecomeStableStrandsACommit(boolean copied) {
        send(2, A);
        log(A).limit = copied ? 1 : 0;
        mark(2, false, A);
        process(1, A, 1, B);
        round();
        topics.onCopying("a", Copying.EXCLUDED);
        settle();
        assertCurrent();
        assertThat(stable(B)).isZero();

        topics.onCopying("a", Copying.ACTIVE);
        catchUp(A);
        assertCurrent();
        assertThat(List.of(stable(A), stable(B))).isEqualTo(List.of(2L, 2L));
    }

    @Test
    void aPartitionThatWasNeverMirroredStrandsACommit() {
        transact(1, new PartitionName("a", 1), B);
        round();
        delete(A);
        assertCurrent();
        assertThat(tracker.absentPartitions()).isEmpty();
        log(B).end++;
        assertReleased();
    }

    @Test
    void aBarrierWaitsUntilTheyAreComplete() {
        delete(A);
        send(1, B);
        prepare(1, A, B);
        settle();
        assertWaits(StatusCode.CUT_WAITS_FOR_COMMITS, "id1");
        complete(1, B);
        settle();
        assertCurrent();
        assertThat(stable(B)).isZero();
    }

    @Test
    void inputFromAPartitionThatWasNeverMirroredStrandsACommit() {
        process(1, new PartitionName("a", 1), 1, B);
        round();
        delete(A);
        settle();
        assertCurrent();
        assertThat(stable(B)).isZero();
        log(B).end++;
        assertReleased();
    }

    @Test
    void theDeletionOfAnOffsetIsNoLostInput() {
        delete(A);
        GroupPartition key = new GroupPartition("g", A);
        assertThat(new DroppedCommits(topics).isLost(new CutOffsets.Write(key, position(1), 0)))
                .isTrue();
        assertThat(new DroppedCommits(topics).isLost(new CutOffsets.Write(key, null, 0)))
                .isFalse();
    }
}
