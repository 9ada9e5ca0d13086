package io.kagami.mirror.core.copy;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class LagSampleTest {
    private static final LagSample IDLE = LagSample.UNKNOWN.observe(50, 10_000, 50, 10_000);

    @Test
    void thePeakRateDecaysOnlyWhileThePartitionGrows() {
        assertThat(IDLE.peakRate()).isNegative();
        assertThat(IDLE.observe(900, 10_100, 900, 10_100).withRateSince(IDLE)).isEmpty();
        LagSample burst = grown(IDLE, 5_000, 5_000);
        assertThat(burst.peakRate()).isEqualTo(1_000);
        assertThat(grown(burst, 0, 3_600_000).peakRate()).isEqualTo(1_000);
        assertThat(grown(burst, 1, 3_600_000).peakRate()).isEqualTo(500);
        assertThat(grown(IDLE, 0, 5_000).peakRate()).isZero();
    }

    private static LagSample grown(LagSample from, long offsets, long ms) {
        long end = from.sourceEnd() + offsets;
        long atMs = from.measuredAtMs() + ms;
        return from.observe(end, atMs, end, atMs).withRateSince(from).orElseThrow();
    }

    @Test
    void aLogThatHasLostItsTailWasNotComplete() {
        LagSample afterCrash = IDLE.observe(-1, -1, 40, -1);
        assertThat(afterCrash.sourceEnd()).isEqualTo(50);
        assertThat(afterCrash.completeAtMs(40)).isEqualTo(-1);
        assertThat(afterCrash.completeAtMs(50)).isEqualTo(10_000);
    }

    @Test
    void equalOffsetsOfAFailedPartitionAreNoMeasurement() {
        assertThat(IDLE.observe(50, 90_000, 50, 10_000)).isEqualTo(IDLE);
    }

    @Test
    void aPartitionThatIsNoLongerMeasuredKeepsItsOwnTime() {
        LagSample later = IDLE.observe(50, 90_000, 50, 90_000);
        LagClock first = LagClock.INITIAL.advance(List.of(IDLE));
        LagClock second = first.advance(List.of(IDLE, later));
        assertThat(later.share(second)).isEqualTo(IDLE.share(first));
        assertThat(later.share(second).resolve(second)).isEqualTo(later);
        assertThat(IDLE.share(second).resolve(second)).isEqualTo(IDLE);
    }
}
