package io.kagami.mirror.sync.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** One topic with two partitions. Round N is read at second N. */
class SyncRoundsTest {
    private static final Uuid TOPIC = new Uuid(1, 1);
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
        rounds.onEnds(Map.of(TOPIC, List.of(end0, end1)), Map.of(TOPIC, List.of(at(0), second)));
    }

    private SyncRound choose(Progress first, Progress second) {
        return rounds.observe(Map.of(TOPIC, List.of(first, second)));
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
        rounds.onEnds(Map.of(TOPIC, List.of(8L, 50L)), Map.of(TOPIC, List.of(at(8), at(50))));
        assertThat(choose(at(8), at(50)).covered()).isTrue();
    }
}
