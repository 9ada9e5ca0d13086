package io.kagami.broker.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.cut.CutHold;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class CutReadsTest {
    private static final Uuid ID = new Uuid(7, 8);
    private static final CutHold LIMITING = new CutHold(5, 6, 2, true);

    private long nowMs = 1_000_000;
    private final CutReads reads = new CutReads(() -> nowMs);

    private long limit(int partition) {
        return reads.limit("m", ID, partition);
    }

    @Test
    void readersStopAtTheStableOffsetOfTheCut() {
        reads.onHolds("m", Map.of(ID, List.of(LIMITING, new CutHold(9, 9, 0, true))));
        assertThat(limit(0)).isEqualTo(5);
        assertThat(limit(1)).isEqualTo(9);
        assertThat(limit(2)).as("a partition that was added after the cut").isZero();
        assertThat(reads.limit("m", new Uuid(1, 1), 0))
                .as("a topic that was started after the call")
                .isEqualTo(Partition.UNKNOWN_LIMIT);
    }

    @Test
    void aHoldOfTheCleaningAloneLimitsNoReader() {
        reads.onHolds("m", Map.of(ID, List.of(new CutHold(5, 6, 2))));
        assertThat(List.of(limit(0), limit(1), reads.limit("m", new Uuid(1, 1), 0)))
                .containsOnly(Partition.NO_LIMIT);
    }

    @Test
    void aRestartedNodeWaitsAMinuteForTheCoordinator() {
        assertThat(limit(0)).isEqualTo(Partition.UNKNOWN_LIMIT);
        nowMs += CutHold.READ_DELAY_MS_MAX;
        assertThat(limit(0)).isEqualTo(Partition.UNKNOWN_LIMIT);
        nowMs++;
        assertThat(limit(0)).isEqualTo(Partition.NO_LIMIT);
    }

    @Test
    void aLimitEndsAMinuteAfterTheCoordinatorsLastCall() {
        reads.onHolds("m", Map.of(ID, List.of(LIMITING)));
        nowMs += CutHold.READ_DELAY_MS_MAX;
        assertThat(limit(0)).isEqualTo(5);
        nowMs++;
        assertThat(limit(0)).isEqualTo(Partition.NO_LIMIT);
    }

    @Test
    void aNewMirrorOfTheSameNameInheritsNoLimit() {
        reads.onHolds("m", Map.of(ID, List.of(LIMITING)));
        reads.retain(Set.of());
        assertThat(limit(0)).isEqualTo(Partition.UNKNOWN_LIMIT);
    }
}
