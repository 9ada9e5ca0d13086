package io.kagami.mirror.core.lag;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class LagSampleTest {
    private static final LagSample IDLE = LagSample.UNKNOWN.observe(50, 10_000, 50, 10_000);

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
