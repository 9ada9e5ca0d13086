package io.kagami.mirror.cut.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.cut.core.TopicStanding;
import io.kagami.mirror.cut.core.TopicStanding.Place;
import io.kagami.mirror.ports.InternalRecords.Step;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Topics join and leave while a long transaction is open, which a new floor would have to wait for. */
class TrackedTopicsTest extends Script {
    @BeforeEach
    void openALongTransaction() {
        settle();
        sendOffset(99, "job", OLD, 1);
    }

    private void enter() {
        topics.addOutside("old", 1);
        topics.enter("old");
        topics.onPrepared("old");
    }

    @Test
    void aNewTopicHoldsNothingBackUntilItHasCaughtUp() {
        lag(NEW);
        log(NEW).end = 100;
        topics.addNew("new", 1);
        commitPlain("g", A, 5);
        for (int i = 0; i < 5; i++) {
            assertCurrent();
        }
        assertThat(offset("g", A)).isEqualTo(5);
        assertThat(standing(NEW)).isEqualTo(new TopicStanding(Place.BEHIND, false));

        catchUp(NEW);
        assertCurrent();
        assertThat(cut.standings()).isEmpty();
        round();
        assertThat(topics.isAwaited(NEW)).isFalse();
        round();
        assertThat(topics.isAwaited(NEW)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCommitWaitsUntilItsNewTopicIsCopied(boolean version2) {
        bumps = version2;
        transact(1, A, NEW);
        commitPlain("g", NEW, 2);
        settle();
        assertThat(stable(A)).isZero();
        assertWaits(StatusCode.CUT_WAITS_FOR_TOPICS, "new-0");

        log(NEW).limit = 0;
        topics.addNew("new", 1);
        settle();
        assertThat(stable(A)).isZero();
        assertThat(standing(NEW)).isEqualTo(new TopicStanding(Place.BEHIND, true));
        assertThat(tracker.absentPartitions()).isEmpty();

        catchUp(NEW);
        assertCurrent();
        assertThat(List.of(stable(A), stable(NEW), offset("g", NEW))).isEqualTo(List.of(2L, 2L, 2L));
        assertThat(cut.counted()).isEqualTo(!version2);
        assertThat(tracker.counts()).isEqualTo(!version2);
    }

    @Test
    void anAddedPartitionJoinsWithTheOffsetsThatItHasAlready() {
        PartitionName added = new PartitionName("a", 1);
        log(added).end = 7;
        commitPlain("plain", added, 3);
        round();
        tracker.onVisible("plain", Map.of());
        settle();
        process(1, added, 7, B);
        settle();
        assertThat(List.of(stable(B), offset("plain", added))).isEqualTo(List.of(0L, -1L));
        assertThat(tracker.absentPartitions()).containsExactly(added);

        long version = topics.version();
        topics.grow("a", 2);
        assertThat(topics.version()).isGreaterThan(version);
        assertCurrent();
        assertThat(List.of(stable(B), offset("plain", added), offset("g", added)))
                .isEqualTo(List.of(2L, 3L, 7L));
    }

    @Test
    void aTopicThatWillNeverBeMirroredReleasesItsCommits() {
        transact(1, A, NEW);
        settle();
        topics.remove("new");
        assertCurrent();
        assertThat(stable(A)).isEqualTo(2);
    }

    @Test
    void aWithdrawnCommitNeedsNoMarkerInANewTopic() {
        prepare(1, NEW);
        state(1, Step.OTHER);
        round();
        topics.addNew("new", 1);
        settle();
        assertThat(place(NEW)).isEqualTo(Place.CURRENT);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTopicThatWasRecreatedBeforeItsDiscoveryLeaves(boolean version2) {
        bumps = version2;
        send(1, A);
        prepare(1, A, NEW);
        complete(1, A);
        round();
        topics.addNew("new", 1);
        assertCurrent();
        assertTorn(NEW);
        assertThat(stable(A)).isEqualTo(2);
    }

    @Test
    void aTopicThatOnlySeemedNewLeaves() {
        send(1, NEW);
        mark(1, true, NEW);
        topics.addNew("new", 1);
        assertCurrent();
        assertTorn(NEW);
    }

    @Test
    void theEarlierOffsetsOfANewTopicYieldToThoseOfTheTail() {
        topics.addNew("new", 1);
        commitPlain("g", NEW, 4);
        round();
        topics.onFetched("g", Map.of(NEW, position(9)), Set.of());
        topics.onFetched("idle", Map.of(NEW, position(3)), Set.of());
        topics.onFetched("busy", Map.of(), Set.of(NEW));
        topics.onPrepared("new");
        assertCurrent();
        assertThat(List.of(offset("g", NEW), offset("idle", NEW))).isEqualTo(List.of(4L, 3L));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOldTopicEntersAfterItsBackfill(boolean version2) {
        bumps = version2;
        lag(OLD);
        topics.addOutside("old", 1);
        transact(1, A, OLD);
        process(2, OLD, 2, B);
        settle();
        assertCurrent();
        assertTorn(OLD);
        assertThat(List.of(stable(A), stable(B))).isEqualTo(List.of(2L, 2L));
        assertThat(rows).isEmpty();
        assertThat(topics.canEnter("old")).isFalse();

        catchUp(OLD);
        settle();
        assertThat(topics.canEnter("old")).isTrue();
        transact(1, A, OLD);
        log(OLD).pieces.clear();
        topics.enter("old");
        settle();
        assertThat(topics.canEnter("old")).isFalse();
        assertThat(place(OLD)).isEqualTo(Place.OUTSIDE);

        topics.onFetched("idle", Map.of(OLD, position(1)), Set.of());
        topics.onPrepared("old");
        transact(1, A, OLD);
        assertCurrent();
        assertThat(place(OLD)).isEqualTo(Place.OUTSIDE);
        assertCurrent();
        assertThat(List.of(stable(A), stable(OLD), offset("g", OLD), offset("idle", OLD)))
                .isEqualTo(List.of(6L, 6L, 2L, 1L));
    }

    @Test
    void onlyTheEnteringTopicWaitsForItsOpenTransaction() {
        send(1, OLD);
        enter();
        settle();
        assertCurrent();
        assertThat(place(OLD)).isEqualTo(Place.OUTSIDE);

        commit(1, OLD);
        assertCurrent();
        assertThat(stable(OLD)).isEqualTo(2);
    }

    @Test
    void onlyTheEnteringTopicWaitsForItsPendingOffset() {
        enter();
        topics.onFetched("job", Map.of(), Set.of(OLD));
        settle();
        assertCurrent();
        assertThat(place(OLD)).isEqualTo(Place.OUTSIDE);
        assertThat(tracker.unfetchedGroups()).containsExactly("job");

        tracker.onRefetched("job", Map.of(OLD, position(0)), Set.of());
        assertCurrent();
        assertThat(place(OLD)).isEqualTo(Place.OUTSIDE);
        assertCurrent();
        assertThat(offset("job", OLD)).isZero();
    }

    @Test
    void aTopicThatIsPausedWhileItEntersIsOutsideAgain() {
        enter();
        topics.onFetched("job", Map.of(), Set.of(OLD));
        topics.onCopying("old", Copying.PAUSED);
        assertThat(topics.isOutside("old")).isTrue();
        assertThat(tracker.unfetchedGroups()).isEmpty();
    }

    @Test
    void aPausedTopicHoldsBackItsTransactionsOnly() {
        long version = topics.version();
        topics.onCopying("a", Copying.ACTIVE);
        assertThat(topics.version()).isEqualTo(version);
        topics.onCopying("a", Copying.PAUSED);
        assertThat(topics.version()).isGreaterThan(version);
        lag(A);
        log(A).end++;
        assertCurrent();
        assertThat(place(A)).isEqualTo(Place.BEHIND);

        transact(1, A, B);
        settle();
        assertThat(stable(B)).isZero();
        assertWaits(StatusCode.CUT_WAITS_FOR_RECORDS, "a-0");
        assertThat(tracker.isStuck(1)).isFalse();
        topics.onCopying("a", Copying.ACTIVE);
        assertThat(topics.isAwaited(A)).isFalse();
    }

    @Test
    void aFullyCopiedTopicStaysWithItsOffsetsWhenItIsDeleted() {
        transact(1, A, B);
        commitPlain("g", A, 2);
        settle();
        commitPlain("g", A, -1);
        round();
        delete(A);
        assertCurrent();
        commitPlain("g", A, 1);
        settle();
        assertThat(standing(A)).isEqualTo(new TopicStanding(Place.CURRENT, true));
        assertThat(List.of(stable(A), offset("g", A))).isEqualTo(List.of(2L, 2L));

        log(A).unlisted = false;
        topics.onCopying("a", Copying.ACTIVE);
        assertThat(topics.isOutside("a")).isTrue();
        topics.enter("a");
        topics.onFetched("g", Map.of(A, position(1)), Set.of());
        topics.onPrepared("a");
        settle();
        assertThat(offset("g", A)).isEqualTo(1);
    }

    @Test
    void aTransactionThatConsumesARecreatedTopicTakesTheCopyOutOfTheCut() {
        log(A).end = 10;
        round();
        delete(A);
        process(1, A, 3, B);
        assertCurrent();
        assertTorn(A);
    }

    @Test
    void aRemovedTopicTakesItsOffsetsAlongAndReleasesItsCommits() {
        round();
        long size = tracker.size();
        commitPlain("g", A, 0);
        settle();
        lag(A);
        transact(1, A, B);
        settle();
        topics.remove("a");
        assertCurrent();
        assertThat(cut.topics()).containsOnlyKeys("b", "c");
        assertThat(stable(B)).isEqualTo(2);
        assertThat(rows).isEmpty();
        assertThat(tracker.size()).isEqualTo(size);
        assertThat(tracker.sourceStarts().applyAsLong(A)).isZero();
    }

    @Test
    void aLogThatJoinsInheritsNothingFromOneThatHasLeft() {
        log(A).end = 9;
        log(A).sourceStart = 5;
        settle();
        topics.remove("a");
        topics.addNew("new", 1);
        assertThat(tracker.sourceStarts().applyAsLong(NEW)).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTruncatedTopicThatIsNotAwaitedLeaves(boolean onSource) {
        log(A).end = 5;
        round();
        topics.onCopying("a", Copying.PAUSED);
        topics.onTransactional("a");
        log(A).end = onSource ? 4 : 5;
        log(A).truncations = onSource ? Cuts.NONE : Cuts.NONE.with(2, 1);
        assertCurrent();
        assertTorn(A);
    }

    @Test
    void aTopicThatLeavesChangesNothingForTheOthers() {
        commitPlain("g", B, 0);
        settle();
        lag(B);
        transact(1, B);
        transact(2, C, NEW);
        round();
        topics.remove("a");
        topics.addOutside("old", 1);
        settle();
        assertThat(List.of(stable(C), offset("g", B))).isEqualTo(List.of(0L, 0L));
        assertThat(standing(OLD)).isEqualTo(new TopicStanding(Place.OUTSIDE, false));

        catchUp(B);
        topics.addNew("new", 1);
        assertCurrent();
        assertThat(cut.offsets()).isEmpty();
        assertThat(topics.logs()).containsOnlyKeys(B, C, NEW, OLD, OFFSETS);
        assertThat(topics.logs().values()).allMatch(log -> log.index() < 5);
    }

    @Test
    void aNewTopicWaitsForTheMarkerOfACommitThatIsUnderWay() {
        topics.addNew("new", 1);
        send(1, NEW);
        prepare(1, NEW);
        settle();
        complete(1, NEW);
        assertCurrent();
        assertThat(stable(NEW)).isEqualTo(2);
    }

    @Test
    void offsetsAndTransactionsOfATopicThatIsNotTrackedAreIgnored() {
        topics.onFetched("idle", Map.of(OLD, position(1)), Set.of(OLD));
        transact(1, A, OLD);
        assertCurrent();
        assertThat(offset("idle", OLD)).isEqualTo(-1);
        assertThat(Stream.of("a", "b", "old").filter(topics::hasTransactions)).containsExactly("a");
    }

    @Test
    void aPendingOffsetShowsThatAnEnteringTopicHasTransactions() {
        topics.addOutside("other", 1);
        topics.enter("other");
        assertThat(topics.hasTransactions("other")).isFalse();
        topics.onFetched("busy", Map.of(), Set.of(new PartitionName("other", 0)));
        assertThat(topics.hasTransactions("other")).isTrue();
    }

    @Test
    void anOutsideTopicWaitsForRecordsOnlyUntilItHasCaughtUp() {
        Optional<CutObstacle> lagging =
                Optional.of(new CutObstacle(StatusCode.CUT_WAITS_FOR_RECORDS, List.of("old-0")));
        topics.addOutside("old", 1);
        assertThat(topics.entryObstacle(List.of("old"))).isEqualTo(lagging);
        assertThat(settle()).isTrue();
        assertThat(topics.entryObstacle(List.of("old"))).isEmpty();
        topics.enter("old");
        assertThat(topics.entryObstacle(List.of("old"))).isEqualTo(lagging);
    }

    @Test
    void aFrozenLogDoesNotHoldBackACommitThatListsOtherTopics() {
        log(B).end = 5;
        log(B).limit = 1;
        log(B).sparse = true;
        transact(1, A, OLD);
        assertThat(settle()).isTrue();
        assertThat(List.of(stable(A), stable(B))).containsExactly(2L, 0L);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aDeletionDoesNotPreventACutForInputFromOutsideIt(int partition) {
        topics.addOutside("old", 1);
        process(1, new PartitionName("old", partition), 2, B);
        log(A).end = 5;
        assertThat(settle()).isTrue();
        log(A).start = 3;
        assertCurrent();
        assertThat(part(A).startOffset()).isEqualTo(3);
    }

    @Test
    void aTopicOfTheStartDoesNotLeaveForAMissingMarker() {
        send(1, A);
        prepare(1, A, B);
        complete(1, A);
        assertThat(settle()).isTrue();
        assertThat(cut.topics()).containsKey("b");
        assertWaits(StatusCode.CUT_WAITS_FOR_COMMITS, "id1");
    }
}
