package io.kagami.mirror.copy.lag.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LagDriftTest {

    private static LagSample sample(long sourceEnd, double peakRate) {
        return new LagSample(sourceEnd, 1, 0, 1, 1, peakRate);
    }

    @Test
    void theLowestSurvivorBoundsTheHighestLostSample() {
        // After a flushed sample with the end offset 1,000 and the rate 100, these were the extremes.
        LagSample lowest = sample(1_000, 90);
        LagSample highest = sample(9_100, 135);
        assertThat(lowest.sourceEnd() + LagDrift.lostOffsetsMax(lowest)).isGreaterThanOrEqualTo(highest.sourceEnd());
        assertThat(LagDrift.lostRateMax(lowest.peakRate())).isGreaterThanOrEqualTo(highest.peakRate());
    }
}
