package io.kagami.protocol.use;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.use.TopicUse.Producers;
import io.kagami.protocol.use.TopicUse.Writes;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TopicUseTest {
    private static final long QUIET_MS = 3_000;
    private static final long WALL_MS = 1_700_000_000_000L;

    private final TopicUse use = new TopicUse(QUIET_MS);
    private final WriteHistory history = new WriteHistory(WALL_MS);

    private Writes read(long nowMs, long end) {
        use.onEnds(end, false, nowMs, nowMs);
        if (use.needsHistory()) {
            use.onHistory(history, nowMs);
        }
        return use.producers().writes();
    }

    @Test
    void aSilenceProvesNothingWithoutTheHistory() {
        assertThat(use.producers().haveStopped()).isFalse();
        use.onEnds(5, false, 0, 0);
        assertThat(use.needsHistory()).isFalse();
        use.onEnds(5, false, QUIET_MS, QUIET_MS);
        assertThat(use.producers().writes()).isEqualTo(Writes.UNPROVEN);

        use.onHistory(history, QUIET_MS);
        assertThat(use.producers().haveStopped()).isTrue();
    }

    @Test
    void theSilenceCountsFromTheResponseToTheNextRequest() {
        use.onEnds(5, false, 0, 1_000);
        use.onEnds(5, false, 3_999, 9_000);
        use.onHistory(history, 9_000);
        assertThat(use.producers().haveStopped()).isFalse();
    }

    @Test
    void aBusyTopicNeedsOnlyTheQuietTime() {
        read(0, 1);
        assertThat(read(100, 2)).isEqualTo(Writes.ACTIVE);
        assertThat(read(3_099, 2)).isEqualTo(Writes.ACTIVE);
        assertThat(read(3_100, 2)).isEqualTo(Writes.NONE);
    }

    @Test
    void aPauseThatHasEndedWithAWriteMustBeExceededTwice() {
        read(0, 1);
        read(10_000, 1);
        read(10_100, 2);
        assertThat(read(30_099, 2)).isEqualTo(Writes.PAUSED);

        assertThat(read(30_100, 2)).isEqualTo(Writes.NONE);
    }

    @Test
    void anOutageOfTheReadingsIsNoPause() {
        read(0, 1);
        read(60_000, 2);
        assertThat(read(63_000, 2)).isEqualTo(Writes.NONE);
    }

    @Test
    void theHistoryHoldsTheTopicUntilItsProducerIsOverdueAndIsReadAgainAfterAWrite() {
        List.of(-13_000, -7_000, -1_000).forEach(ms -> history.onBatch(0, 7, WALL_MS + ms));
        read(0, 3);
        read(1_000, 3);
        read(4_000, 3);
        assertThat(use.producers()).isEqualTo(new Producers(Writes.PAUSED, 12_000, 8_000));

        assertThat(read(12_000, 3)).isEqualTo(Writes.NONE);

        use.onEnds(4L, false, 12_100, 12_100);
        use.onEnds(4L, false, 13_100, 13_100);
        assertThat(use.needsHistory()).isTrue();
    }

    @Test
    void anOpenTransactionIsNeverIdle() {
        use.onEnds(5, true, 0, 0);
        use.onEnds(5, true, 600_000, 600_000);
        assertThat(use.producers().writes()).isEqualTo(Writes.OPEN_TRANSACTION);
    }

    private Set<String> groups(long nowMs, Map<String, Long> offsets) {
        read(nowMs, 1);
        use.onGroups(Set.of(), offsets, nowMs, nowMs);
        return use.groups(true);
    }

    @Test
    void groupsAreWatchedForTheQuietTimeToo() {
        read(0, 1);
        groups(1_000, Map.of("old", 1L));
        assertThat(groups(3_999, Map.of("old", 1L))).isEmpty();
        assertThat(use.isIdle(true)).isFalse();
        groups(4_000, Map.of("old", 1L));
        assertThat(use.isIdle(true)).isTrue();
        assertThat(groups(4_100, Map.of("old", 1L, "new", 1L))).containsExactly("new");
        assertThat(use.isIdle(false)).isFalse();
    }

    @Test
    void aConsumerWithoutAMemberHasARhythmToo() {
        for (long nowMs = 0; nowMs <= 15_000; nowMs += 500) {
            groups(nowMs, Map.of("assigned", nowMs / 5_000));
        }
        assertThat(groups(23_000, Map.of("assigned", 3L))).containsExactly("assigned");
        assertThat(use.groups(false)).isEmpty();
        assertThat(groups(25_000, Map.of("assigned", 3L))).isEmpty();
    }
}
