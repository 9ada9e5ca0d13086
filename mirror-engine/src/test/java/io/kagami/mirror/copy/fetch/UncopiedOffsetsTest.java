package io.kagami.mirror.copy.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class UncopiedOffsetsTest {
    private final UncopiedOffsets uncopied = new UncopiedOffsets();

    private List<Long> below(long end) {
        return LongStream.range(0, end)
                .filter(offset -> uncopied.overlap(offset, offset))
                .boxed()
                .toList();
    }

    @Test
    void offsetsThatAreFetchedAgainAreForgotten() {
        uncopied.add(1, 2);
        uncopied.add(4, 7);
        uncopied.add(8, 9);
        assertThat(below(10)).containsExactly(1L, 4L, 5L, 6L, 8L);
        assertThat(uncopied.overlap(0, 3)).isTrue();
        assertThat(uncopied.overlap(2, 3)).isFalse();

        uncopied.forgetFrom(5);
        assertThat(below(10)).containsExactly(1L, 4L);
    }

    @Test
    void theLimitJoinsTheOldestRanges() {
        for (int range = 0; range <= UncopiedOffsets.RANGES_MAX; range++) {
            uncopied.add(2L * range, 2L * range + 1);
        }
        assertThat(below(7)).containsExactly(0L, 1L, 2L, 4L, 6L);
    }
}
