package io.kagami.mirror.copy.fetch.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.BatchWalker.Walk;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RangeWasteTest {
    private static final int MIB = 1 << 20;

    private static Walk sample(int batches, int bytes, long offsets, long records) {
        return new Walk(batches, bytes, 0, offsets, 0, 0, 0, records, null);
    }

    /** The history has 1,000 bytes per offset. */
    @ParameterizedTest
    @CsvSource({
        "16, 1100000, 1000, false",
        "16, 2000000, 1000, true",
        "1000, 170000, 1000, true",
        "1, 3000000, 1, true",
        "1, 150000, 100, false",
        "1, 78, 1, false"
    })
    void onlyASignificantSampleChangesTheDensity(int batches, int bytes, long offsets, boolean changed) {
        LogDensity history = LogDensity.of(sample(16, 1_000_000, 1000, 1000));
        assertThat(history.observe(sample(batches, bytes, offsets, offsets)).changed())
                .isEqualTo(changed);
    }

    /** Each range has 1 MiB. The first one may contradict the density, and the first {@code wasteful} ones waste that share. */
    @ParameterizedTest
    @CsvSource({
        "false, false, 500, 0.05, 500, false",
        "false, false, 5, 0.5, 5, true",
        "false, false, 5, 0.5, 60, true",
        "false, false, 5, 0.5, 120, false",
        "false, true, 0, 0, 32, true",
        "false, true, 0, 0, 33, false",
        "true, false, 0, 0, 0, true",
        "true, false, 0, 0, 32, false",
        "true, false, 500, 0.05, 500, true"
    })
    void wasteMakesRangesSequentialUntilItIsPaidOff(
            boolean compacted, boolean changed, int wasteful, double share, int ranges, boolean sequential) {
        RangeWaste waste = new RangeWaste(LogDensity.of(sample(16, MIB, 1000, compacted ? 600 : 1000)));
        for (int range = 0; range < ranges; range++) {
            waste.onRange(MIB, range < wasteful ? (int) (MIB * (1 - share)) : MIB, changed && range == 0);
        }
        assertThat(waste.isSequential()).isEqualTo(sequential);
    }
}
