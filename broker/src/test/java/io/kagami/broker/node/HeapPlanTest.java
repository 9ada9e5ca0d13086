package io.kagami.broker.node;

import static io.kagami.broker.node.HeapPlan.AUTOMATIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.kagami.broker.node.HeapPlan.Part;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HeapPlanTest {
    private static final long MIB = 1 << 20;
    private static final long GIB = 1 << 30;

    @ParameterizedTest
    @CsvSource({
        "128,0,0",
        "384,0,0",
        "1024,0,0",
        "2048,0,0",
        "65536,0,0",
        "1024,2,1",
        "1024,370,0",
        "1024,0,128",
        "4096,1000,256"
    })
    void theSharesAddUpAndHoldAllThatTheLogsMayTake(long heapMib, long coordinatorMib, long cleanerMib) {
        HeapPlan plan = HeapPlan.of(heapMib * MIB, coordinatorMib * MIB, cleanerMib * MIB);

        assertThat(Stream.of(Part.values()).mapToLong(plan::bytes).sum()).isEqualTo(heapMib * MIB);
        assertThat(Part.values()).allMatch(part -> plan.bytes(part) > 0);
        assertThat(plan.isOvercommitted()).isFalse();
        assertThat(plan.bytes(Part.CLEANER)).isGreaterThanOrEqualTo(plan.cleanerMapBytes() * 3 / 2 - 1);
        long most = HeapPlan.extendedPartitionBytesMax(heapMib * MIB) / plain(1).bytes();
        for (long replicas : new long[] {0, most / 2, most}) {
            long further = plan.segmentsMax(plain(replicas)) - replicas;
            long open = Math.clamp(65_536 - replicas, 0, further);
            long bytes = plain(replicas).bytes()
                    + open * PartitionHeap.OPEN_SEGMENT_BYTES
                    + (further - open) * PartitionHeap.CLOSED_SEGMENT_BYTES;
            assertThat(further).isPositive();
            assertThat(bytes).isCloseTo(plan.bytes(Part.LOGS), within(2 * PartitionHeap.OPEN_SEGMENT_BYTES));
        }
    }

    private static PartitionHeap plain(long replicas) {
        return PartitionHeap.of(replicas, replicas);
    }

    @Test
    void theDefaultHeapHasTheDocumentedShares() {
        HeapPlan plan = HeapPlan.of(GIB, AUTOMATIC, AUTOMATIC);

        assertThat(Stream.of(Part.values()).map(part -> plan.bytes(part) / MIB))
                .containsExactly(16L, 320L, 128L, 128L, 64L, 32L, 96L, 240L);
        assertThat(plan.coordinatorLimitBytes()).isEqualTo(256 * MIB);
        assertThat(plan.cleanerMapBytes()).isEqualTo(64 * MIB);
    }

    @ParameterizedTest
    @CsvSource({"1, 10922, 29127", "2, 37137, 99032", "4, 89565, 238842"})
    void theLimitsAreThoseOfTheManual(long heapGib, long mirrored, long others) {
        long limit = HeapPlan.partitionBytesMax(heapGib * GIB);

        assertThat(limit / plain(1).plus(PartitionHeap.mirroringBytes(1, 1)).bytes())
                .isCloseTo(mirrored, within(5L));
        assertThat(limit / plain(1).bytes()).isCloseTo(others, within(5L));
        assertThat(HeapPlan.heapBytesFor(limit)).isCloseTo(heapGib * GIB, within(10L));
    }

    @Test
    void logsAboveEveryLimitCanStillRoll() {
        HeapPlan plan = HeapPlan.of(GIB, Long.MAX_VALUE, AUTOMATIC);

        assertThat(plan.segmentsMax(plain(65_536))).isGreaterThan(80_000);
    }

    @Test
    void configuredSizesHoldAndLowerNoLimitOnStoredData() {
        HeapPlan plan = HeapPlan.of(GIB, Long.MAX_VALUE, 2 * GIB);

        assertThat(plan.isOvercommitted()).isTrue();
        assertThat(plan.coordinatorLimitBytes()).isEqualTo(Long.MAX_VALUE);
        assertThat(plan.cleanerMapBytes()).isEqualTo(2 * GIB);
        assertThat(plan.bytes(Part.PRODUCERS)).isEqualTo(128 * MIB);
        assertThat(plan.inflatedBytesMax()).isEqualTo(128 << 20);
        assertThat(plan.heapUnits()).isEqualTo(65_536);
    }

    @Test
    void aCleanerThatGrowsAtRuntimeTakesFromTheLogs() {
        HeapPlan plan = HeapPlan.of(GIB, AUTOMATIC, AUTOMATIC);

        assertThat(plan.withCleanerBytes(164 * MIB).bytes(Part.LOGS)).isEqualTo(plan.bytes(Part.LOGS) - 150 * MIB);
        assertThat(plan.withCleanerBytes(Long.MAX_VALUE).isOvercommitted()).isTrue();
    }
}
