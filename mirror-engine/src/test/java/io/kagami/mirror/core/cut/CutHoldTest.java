package io.kagami.mirror.core.cut;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CutHoldTest {
    @Test
    void onlyAStoredCutHoldsRetentionWithoutHoldingEverything() {
        assertThat(new CutHold(5, 7, 0).isOfStoredCut()).isTrue();
        assertThat(new CutHold(5, Long.MAX_VALUE, 0).isOfStoredCut()).isFalse();
        assertThat(CutHold.ALL.isOfStoredCut()).isFalse();
    }
}
