package io.kagami.mirror.copy.lag.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class LagDriftTest {
    private static final LagSample FLUSHED = sample(1_000, 100);

    private static LagSample sample(long sourceEnd, double peakRate) {
        return new LagSample(sourceEnd, 1, 0, 1, 1, peakRate);
    }

    @Test
    void theLowestSurvivorBoundsTheHighestLostSample() {
        LagSample lowest = sample(1_000, 90);
        LagSample highest = sample(9_100, 135);
        assertThat(List.of(lowest, highest)).allMatch(next -> LagDrift.allows(FLUSHED, next));
        assertThat(lowest.sourceEnd() + LagDrift.lostOffsetsMax(lowest)).isGreaterThanOrEqualTo(highest.sourceEnd());
        assertThat(LagDrift.lostRateMax(lowest.peakRate())).isGreaterThanOrEqualTo(highest.peakRate());
    }

    @Test
    void anythingFurtherIsFlushed() {
        assertThat(List.of(
                        sample(999, 100), sample(9_101, 100), sample(1_000, 89), sample(1_000, 136), LagSample.UNKNOWN))
                .noneMatch(next -> LagDrift.allows(FLUSHED, next));
        assertThat(LagDrift.allows(LagSample.UNKNOWN, sample(0, -1))).isFalse();
        assertThat(LagDrift.allows(sample(5, -1), sample(5, 0))).isFalse();
    }
}
