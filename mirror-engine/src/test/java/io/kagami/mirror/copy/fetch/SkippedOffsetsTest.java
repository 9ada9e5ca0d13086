package io.kagami.mirror.copy.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SkippedOffsetsTest {
    @ParameterizedTest
    @CsvSource({"5, 3, 9, 9", "5, 4, 5, 9", "4, 3, 4, 4", "7, 3, 7, 7", "10, 3, 10, 10"})
    void onlyALogThatEndsBeforeThemSkipsThemAndOnlyInTheirEpoch(long end, int epoch, long fetchOffset, long reached) {
        SkippedOffsets skipped = SkippedOffsets.NONE.plus(5, 7, 3).plus(7, 9, 3);
        assertThat(skipped.next(end, epoch)).isEqualTo(fetchOffset);
        assertThat(skipped.reached(end)).isEqualTo(reached);
    }

    @Test
    void intactRecordsBetweenTwoCorruptBatchesAreNotSkipped() {
        assertThat(SkippedOffsets.NONE.plus(5, 7, 3).plus(8, 9, 3)).isEqualTo(new SkippedOffsets(8, 9, 3));
    }
}
