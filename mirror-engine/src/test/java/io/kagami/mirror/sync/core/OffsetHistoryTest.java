package io.kagami.mirror.sync.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.offsets.GroupPosition;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class OffsetHistoryTest {
    private static GroupPosition at(long offset) {
        return GroupPosition.consumer(offset, 3, "at " + offset);
    }

    private static NavigableSet<Long> kept(Long... rounds) {
        return new TreeSet<>(List.of(rounds));
    }

    @Test
    void aRoundHasTheLastValueThatWasReadBeforeIt() {
        OffsetHistory history = OffsetHistory.of(2, at(10)).with(5, at(20), kept(2L, 4L));
        assertThat(history.at(1)).isEmpty();
        assertThat(history.nearest(1)).isEqualTo(at(10));
        assertThat(history.at(4)).contains(at(10));
        assertThat(history.at(5)).contains(at(20));
    }

    @Test
    void onlyAShareGroupChangesWithoutANewOffset() {
        GroupPosition first = new GroupPosition(10, -1, "first", GroupPosition.Type.SHARE);
        GroupPosition second = new GroupPosition(10, -1, "second", GroupPosition.Type.SHARE);
        OffsetHistory share = OffsetHistory.of(1, first).with(2, second, kept(1L));
        assertThat(share.at(1)).contains(first);
        assertThat(share.endsWith(first)).isFalse();
        assertThat(share.endsWith(second)).isTrue();

        GroupPosition repeated = GroupPosition.consumer(10, 3, "again");
        OffsetHistory consumer = OffsetHistory.of(1, at(10));
        assertThat(consumer.endsWith(repeated)).isTrue();
        assertThat(consumer.endsWith(at(11))).isFalse();
        assertThat(consumer.with(2, repeated, kept(1L))).isEqualTo(OffsetHistory.of(1, repeated));
    }

    @Test
    void onlyTheValuesOfKeptRoundsStay() {
        OffsetHistory history = OffsetHistory.of(1, at(1));
        for (long round = 2; round <= 100; round++) {
            history = history.with(round, at(round), kept(Math.min(7, round - 1), round - 1));
        }
        assertThat(history.entries()).extracting(OffsetHistory.Entry::value).containsExactly(at(7), at(99), at(100));
    }

    @Test
    void theFirstValueStaysWhileAnEarlierRoundIsKept() {
        OffsetHistory history =
                OffsetHistory.of(3, at(10)).with(4, at(20), kept(1L, 3L)).with(5, at(30), kept(1L, 4L));
        assertThat(history.nearest(1)).isEqualTo(at(10));
    }

    @Test
    void aResetLowersTheEarlierRoundsAndOutlastsLaterProgress() {
        OffsetHistory history = OffsetHistory.of(1, at(5))
                .with(2, at(100), kept(1L))
                .with(3, at(10), kept(1L, 2L))
                .with(4, at(200), kept(1L, 2L));
        assertThat(history.at(1)).contains(at(5));
        assertThat(history.at(2)).contains(at(10));
        assertThat(history.at(4)).contains(at(200));
    }
}
