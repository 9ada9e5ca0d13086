package io.kagami.mirror.cut.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.cut.core.TopicStanding.Place;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Records are missing from one log while a long transaction is open, which a new floor would have to wait for. */
class AssumptionTest extends Script {
    @BeforeEach
    void openALongTransaction() {
        settle();
        sendOffset(99, "job", OLD, 1);
    }

    @Test
    void aCompactedLogStaysFrozenUntilTheReplacementsAreCopied() {
        transact(1, A, B);
        lag(A);
        transact(1, A, B);
        log(A).sparse = true;
        for (int i = 1; i <= 3; i++) {
            transact(2, C);
            assertThat(round()).isTrue();
            assertThat(List.of(stable(A), stable(B), stable(C))).isEqualTo(List.of(0L, 0L, 2L * i));
        }
        catchUp(A);
        assertCurrent();
        assertThat(List.of(stable(A), stable(B))).isEqualTo(List.of(4L, 4L));
    }

    @Test
    void aLogStaysFrozenWhileAnotherLags() {
        lag(B);
        log(B).end++;
        log(A).end = 5;
        log(A).sparse = true;
        assertThat(settle()).isTrue();
        assertThat(part(A).endOffset()).isZero();
    }

    @Test
    void theBackfillOfACompactedTopicHoldsNothingBack() {
        topics.addNew("new", 1);
        log(NEW).end = 100;
        for (int i = 1; i < 4; i++) {
            log(NEW).limit = i;
            log(NEW).sparse = true;
            assertCurrent();
            assertCurrent();
            assertThat(place(NEW)).isEqualTo(Place.BEHIND);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aGapIsPassedOnlyWithTheCommitsInItAndTheirConsumers(boolean version2) {
        bumps = version2;
        lag(A);
        transact(1, A, B);
        round();
        transact(1, A, B);
        sendOffset(2, "g", A, 4);
        prepare(2, OFFSETS);
        log(A).pieces.clear();
        log(A).skipped = true;
        catchUp(A);
        assertThat(settle()).isTrue();
        assertThat(List.of(stable(A), stable(B))).isEqualTo(List.of(0L, 0L));

        complete(2, OFFSETS);
        transact(1, A, B);
        settle();
        assertCurrent();
        assertThat(List.of(stable(A), stable(B), offset("g", A))).isEqualTo(List.of(6L, 6L, 4L));

        send(3, A);
        mark(3, true, A);
        assertEnded(StatusCode.CUT_MISMATCH);
    }

    @Test
    void aLogStaysFrozenUntilItsMarkersCanBeCountedAgain() {
        bumps = false;
        anchors = false;
        log(A).skipped = true;
        round();
        transact(1, A);
        assertThat(settle()).isTrue();
        assertThat(tracker.awaitsAssumption()).isTrue();

        anchors = true;
        assertCurrent();
        assertThat(tracker.awaitsAssumption()).isFalse();
    }

    @Test
    void thereIsNoCutWhileAThawedLogIsBelowItsFloor() {
        log(A).sparse = true;
        round();
        send(1, A);
        prepare(1, A);
        mark(1, true, A);
        assertThat(settle()).isFalse();
        complete(1);
        assertCurrent();
    }

    @Test
    void aNewLogCanBeginAboveZero() {
        transact(1, NEW, B);
        process(2, NEW, 2, C);
        log(NEW).pieces.clear();
        log(NEW).start = 2;
        log(NEW).skipped = true;
        log(NEW).truncations = Cuts.NONE.with(0, 7);
        topics.addNew("new", 1);
        assertThat(round()).isTrue();
        assertThat(part(NEW)).isEqualTo(new PartitionCut(2, 2, 2, List.of(), List.of(), new Cuts.Cut(0, 7)));
        assertThat(List.of(stable(B), stable(C))).isEqualTo(List.of(0L, 0L));
        assertCurrent();
        assertThat(List.of(stable(B), stable(C))).isEqualTo(List.of(2L, 2L));
    }

    @Test
    void aDeletedTopicWithAnAssumptionLeaves() {
        log(A).sparse = true;
        transact(1, A, B);
        round();
        delete(A);
        assertCurrent();
        assertTorn(A);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPieceWhoseCommitCannotBeFoundOutStillNeedsItsInput(boolean deleted) {
        topics.onCopying("a", Copying.PAUSED);
        lag(A);
        log(A).end = 5;
        bumps = false;
        // The piece's marker lies between two empty ones, of which either can be the duplicate.
        commit(1, OFFSETS);
        process(1, A, 5);
        mark(1, true, OFFSETS);
        assertThat(settle()).isFalse();

        if (deleted) {
            delete(A);
        } else {
            catchUp(A);
        }
        assertCurrent();
        assertThat(place(A)).isEqualTo(deleted ? Place.OUTSIDE : Place.CURRENT);
    }

    private Barrier barrier(long completeCommits, long endOfA) {
        SourceEnds ends = new SourceEnds(++nowMs, Map.of(A, new SourceEnds.End(1, endOfA)), Map.of());
        return new Barrier(nowMs, 10, completeCommits, ends, topics.logs().values(), new Writes(), 0);
    }

    @Test
    void theFloorIsTheFirstBarrierAfterAllCommitsConcernedAreComplete() {
        Assumption assumption = new Assumption();
        assertThat(assumption.offer(barrier(1, 1))).isFalse();
        assumption.onCommitsKnown(3);
        assumption.onCommitsKnown(9);
        assertThat(assumption.offer(barrier(2, 2))).isFalse();
        Barrier floor = barrier(3, 3);
        assertThat(assumption.offer(floor)).isTrue();
        assertThat(assumption.offer(barrier(9, 9))).isFalse();
        assertThat(assumption.floor()).isSameAs(floor);
    }

    @ParameterizedTest
    @ValueSource(longs = {4, 5, 6})
    void aFloorServesOnlyTheAssumedPiecesBelowIt(long markerOffset) {
        Assumption assumption = new Assumption();
        assumption.onCommitsKnown(1);
        Barrier first = barrier(1, 5);
        assumption.offer(first);
        TrackedPiece piece = new TrackedPiece(topics.logs().get(A), 1, 0);
        piece.onMarker(markerOffset);
        assumption.onAssumed(piece, 3);
        assumption.offer(barrier(2, 7));
        Barrier later = barrier(3, 8);
        assumption.offer(later);
        assertThat(assumption.floor()).isSameAs(markerOffset < 5 ? first : later);
    }

    @Test
    void aPieceBelowTheFloorStillWaitsForEachCommitThatMayBeItsOwn() {
        log(A).sparse = true;
        round();
        bumps = false;
        commit(1, A);
        transact(1, A, NEW);
        mark(1, true, A);
        for (int i = 0; i < 4; i++) {
            round();
            assertThat(stable(A)).isZero();
        }
        topics.addNew("new", 1);
        settle();
        assertThat(List.of(stable(A), stable(NEW))).isEqualTo(List.of(4L, 2L));
    }

    @Test
    void aLogThatHasLostItsPartOfTheCutEndsTheTracker() {
        log(A).end = 1;
        log(A).start = 1;
        log(A).skipped = true;
        assertEnded(StatusCode.CUT_RECORDS_MISSED);
    }

    @Test
    void aTruncationEndsTheTracker() {
        log(A).end = 1;
        round();
        log(A).truncations = Cuts.NONE.with(0, 1);
        assertEnded(StatusCode.CUT_LOG_TRUNCATED);
    }

    @Test
    void furtherMissingRecordsRaiseTheFloor() {
        log(A).end = 3;
        round();
        log(A).end = 10;
        log(A).limit = 5;
        log(A).sparse = true;
        settle();
        log(A).end = 20;
        log(A).limit = 15;
        log(A).sparse = true;
        settle();
        assertThat(stable(A)).isEqualTo(3);
        TrackedLog frozen = topics.logs().get(A);
        assertThat(List.of(frozen.stable(), frozen.end())).isEqualTo(List.of(3L, 3L));
    }

    @Test
    void aGapKeepsThePiecesWhoseCommitsWereNotReadYet() {
        readsStates = false;
        transact(1, A, B);
        round();
        assertThat(topics.commits().resolvedOffset(topics.logs().get(A))).isEqualTo(1);
        log(C).end = 5;
        log(A).skipped = true;
        round();
        assertThat(topics.commits().resolvedOffset(topics.logs().get(C))).isEqualTo(5);
        readsStates = true;
        settle();
        assertCurrent();
        assertThat(List.of(stable(A), stable(B))).isEqualTo(List.of(2L, 2L));
    }
}
