package io.kagami.mirror.cut.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.Piece;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.ports.InternalRecords.OffsetRecord;
import io.kagami.mirror.ports.InternalRecords.StateRecord;
import io.kagami.mirror.ports.InternalRecords.Step;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The stored cut has the topics a and b. Producer 1 has a transaction open in b. */
class BookmarkReplayTest extends Script {
    private final BookmarkReplay replay = new BookmarkReplay(
            Set.of(A, B),
            List.of(
                    new GroupOffsets("g", "a", true, Map.of(0, position(3))),
                    new GroupOffsets("plain", "a", false, Map.of(0, position(3)))));

    @BeforeEach
    void start() {
        log(A).end = 10;
        send(1, B);
        tracker.onReplayed(replay);
    }

    private void replayCommit(OffsetRecord record, boolean committed) {
        replay.replay(OFFSETS, Piece.ofRecords(9, 0, 1), new TreeMap<>(Map.of(0L, record)));
        replay.replay(OFFSETS, Piece.ofMarker(9, (short) 0, 1, committed), new TreeMap<>());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOpenTransactionIsNotAwaitedAndObeysTheRules(boolean version2) {
        bumps = version2;
        send(1, A);
        assertThat(settle()).isTrue();
        lag(A);
        commit(1, A, B);
        settle();
        assertThat(stable(B)).isZero();
        catchUp(A);
        assertCurrent();
        assertThat(stable(B)).isEqualTo(2);
    }

    @Test
    void anEarlierCommitIsAwaitedUntilItsMarkersAreCopied() {
        replay.replay(new StateRecord("id2", Step.PREPARE_COMMIT, 2, (short) 0, true, Set.of(A)));
        send(2, A);
        assertThat(settle()).isFalse();
        lag(A);
        complete(2, A);
        assertThat(settle()).isFalse();
        catchUp(A);
        assertCurrent();
        assertThat(stable(A)).isEqualTo(12);
    }

    @Test
    void aLogThatTheStoredCutLacksWaitsForItsOpenTransactions() {
        send(2, C);
        assertThat(settle()).isFalse();
        assertWaits(StatusCode.CUT_WAITS_FOR_TRANSACTIONS, "c-0");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOpenTransactionIsAwaitedIfAnEarlierCommitHasConsumedIt(boolean replayed) {
        if (replayed) {
            replayCommit(new OffsetRecord("excluded", B, position(1)), true);
        } else {
            sendOffset(2, "excluded", B, 1);
            complete(2, OFFSETS);
        }
        assertThat(settle()).isFalse();
        commit(1, B);
        assertCurrent();
    }

    @ParameterizedTest
    @CsvSource({"false, 3", "true, 5"})
    void aWithheldOffsetIsTheLastCommittedOne(boolean committed, long expected) {
        replayCommit(new OffsetRecord("g", A, position(5)), committed);
        sendOffset(1, "g", A, 8);
        tracker.onFetched("g", Map.of(), Set.of(A));
        assertThat(settle()).isTrue();
        assertThat(rows.values()).containsExactly(new GroupOffsets("g", "a", true, Map.of(0, position(expected))));
        commit(1, B, OFFSETS);
        assertCurrent();
        assertThat(offset("g", A)).isEqualTo(8);
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "unknown"})
    void anUncertainOffsetIsAwaited(String group) {
        tracker.onFetched(group, Map.of(), Set.of(A));
        assertThat(settle()).isFalse();
    }

    private void propose(long statePosition) {
        tracker.proposeBookmark(Uuid.ZERO_UUID, new Bookmark.Positions(Uuid.ZERO_UUID, List.of(statePosition)));
    }

    @Test
    void aBookmarkPassesOnlyWhatTheCutHas() {
        propose(0);
        settle();
        Bookmark first = cut.bookmark();
        compares = false;
        commitPlain("g", A, 4);
        sendOffset(1, "g", A, 8);
        prepare(2, A);
        round();
        propose(1);
        assertThat(settle()).isTrue();
        assertThat(cut.bookmark()).isEqualTo(first);
        complete(2, A);
        settle();
        assertThat(cut.bookmark()).isEqualTo(first);
        compares = true;
        settle();
        assertThat(cut.bookmark().states().byPartition()).containsExactly(1L);
        assertThat(cut.bookmark().offsets().byPartition()).containsExactly(1L);
    }

    private void replayPlain(long logOffset, GroupPosition value) {
        replay.replay(OFFSETS, null, new TreeMap<>(Map.of(logOffset, new OffsetRecord("g", A, value))));
    }

    @Test
    void aTransactionalOffsetDoesNotReplaceOneThatWasWrittenAfterIt() {
        replay.replay(
                OFFSETS, Piece.ofRecords(9, 0, 1), new TreeMap<>(Map.of(0L, new OffsetRecord("g", A, position(5)))));
        replayPlain(1, position(7));
        replay.replay(OFFSETS, Piece.ofMarker(9, (short) 0, 2, true), new TreeMap<>());
        tracker.onFetched("g", Map.of(), Set.of(A));
        assertThat(settle()).isTrue();
        assertThat(offset("g", A)).isEqualTo(7);
    }

    @Test
    void aWithheldOffsetIsAwaitedIfTheLastOneWasDeleted() {
        replayPlain(0, null);
        tracker.onFetched("g", Map.of(), Set.of(A));
        assertThat(settle()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aGroupIsNoLongerTransactionalAfterItsOffsetWasDeleted(boolean deleted) {
        replayPlain(0, deleted ? null : position(4));
        tracker.onFetched("g", Map.of(A, position(6)), Set.of());
        assertThat(settle()).isTrue();
        assertThat(rows.values()).containsExactly(new GroupOffsets("g", "a", !deleted, Map.of(0, position(6))));
    }

    @Test
    void aDeletedOffsetOrOneOfAnotherTopicHasConsumedNoOpenTransaction() {
        replayCommit(new OffsetRecord("excluded", B, null), true);
        replayCommit(new OffsetRecord("excluded", OLD, position(1)), true);
        assertThat(settle()).isTrue();
        assertThat(stable(B)).isZero();
    }
}
