package io.kagami.broker.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class AwakeTimeTest {
    private long nanos = Long.MAX_VALUE - TimeUnit.SECONDS.toNanos(5); // it may overflow
    private final AwakeTime time = new AwakeTime(() -> nanos);

    private long afterLooksFor(int seconds) {
        for (int i = 0; i < 5 * seconds; i++) {
            nanos += TimeUnit.MILLISECONDS.toNanos(AwakeTime.LOOK_MS);
            time.look();
        }
        return TimeUnit.NANOSECONDS.toMillis(time.getAsLong());
    }

    @Test
    void allTimeCountsWhileSomebodyLooks() {
        assertThat(afterLooksFor(10)).isEqualTo(10_000);
        nanos += TimeUnit.MILLISECONDS.toNanos(150);
        assertThat(TimeUnit.NANOSECONDS.toMillis(time.getAsLong())).isEqualTo(10_150);
    }

    @Test
    void ofALongPauseOneSecondCounts() {
        afterLooksFor(2);
        nanos += TimeUnit.HOURS.toNanos(1);
        assertThat(TimeUnit.NANOSECONDS.toMillis(time.getAsLong())).isEqualTo(3_000);
        assertThat(afterLooksFor(2)).isEqualTo(5_000 - AwakeTime.LOOK_MS);
    }
}
