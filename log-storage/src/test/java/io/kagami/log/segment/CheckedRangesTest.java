package io.kagami.log.segment;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.Random;
import org.junit.jupiter.api.Test;

class CheckedRangesTest {
    private static final int FILE_BYTES = 2_000;

    @Test
    void theRangeThatWasReadLongestAgoIsDropped() {
        CheckedRanges ranges = new CheckedRanges();
        for (int other = 1; other <= CheckedRanges.RANGES_MAX; other++) {
            ranges.add(0, 5);
            ranges.add(10 * other, 10 * other + 5);
        }

        assertThat(ranges.endFrom(0, FILE_BYTES, 0)).isEqualTo(5);
        assertThat(ranges.endFrom(10, FILE_BYTES, 0)).isEqualTo(10);
        assertThat(ranges.endFrom(20, FILE_BYTES, 0)).isEqualTo(25);
    }

    @Test
    void rangesAreJoinedAndNeverCoverAnUncheckedByte() {
        Random random = new Random(1);
        for (int run = 0; run < 100; run++) {
            CheckedRanges ranges = new CheckedRanges();
            BitSet checked = new BitSet();
            for (int added = 1; added <= 4 * CheckedRanges.RANGES_MAX; added++) {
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
