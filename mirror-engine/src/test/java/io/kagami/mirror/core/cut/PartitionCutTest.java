package io.kagami.mirror.core.cut;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Cuts;
import java.util.List;
import org.junit.jupiter.api.Test;

class PartitionCutTest {
    private static PartitionCut after(Cuts.Cut truncation) {
        return new PartitionCut(0, 90, 100, List.of(), List.of(), truncation);
    }

    @Test
    void onlyALaterTruncationBelowTheEndInvalidatesIt() {
        assertThat(after(null).survives(Cuts.NONE.with(100, 1))).isTrue();
        assertThat(after(null).survives(Cuts.NONE.with(99, 1))).isFalse();

        Cuts earlier = Cuts.NONE.with(5, 1).with(9, 2);
        PartitionCut cut = after(new Cuts.Cut(9, 2));
        assertThat(cut.survives(earlier)).isTrue();
        assertThat(cut.survives(earlier.with(100, 3))).isTrue();
        assertThat(cut.survives(earlier.with(99, 3))).isFalse();
        assertThat(cut.survives(earlier.with(9, 3))).isFalse();
        assertThat(cut.survives(earlier.with(7, 3))).isFalse();
    }

    @Test
    void aClockThatWentBackGivesTruncationsTheSameTime() {
        Cuts earlier = Cuts.NONE.with(5, 50).with(9, 40);
        PartitionCut cut = after(new Cuts.Cut(9, 50));

        assertThat(cut.survives(earlier)).isTrue();
        assertThat(cut.survives(earlier.with(20, 41))).isFalse();
        assertThat(cut.survives(earlier.with(7, 41))).isFalse();
    }
}
