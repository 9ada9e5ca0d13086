package io.kagami.mirror.copy.lag.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WriteRhythmTest {
    private static final WriteRhythm TWO_WRITES =
            WriteRhythm.NONE.onGrowth(1_000).onGrowth(21_000);

    @Test
    void aProducerHasStoppedAfterTwiceItsLongerPause() {
        WriteRhythm rhythm = TWO_WRITES.onGrowth(26_000);
        assertThat(rhythm.continues(65_999)).isTrue();
        assertThat(rhythm.continues(66_000)).isFalse();
    }

    @Test
    void twoWritesHaveNoRhythm() {
        assertThat(TWO_WRITES.continues(21_001)).isFalse();
        assertThat(TWO_WRITES.onGrowth(21_000)).isEqualTo(TWO_WRITES);
    }
}
