package io.kagami.broker.bucket.format;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class PointTimesTest {
    private static final long NOW_MS = 100_000_000;

    @Test
    void aClockThatWasBehindForAWhileGivesNoLaterState() {
        List<PointKey> history = LongStream.range(0, 20)
                .mapToObj(round ->
                        new PointKey("p", round, NOW_MS + 1_000 * round - (round == 5 ? 1_000_000 : 0), 0, true))
                .toList();

        assertThat(PointTimes.until(history, NOW_MS + 2_500, NOW_MS + 20_000).earlier())
                .isEqualTo(history.subList(0, 3));
        assertThat(PointTimes.until(history, NOW_MS + 10_500, NOW_MS + 20_000).earlier())
                .isEqualTo(history.subList(0, 11));
    }
}
