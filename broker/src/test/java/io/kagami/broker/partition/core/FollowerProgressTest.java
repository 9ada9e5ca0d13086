package io.kagami.broker.partition.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FollowerProgressTest {
    private final FollowerProgress follower = new FollowerProgress(0);

    private void fetch(long brokerEpoch, long offset, long leaderEnd, long nowMs) {
        follower.fetched(new FollowerFetch(2, brokerEpoch, 0, offset, 3, true), leaderEnd, nowMs);
    }

    private void assertCaughtUpAt(long timeMs) {
        assertThat(follower.lags(timeMs + 1_000, 1_000)).isFalse();
        assertThat(follower.lags(timeMs + 1_001, 1_000)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"7, 9, 0", "7, 10, 100", "7, 19, 100", "7, 20, 200", "8, 20, 200", "6, 20, 0"})
    void aFollowerIsCaughtUpWithTheLastEndThatItsCurrentProcessHasReached(
            long brokerEpoch, long offset, long caughtUpMs) {
        fetch(7, 5, 10, 100);
        fetch(brokerEpoch, offset, 20, 200);
        assertCaughtUpAt(caughtUpMs);
        assertThat(follower.endOffset()).isEqualTo(brokerEpoch < 7 ? 5 : offset);
    }

    @Test
    void aSessionKeepsAFollowerCaughtUpOnlyUntilTheNextAppend() {
        AtomicLong repeatedMs = new AtomicLong(300);
        fetch(7, 10, 10, 100);
        follower.park(repeatedMs::get);
        assertCaughtUpAt(300);
        follower.unpark();
        repeatedMs.set(900);
        assertCaughtUpAt(300);
    }

    @ParameterizedTest
    @CsvSource({"2, 100, false", "3, 100, true", "5, 150, true", "6, 100, false", "5, 151, false"})
    void consumersGoOnlyToAFollowerThatRecentlyHadTheirOffset(long offset, long nowMs, boolean serves) {
        fetch(7, 5, 10, 100);
        assertThat(follower.serves(offset, nowMs, 50)).isEqualTo(serves);
    }
}
