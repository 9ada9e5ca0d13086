package io.kagami.mirror.copy.fetch.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.BatchWalker.Walk;
import io.kagami.mirror.copy.fetch.core.RangePlan.Range;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RangePlanTest {
    private static final int BYTES_MAX = 8 << 20;

    private final RangePlan<String> plan = new RangePlan<>();

    private static LogDensity density(long offsets, int batches, int bytes) {
        return LogDensity.of(new Walk(batches, bytes, 0, offsets, 0, 0, 0, offsets, null));
    }

    /** @param gap runs of one-record batches, each as COUNTxBYTES */
    @ParameterizedTest
    @CsvSource({
        "6000, 170000, 1000x170, 2",
        "1, 600000, 1000x170, 2",
        "6000, 170000, 8x600000 1000x170, 3",
        "6000, 170000, 1000x170 1x3000000, 4",
        "1, 100, 100x100 100x1000 100x10000 50x100000, 4",
        "1, 1000, 20x1000, 1"
    })
    void aGapTakesAFewRequestsWhateverItsBatchSizes(int usualOffsets, int usualBytes, String gap, int requestsMax) {
        int[] sizes = Arrays.stream(gap.split(" ", -1))
                .map(run -> run.split("x", -1))
                .flatMapToInt(run ->
                        IntStream.generate(() -> Integer.parseInt(run[1])).limit(Integer.parseInt(run[0])))
                .toArray();
        LogDensity usual = density(usualOffsets, 1, usualBytes);
        int end = sizes.length;
        plan.received(new Range(end, end + 1, 1, 1, false, false), new BatchSpan(end, end, end + 1), usual, "ahead");
        int requests = 0;
        for (int offset = 0; offset < end; requests++) {
            Range range = plan.next(offset, end + 1, BYTES_MAX, usual, false).orElseThrow();
            assertThat(range.offset()).isEqualTo(offset);
            int next = offset + 1;
            int bytes = sizes[offset];
            while (next < end && bytes + sizes[next] <= range.bytesMax()) {
                bytes += sizes[next++];
            }
            plan.requested(range);
            plan.received(
                    range, new BatchSpan(offset, offset, next), density(next - offset, next - offset, bytes), "gap");
            assertThat(plan.poll(offset)).contains("gap");
            offset = next;
        }
        assertThat(requests).isLessThanOrEqualTo(requestsMax);
        assertThat(plan.poll(end)).contains("ahead");
    }

    @Test
    void aSequentialPlanHasOneRangeInFlight() {
        LogDensity density = density(100, 1, 100_000);
        Range first = plan.next(0, 1_000_000, BYTES_MAX, density, true).orElseThrow();
        plan.requested(first);
        assertThat(plan.next(0, 1_000_000, BYTES_MAX, density, true)).isEmpty();
        assertThat(plan.next(0, 1_000_000, BYTES_MAX, density, false).map(Range::offset))
                .contains(first.endOffset());
    }
}
