package io.kagami.log.clean.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.TestBatches;
import io.kagami.log.clean.Keyed;
import io.kagami.log.clean.core.Survivors.Fate;
import io.kagami.log.core.ControlRecord;
import java.nio.ByteBuffer;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SurvivorsTest {
    private static Survivors survivors(TransactionSweep sweep) {
        return new Survivors(new DirtyKeys(1 << 12, 0.9), 100, Map.of(), sweep, 2_000, 1_000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anEmptyMarkerStaysOnlyAsTheLastBatchOfItsSegment(boolean last) {
        Survivors survivors = survivors(new TransactionSweep());
        ByteBuffer empty = TestBatches.batch()
                .producer(7, 0, -1)
                .transactional()
                .control(ControlRecord.COMMIT)
                .records(0)
                .build();
        assertThat(survivors.begin(empty, 0, ControlRecord.UNKNOWN, last)).isFalse();
        assertThat(survivors.end()).isEqualTo(last ? Fate.EMPTY : Fate.DROP);
    }

    @Test
    void anAbortMarkerWithoutRecordsGetsADeleteHorizon() {
        Survivors survivors = survivors(new TransactionSweep());
        assertThat(survivors.begin(Keyed.marker(0, 0, 1_000, 7, 0, ControlRecord.ABORT), 0, ControlRecord.ABORT, false))
                .isFalse();
        assertThat(survivors.end()).isEqualTo(Fate.REWRITE);
        assertThat(survivors.newHorizonMs()).isEqualTo(3_000);
    }
}
