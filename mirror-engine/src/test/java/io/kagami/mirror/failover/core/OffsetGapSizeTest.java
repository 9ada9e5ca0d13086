package io.kagami.mirror.failover.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.failover.OffsetGap;
import org.junit.jupiter.api.Test;

class OffsetGapSizeTest {
    @Test
    void aDefaultGapIsSmallForAnIdlePartitionAndNeverTooLarge() {
        assertThat(OffsetGap.byDefault(7, 0, 570_000).size()).isEqualTo(1_000);
        assertThat(OffsetGap.byDefault(7, -1, 570_000).size()).isEqualTo(10_000);
        assertThat(OffsetGap.byDefault(7, 1_000, 570_000)).isEqualTo(OffsetGap.estimate(7, 1_000, 570_000));
        assertThat(OffsetGap.byDefault(7, 1e18, 1L << 50).size()).isEqualTo(OffsetGap.SIZE_MAX);
    }

    @Test
    void itCountsFromTheHigherEnd() {
        assertThat(new OffsetGap(150, 1_000, false).endOffset(100)).isEqualTo(1_150);
        assertThat(new OffsetGap(150, 1_000, false).endOffset(170)).isEqualTo(1_170);
    }

    @Test
    void anEstimateHasAFactorAMarginAndAMinimum() {
        assertThat(OffsetGap.estimate(7, 1_000, 570_000)).isEqualTo(new OffsetGap(7, 2_400_000, true));
        assertThat(OffsetGap.estimate(7, 1_000, -90_000).size()).isEqualTo(120_000);
        assertThat(OffsetGap.estimate(7, 0, 570_000).size()).isEqualTo(10_000);
    }

    @Test
    void nothingOverflows() {
        assertThat(OffsetGap.estimate(7, 1e18, 1L << 50).isTooLarge()).isTrue();
        assertThat(new OffsetGap(Long.MAX_VALUE - 5, 10, false).isTooLarge()).isTrue();
        assertThat(new OffsetGap(1L << 60, OffsetGap.SIZE_MAX, false).isTooLarge())
                .isFalse();
    }
}
