package io.kagami.broker.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SettledClockTest {
    private static final long DAY_MS = TimeUnit.DAYS.toMillis(1);

    private long wallMs = 1_700_000_000_000L;
    private long nanos = Long.MAX_VALUE - TimeUnit.SECONDS.toNanos(5); // it may overflow
    private final SettledClock clock = new SettledClock(() -> Instant.ofEpochMilli(wallMs), () -> nanos);

    private void pass(long ms) {
        wallMs += ms;
        nanos += TimeUnit.MILLISECONDS.toNanos(ms);
    }

    @Test
    void isTheWallClockAlsoWhenThatIsCorrectedOrSetBack() {
        for (long moved : new long[] {0, 500, 30_000, -40, -DAY_MS}) {
            pass(300_000);
            wallMs += moved;
            assertThat(clock.millis()).isEqualTo(wallMs);
            assertThat(clock.instant().toEpochMilli()).isEqualTo(wallMs);
        }
    }

    @Test
    void m44_aJumpAheadCountsWhenItHasStoodForAWhile() {
        pass(300_000);
        wallMs += 10 * DAY_MS;
        assertThat(clock.millis()).isEqualTo(wallMs - 10 * DAY_MS);
        pass(SettledClock.DOUBTED_MS - 1);
        assertThat(clock.millis()).isEqualTo(wallMs - 10 * DAY_MS);
        pass(1);
        assertThat(clock.millis()).isEqualTo(wallMs);
    }

    @Test
    void m44_aMistakeThatIsTakenBackNeverCounts() {
        for (int time = 0; time < 3; time++) {
            wallMs += 10 * DAY_MS;
            assertThat(clock.millis()).isEqualTo(wallMs - 10 * DAY_MS);
            pass(SettledClock.DOUBTED_MS / 2);
            wallMs -= 10 * DAY_MS;
            assertThat(clock.millis()).isEqualTo(wallMs);
        }
    }
}
