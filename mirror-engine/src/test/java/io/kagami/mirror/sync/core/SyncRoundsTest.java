package io.kagami.mirror.sync.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.PartitionName;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** Round N is read at second N. */
class SyncRoundsTest {
    private static final Uuid TOPIC = new Uuid(1, 1);
    private static final PartitionName OTHER = new PartitionName("other", 0);
    private static final long BOUND = SyncRounds.BEHIND_MAX_MS / 1000;

    private final SyncRounds rounds = new SyncRounds(List.of());

    private static Progress at(long offset) {
        return new Progress(offset, offset, -1, null);
    }

    private void add(long id, long end0, long end1) {
        add(id, end0, end1, at(0));
    }

    private void add(long id, long end0, long end1, Progress second) {
        rounds.add(id, id * 1000, Map.of(TOPIC, id * 1000));
        rounds.onSurvey(survey(id, end0, end1), mirror(at(0), second));
    }

    /** Returns whether a discovery is due. */
    private boolean add(SourceSurvey survey, List<TopicProgress> topics) {
        rounds.add(survey.atMs() / 1000, survey.atMs(), Map.of());
        return rounds.onSurvey(survey, topics);
    }

    private static PartitionName partition(int number) {
        return new PartitionName("t", number);
    }

    private static SourceSurvey survey(long second, long... ends) {
        SourceSurvey survey =
                new SourceSurvey(second * 1000, true, new HashMap<>(Map.of("t", ends.length)), new HashMap<>());
        IntStream.range(0, ends.length).forEach(i -> survey.ends().put(partition(i), ends[i]));
        return survey;
    }

    /** @param end null if the mirror does not select the topic */
    private static SourceSurvey withOther(SourceSurvey survey, int partitions, Long end) {
        survey.counts().put(OTHER.topic(), partitions);
        survey.ends().compute(OTHER, (any, none) -> end);
        return survey;
    }

    private static List<TopicProgress> mirror(Progress... partitions) {
        return List.of(new TopicProgress(TOPIC, "t", List.of(partitions)));
    }

    private static List<TopicProgress> both(Progress first, Progress other) {
        return List.of(mirror(first).get(0), new TopicProgress(new Uuid(2, 2), OTHER.topic(), List.of(other)));
    }

    private void assertChoice(List<TopicProgress> topics, long id, Map<PartitionName, Shortfall> named) {
        SyncRound round = rounds.observe(topics);
        assertThat(round.id()).isEqualTo(id);
        assertThat(round.shortfalls(topics)).isEqualTo(named);
    }

    private SyncRound choose(Progress first, Progress second) {
        return rounds.observe(mirror(first, second));
    }

    @Test
    void theSlowestPartitionDecidesAndEarlierRoundsAreDropped() {
        add(1, 10, 10);
        add(2, 20, 20);
        add(3, 30, 30);
        assertThat(choose(at(30), at(29)).id()).isEqualTo(2);
        assertThat(rounds.all()).extracting(SyncRound::id).containsExactly(2L, 3L);
        assertThat(rounds.earlierChoice()).map(SyncRound::id).contains(2L);
        assertThat(choose(at(30), at(30)).id()).isEqualTo(3);
        assertThat(rounds.earlierChoice()).isEmpty();
    }

    @Test
    void withoutACoveredRoundTheOldestIsChosenAndThePartitionNamed() {
        add(1, 10, 10);
        add(2, 20, 20);
        SyncRound round = choose(at(20), at(5));
        assertThat(round.id()).isEqualTo(1);
        assertThat(round.shortfall(TOPIC, 0, at(20))).isNull();
        assertThat(round.shortfall(TOPIC, 1, at(5))).isEqualTo(Shortfall.BEHIND);
    }

    @Test
    void coverageAdvancesUnderASteadilyGrowingLag() {
        for (long second = 1; second < BOUND; second++) {
            add(second, second * 10, second * 10);
            long mirrored = second * 4;
            SyncRound round = choose(at(second * 10), at(mirrored));
            assertThat(rounds.all()).hasSizeLessThanOrEqualTo(SyncRounds.ROUNDS_MAX);
            if (second >= 10) {
                assertThat(round.id() * 10).isBetween(mirrored / 2, mirrored);
            }
        }
    }

    @Test
    void aPartitionBeyondTheBoundIsLeftOutUntilItIsWithinItAgain() {
        long second = 1;
        for (; second <= 3 * BOUND; second++) {
            add(second, second, second);
            SyncRound round = choose(at(second - 1), at(1));
            assertThat(round.id()).isEqualTo(second > 2 * BOUND ? second - 1 : second <= BOUND ? 1 : round.id());
        }
        assertThat(choose(at(second), at(1)).shortfall(TOPIC, 1, at(1))).isEqualTo(Shortfall.BEHIND);
        SyncRound round = choose(at(second), at(second - 60));
        assertThat(round.shortfall(TOPIC, 1, at(second - 60))).isNull();
    }

    @Test
    void aPauseExcusesAPartitionOnlyFromLaterRounds() {
        Progress paused = Progress.halted(10, Shortfall.PAUSED);
        add(1, 10, 10);
        add(2, 20, 20);
        assertThat(choose(at(30), paused).id()).isEqualTo(1);
        add(3, 30, 30, paused);
        SyncRound round = choose(at(30), paused);
        assertThat(round.id()).isEqualTo(3);
        assertThat(round.shortfall(TOPIC, 1, paused)).isEqualTo(Shortfall.PAUSED);
        assertThat(round.shortfall(TOPIC, 1, at(30))).isNull();
    }

    @Test
    void anOpenTransactionHoldsARoundBackUntilItIsKnownToBeALongOne() {
        add(1, 10, 10);
        add(2, 20, 20);
        long boundMs = 2_000 + SyncRounds.TRANSACTION_MAX_MS;
        assertThat(choose(at(20), new Progress(15, 20, boundMs - 1, null)).id()).isEqualTo(1);
        Progress open = new Progress(15, 20, boundMs, null);
        SyncRound round = choose(at(20), open);
        assertThat(round.id()).isEqualTo(2);
        assertThat(round.shortfall(TOPIC, 1, open)).isEqualTo(Shortfall.OPEN_TRANSACTION);
    }

    @Test
    void aSilentLeaderKeepsItsCoverageAndATruncationEndsIt() {
        add(1, 10, 10);
        choose(at(10), at(10));
        add(2, 20, 20);
        SyncRound round = choose(at(20), Progress.UNKNOWN);
        assertThat(round.id()).isEqualTo(1);
        assertThat(round.shortfall(TOPIC, 1, Progress.UNKNOWN)).isNull();
        assertThat(choose(at(20), at(9)).shortfall(TOPIC, 1, at(9))).isEqualTo(Shortfall.BEHIND);
    }

    @Test
    void laterEndOffsetsFillGapsAndFollowATruncatedSource() {
        add(1, 10, -1);
        assertThat(choose(at(8), at(50)).shortfall(TOPIC, 1, at(50))).isEqualTo(Shortfall.UNKNOWN);
        rounds.onSurvey(survey(2, 8, 50), mirror(at(8), at(50)));
        assertThat(choose(at(8), at(50)).covered()).isTrue();
    }

    @Test
    void anAddedPartitionWithRecordsHoldsRoundsBackUntilItIsCopied() {
        assertThat(add(survey(1, 10), mirror(at(10)))).isFalse();
        assertThat(add(survey(2, 20, 5), mirror(at(20)))).isTrue();
        add(survey(3, 30, 5), mirror(at(30)));
        assertChoice(mirror(at(30)), 1, Map.of());
        assertThat(rounds.newest().shortfalls(mirror(at(30)))).isEqualTo(Map.of(partition(1), Shortfall.NOT_MIRRORED));
        assertChoice(mirror(at(30), at(4)), 1, Map.of());
        assertChoice(mirror(at(30), at(5)), 3, Map.of());
    }

    @Test
    void anEmptyNewTopicHoldsNothingBack() {
        add(survey(1, 10), mirror(at(10)));
        assertThat(add(withOther(survey(2, 20), 1, 0L), mirror(at(20)))).isFalse();
        assertChoice(mirror(at(20)), 2, Map.of());
        rounds.onSurvey(survey(3, 20), mirror(at(20)));
        assertThat(rounds.newest().absent()).isEmpty();
    }

    @Test
    void aTopicThatWasCreatedAfterARoundHasNothingOfIt() {
        add(survey(1, 10), mirror(at(10)));
        assertChoice(both(at(10), Progress.UNKNOWN), 1, Map.of());
        add(survey(2, 20), both(at(20), Progress.UNKNOWN));
        add(withOther(survey(3, 30), 1, 5L), both(at(30), at(0)));
        assertChoice(both(at(30), at(0)), 2, Map.of());
    }

    @Test
    void aTopicThatWasDiscoveredBetweenTwoSurveysIsNotTakenForAnArchive() {
        add(survey(1, 10), mirror(at(10)));
        add(withOther(survey(2, 20), 1, 5L), both(at(20), at(0)));
        assertChoice(both(at(20), at(0)), 1, Map.of());
    }

    @Test
    void anUnlistedTopicMayBeOlderThanARound() {
        add(new SourceSurvey(1_000, false, Map.of("t", 1), Map.of(partition(0), 10L)), mirror(at(10)));
        assertChoice(both(at(10), at(0)), 1, Map.of(OTHER, Shortfall.UNKNOWN));
    }

    @Test
    void aStaticArchiveIsNamedButHoldsNothingBackUntilItGrows() {
        add(withOther(survey(1, 10), 1, null), mirror(at(10)));
        assertChoice(mirror(at(10)), 1, Map.of());
        for (long second = 2; second <= 3; second++) {
            add(withOther(survey(second, 10 * second), 1, 900L), both(at(30), at(0)));
            assertChoice(both(at(30), at(0)), second, Map.of(OTHER, Shortfall.BEHIND));
        }
        assertChoice(both(at(30), Progress.UNKNOWN), 3, Map.of(OTHER, Shortfall.BEHIND));
        add(withOther(survey(4, 40), 1, 901L), both(at(40), at(0)));
        assertChoice(both(at(40), at(900)), 3, Map.of());
    }

    @Test
    void anIdlePartitionWithASilentLeaderStaysCovered() {
        add(1, 10, 10);
        choose(at(10), at(10));
        add(2, 20, 10);
        assertChoice(mirror(at(20), Progress.UNKNOWN), 2, Map.of());
    }

    @Test
    void unknownEndsAreNotEqual() {
        add(1, 10, -1);
        add(2, 20, -1);
        assertChoice(mirror(at(20), at(5)), 1, Map.of(partition(1), Shortfall.UNKNOWN));
        assertThat(rounds.all()).noneMatch(SyncRound::covered);
    }

    @Test
    void aRoundIsNotCoveredBeforeThePartitionCountsAreCompared() {
        add(survey(1, 10), mirror(at(10)));
        rounds.add(2, 2_000, Map.of());
        assertThat(rounds.onSurvey(SourceSurvey.FAILED, mirror(at(20)))).isFalse();
        assertChoice(mirror(at(20)), 1, Map.of());

        rounds.onSurvey(survey(3, 20, 5), mirror(at(20)));
        assertChoice(mirror(at(20)), 1, Map.of());
        SourceSurvey uncounted = survey(4, 20, 5);
        uncounted.counts().put("t", SourceSurvey.UNKNOWN_COUNT);
        add(uncounted, mirror(at(20), at(5)));
        assertChoice(mirror(at(20), at(5)), 2, Map.of());
    }

    @Test
    void aDeletedTopicIsLeftOutBeforeItFailsButCountsForEarlierRounds() {
        add(withOther(survey(1, 10), 1, 0L), both(at(10), at(0)));
        add(withOther(survey(2, 20), 1, 5L), both(at(20), at(0)));
        add(withOther(survey(3, 30), 0, -1L), both(at(20), at(0)));
        assertChoice(both(at(20), at(0)), 1, Map.of());
        assertChoice(both(at(30), at(0)), 3, Map.of(OTHER, Shortfall.FAILED));
    }

    @Test
    void aLostTopicIsNamedWithTheLastRoundThatItHasPassed() {
        SourceSurvey deleted = withOther(survey(4, 10), 0, -1L);
        assertThat(rounds.lost(deleted, both(at(0), at(0)))).containsValue(0L);
        add(withOther(survey(2, 10), 1, 5L), both(at(0), at(0)));
        add(withOther(survey(3, 10), 1, 8L), both(at(0), at(0)));

        assertThat(rounds.lost(deleted, both(at(0), at(4))).values()).containsExactly(1L);
        assertThat(rounds.lost(deleted, both(at(0), at(7))).values()).containsExactly(2L);
        assertThat(rounds.lost(deleted, both(at(0), at(8))).values()).containsExactly(3L);
        assertThat(rounds.lost(withOther(survey(4, 10), 1, 0L), both(at(0), at(7)))
                        .values())
                .as("recreated after the listing")
                .containsExactly(2L);
        for (SourceSurvey intact : List.of(withOther(survey(4, 10), 1, 8L), SourceSurvey.FAILED)) {
            assertThat(rounds.lost(intact, both(at(0), at(7)))).isEmpty();
        }
    }

    @Test
    void aTopicThatIsNeverCreatedIsLeftOutForGood() {
        long due = 2 + SyncRounds.ABSENT_MAX_MS / 1000;
        add(survey(1, 10), mirror(at(10)));
        for (long second = 2; second < due + 3; second++) {
            boolean waits = second < due;
            assertThat(add(withOther(survey(second, 10), 1, second), mirror(at(10))))
                    .isEqualTo(waits);
            assertChoice(mirror(at(10)), waits ? 1 : second, waits ? Map.of() : Map.of(OTHER, Shortfall.NOT_MIRRORED));
        }
    }

    @Test
    void aTopicThatIsDeletedBeforeItsDiscoveryIsLeftOut() {
        add(survey(1, 10), mirror(at(10)));
        add(withOther(survey(2, 20), 1, 5L), mirror(at(20)));
        rounds.onSurvey(survey(3, 20), mirror(at(20)));
        assertChoice(mirror(at(20)), 2, Map.of(OTHER, Shortfall.NOT_MIRRORED));
    }

    @Test
    void anAddedPartitionOfAPausedTopicIsLeftOutAtOnce() {
        List<TopicProgress> paused = mirror(Progress.halted(10, Shortfall.PAUSED));
        add(survey(1, 10), paused);
        assertThat(add(survey(2, 10, 5), paused)).isFalse();
        assertChoice(paused, 2, Map.of(partition(1), Shortfall.NOT_MIRRORED));
    }

    @Test
    void aTopicKeepsTheTimeOfItsLastSyncWhileItIsMirrored() {
        add(1, 10, 10);
        rounds.confirm(Map.of(TOPIC, 1_500L, Uuid.ONE_UUID, 1_500L));
        rounds.add(2, 2_000, Map.of());
        assertThat(rounds.newest().syncedAtMs()).isEqualTo(Map.of(TOPIC, 1_500L));
    }

    @Test
    void aSuccessorOrdersTheStoredRoundsAndBeginsAtTheOldest() {
        add(1, 10, 10);
        add(2, 20, 20);
        SyncRounds loaded = new SyncRounds(List.of(rounds.newest(), rounds.all().get(0)));
        assertThat(loaded.earlierChoice()).map(SyncRound::id).contains(1L);
        assertThat(loaded.isEmpty()).isFalse();
        loaded.clear();
        assertThat(loaded.onSurvey(survey(3, 30, 30), mirror(at(0)))).isFalse();
        assertThat(loaded.isEmpty()).isTrue();
    }

    @Test
    void thinningDropsTheRoundThatLeavesTheShortestGap() {
        List.of(1L, 2L, 3L, 20L, 40L, 41L, 42L, 60L, 80L).forEach(id -> add(id, id, id));
        assertThat(rounds.all()).extracting(SyncRound::id).containsExactly(1L, 2L, 3L, 20L, 40L, 42L, 60L, 80L);
    }

    @Test
    void beyondTheBoundThinningSparesTheChosenRoundAndTheNext() {
        add(1, 1, 1);
        List.of(100L, 199L, 200L, 201L, 202L, 500L, BOUND + 1).forEach(id -> add(id, id, id));
        assertThat(choose(at(200), at(0)).id()).isEqualTo(200);
        assertThat(rounds.earlierChoice()).map(SyncRound::id).contains(200L);
        add(BOUND + 2, BOUND + 2, BOUND + 2);
        assertThat(rounds.all()).extracting(SyncRound::id).contains(200L, 201L).doesNotContain(199L);
    }

    @Test
    void aLogThatWasEmptiedIsBehindItsCoveredRound() {
        add(1, 10, 10);
        choose(at(10), at(10));
        assertChoice(mirror(at(10), at(0)), 1, Map.of(partition(1), Shortfall.BEHIND));
    }
}
