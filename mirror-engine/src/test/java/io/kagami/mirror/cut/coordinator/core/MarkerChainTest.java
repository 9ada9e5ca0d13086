package io.kagami.mirror.cut.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.ports.InternalRecords.StateRecord;
import io.kagami.mirror.ports.InternalRecords.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class MarkerChainTest {
    private final TrackedLog log =
            new TrackedLog(new TrackedTopic("t", TrackedTopic.Phase.INSIDE), 0, 0, TrackedLog.Origin.FOUNDING);
    private final MarkerChain chain = new MarkerChain(log);
    private final List<Barrier> anchors = new ArrayList<>();
    private final List<TrackedPiece> unmatched = new ArrayList<>();

    @BeforeEach
    void scan() {
        log.onScanned(100);
    }

    /** Its CompleteCommit follows at the next offset of the transaction log. */
    private Commit commit(long prepareOffset, boolean bumped) {
        StateRecord prepare = new StateRecord("id", Step.PREPARE_COMMIT, 1, (short) 0, bumped, Set.of(log.at()));
        Commit commit = new Commit(prepareOffset, prepare, 0, prepareOffset, 0, 0);
        commit.expectMarker();
        commit.onComplete(prepareOffset + 1);
        chain.add(commit);
        return commit;
    }

    private TrackedPiece marker(long offset) {
        TrackedPiece piece = new TrackedPiece(log, 1, offset - 1);
        chain.add(offset, piece);
        return piece;
    }

    private void anchor(long statesBefore, long logEnd, long statesAfter) {
        SourceEnds ends = new SourceEnds(
                0,
                Map.of(log.at(), new SourceEnds.End(1, logEnd)),
                Map.of(0, new SourceEnds.Bracket(2, statesBefore, -1, -1, statesAfter)));
        anchors.add(new Barrier(anchors.size(), 0, 0, ends, List.of(log), new Writes(), 0));
    }

    private boolean resolve(boolean fromStart) {
        return chain.resolve(anchors, true, fromStart, unmatched::add);
    }

    @Test
    void underVersion2TheFirstMarkerBelongsToTheCommit() {
        Commit commit = commit(0, true);
        TrackedPiece piece = marker(5);
        chain.add(6, null);

        assertThat(resolve(false)).isTrue();
        assertThat(commit.hasAllMarkers()).isTrue();
        assertThat(commit.pieces()).containsExactly(piece);
        assertThat(chain.unresolvedMarkers()).isZero();
    }

    @Test
    void aMarkerWithoutACommitPrecedesTheTailOrIsAContradiction() {
        TrackedPiece earlier = marker(5);
        assertThat(resolve(false)).isTrue();
        assertThat(unmatched).containsExactly(earlier);

        marker(7);
        assertThat(resolve(true)).isFalse();
    }

    @Test
    void aMarkerWaitsUntilTheTransactionLogHasBeenRead() {
        marker(5);
        assertThat(chain.resolve(anchors, false, false, unmatched::add)).isTrue();
        assertThat(unmatched).isEmpty();
        assertThat(chain.unresolvedMarkers()).isOne();
    }

    @Test
    void inMidStreamOnlyAnAnchorBetweenCommitsStartsTheCount() {
        TrackedPiece earlier = marker(3);
        Commit commit = commit(10, false);
        TrackedPiece own = marker(5);
        anchor(10, 6, 12);
        assertThat(resolve(false)).isTrue();
        assertThat(commit.hasAllMarkers()).isFalse();

        anchor(12, 6, 12);
        assertThat(resolve(false)).isTrue();
        assertThat(commit.pieces()).containsExactly(own);
        assertThat(unmatched).containsExactly(earlier);
    }

    @Test
    void anAmbiguousPieceDoesNotConcernLaterCommits() {
        commit(10, false);
        Commit lastPossible = commit(12, false);
        commit(14, false);
        chain.add(1, null);
        TrackedPiece piece = marker(3);
        chain.add(5, null);
        anchor(14, 6, 14);

        assertThat(resolve(false)).isTrue();
        assertThat(unmatched).containsExactly(piece);
        assertThat(piece.possibleCommits()).isEqualTo(lastPossible.number() + 1);
    }

    @Test
    void anAnchorShowsThatAnEmptyMarkerIsADuplicate() {
        Commit commit = commit(10, false);
        chain.add(4, null);
        anchor(10, 5, 10);

        assertThat(resolve(true)).isTrue();
        assertThat(chain.unresolvedMarkers()).isZero();
        assertThat(commit.hasAllMarkers()).isFalse();
    }

    @Test
    void anAnchorShowsThatAnEmptyMarkerIsAnEmptyCommit() {
        Commit commit = commit(10, false);
        chain.add(4, null);
        assertThat(resolve(true)).isTrue();
        assertThat(commit.hasAllMarkers()).isFalse();

        anchor(12, 5, 12);
        assertThat(resolve(true)).isTrue();
        assertThat(commit.hasAllMarkers()).isTrue();
        assertThat(commit.pieces()).isEmpty();
    }

    @Test
    void anAnchorBeyondTheScanGivesNoLowerBound() {
        Commit commit = commit(10, false);
        chain.add(4, null);
        anchor(12, 101, 12);

        assertThat(resolve(true)).isTrue();
        assertThat(commit.hasAllMarkers()).isFalse();
    }

    @Test
    void aCompleteCommitWithoutItsMarkerIsAContradiction() {
        commit(10, false);
        marker(9);
        anchor(12, 5, 12);

        assertThat(resolve(true)).isFalse();
    }

    @Test
    void theBoundsOfALaterMarkerDecideTheEarlierOnes() {
        Commit first = commit(10, false);
        Commit second = commit(12, false);
        TrackedPiece earlier = marker(3);
        TrackedPiece one = marker(5);
        TrackedPiece two = marker(7);
        assertThat(chain.hasStart()).isFalse();
        assertThat(chain.firstUnresolvedOffset()).isEqualTo(3);
        anchor(14, 100, 14);

        assertThat(resolve(false)).isTrue();
        assertThat(List.of(unmatched, first.pieces(), second.pieces()))
                .isEqualTo(List.of(List.of(earlier), List.of(one), List.of(two)));
        assertThat(earlier.isAmbiguous()).isFalse();
        assertThat(chain.hasStart()).isTrue();
        assertThat(chain.firstUnresolvedOffset()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void theCountGoesOnWithoutAnchors() {
        for (int i = 1; i <= 3; i++) {
            Commit commit = commit(10L * i, false);
            TrackedPiece piece = marker(5L * i);
            assertThat(chain.resolve(anchors, false, true, unmatched::add)).isTrue();
            assertThat(commit.pieces()).containsExactly(piece);
        }
    }
}
