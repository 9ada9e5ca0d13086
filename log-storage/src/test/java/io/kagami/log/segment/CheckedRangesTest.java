package io.kagami.log.segment;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.Random;
import org.junit.jupiter.api.Test;

class CheckedRangesTest {
    private static final int FILE_BYTES = 400;

    @Test
    void rangesAreJoinedAndNeverCoverAnUncheckedByte() {
        Random random = new Random(1);
        for (int run = 0; run < 100; run++) {
            CheckedRanges ranges = new CheckedRanges();
            BitSet checked = new BitSet();
            for (int added = 1; added <= 30; added++) {
                int from = random.nextInt(FILE_BYTES);
                int to = from + random.nextInt(30);
                ranges.add(from, to);
                checked.set(from, to);

                int position = random.nextInt(FILE_BYTES);
                int end = checked.nextClearBit(position);
                assertThat(ranges.endFrom(position, FILE_BYTES, 0))
                        .isBetween(added <= CheckedRanges.RANGES_MAX ? end : position, end);
                assertThat(ranges.endFrom(from, FILE_BYTES, 0)).isGreaterThanOrEqualTo(to);
            }
        }
    }
}
