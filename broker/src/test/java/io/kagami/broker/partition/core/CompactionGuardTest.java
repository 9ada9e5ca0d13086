package io.kagami.broker.partition.core;

import static io.kagami.broker.Fakes.fake;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.LogView;
import io.kagami.log.Removals;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The leader's log has the offsets 2 to 19, and lacks tombstones below 10. */
class CompactionGuardTest {
    private final LogView view =
            fake(LogView.class, Map.of("startOffset", 2L, "endOffset", 20L, "removals", new Removals(10, 1)));
    private final CompactionGuard guard = new CompactionGuard();

    private static FollowerFetch fetch(long brokerEpoch, long offset) {
        return new FollowerFetch(2, brokerEpoch, 0, offset, 0, false);
    }

    @Test
    void onlyAnEmptyLogAtTheLogStartBeginsACopy() {
        assertThat(guard.mayContinue(fetch(5, 2), -1, view)).isTrue();
        assertThat(guard.mayContinue(fetch(5, 2), 0, view)).isFalse();
        assertThat(guard.mayContinue(fetch(5, 3), -1, view)).isFalse();
    }

    @Test
    void aCopyEndsWithTheFollowersProcess() {
        guard.onFetch(fetch(5, 2), view, 0);
        assertThat(guard.mayContinue(fetch(5, 4), 0, view)).isTrue();
        assertThat(guard.mayContinue(fetch(6, 4), 0, view)).isFalse();
    }

    @Test
    void aLateFetchOfThePreviousProcessReleasesNoTombstone() {
        guard.onFetch(fetch(5, 12), view, 0);
        guard.onFetch(fetch(4, 18), view, 0);
        assertThat(guard.removalBound(0)).isEqualTo(12);
        guard.onFetch(fetch(5, 18), view, 0);
        assertThat(guard.removalBound(0)).isEqualTo(18);
    }
}
