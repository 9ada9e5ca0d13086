package io.kagami.broker.node;

import static io.kagami.broker.node.HeapPlan.AUTOMATIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.node.HeapPlan.Part;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HeapPlanTest {
    private static final long MIB = 1 << 20;
    private static final long GIB = 1 << 30;

    @ParameterizedTest
    @CsvSource({"64,0,0", "384,0,0", "1024,0,0", "65536,0,0", "1024,2,1", "1024,450,0", "1024,0,256", "4096,1500,512"})
    void theSharesAddUpAndLeaveAnEighthForTheLogs(long heapMib, long coordinatorMib, long cleanerMib) {
        HeapPlan plan = HeapPlan.of(heapMib * MIB, coordinatorMib * MIB, cleanerMib * MIB);

        assertThat(Stream.of(Part.values()).mapToLong(plan::bytes).sum()).isEqualTo(heapMib * MIB);
        assertThat(Part.values()).allMatch(part -> plan.bytes(part) > 0);
        assertThat(plan.bytes(Part.LOGS)).isGreaterThanOrEqualTo(heapMib * MIB / 8);
    }

    @Test
    void theDefaultHeapHasTheDocumentedLimits() {
        HeapPlan plan = HeapPlan.of(GIB, AUTOMATIC, AUTOMATIC);

        assertThat(Stream.of(Part.values()).map(part -> plan.bytes(part) / MIB))
                .containsExactly(320L, 128L, 128L, 102L, 32L, 128L, 185L);
        assertThat(plan.coordinatorLimitBytes()).isEqualTo(256 * MIB);
    }

    @Test
    void configuredSizesHoldAndLowerNoLimitOnStoredData() {
        HeapPlan plan = HeapPlan.of(GIB, Long.MAX_VALUE, 2 * GIB);

        assertThat(plan.isOvercommitted()).isTrue();
        assertThat(plan.coordinatorLimitBytes()).isEqualTo(Long.MAX_VALUE);
        assertThat(plan.bytes(Part.CLEANER)).isEqualTo(2 * GIB);
        assertThat(plan.bytes(Part.PRODUCERS)).isEqualTo(128 * MIB);
        assertThat(plan.inflatedBytesMax()).isEqualTo(128 << 20);
        assertThat(plan.replicasMax()).isEqualTo(65_536);
        assertThat(plan.segmentsMax()).isEqualTo(262_144);
    }

    @Test
    void aCleanerThatGrowsAtRuntimeTakesFromTheLogs() {
        HeapPlan plan = HeapPlan.of(GIB, AUTOMATIC, AUTOMATIC);

        assertThat(plan.withCleanerBytes(228 * MIB).bytes(Part.LOGS)).isEqualTo(plan.bytes(Part.LOGS) - 100 * MIB);
        assertThat(plan.withCleanerBytes(Long.MAX_VALUE).isOvercommitted()).isTrue();
    }
}
