package io.kagami.cli.salvage;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordBatches;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RecomputationTest {
    @ParameterizedTest
    @CsvSource({"POSSIBLE, 6, true", "UNLIKELY, 5, false", "UNKNOWN, 5, true", "UNKNOWN, 6, false"})
    void withoutAReceiptATransactionThatTheLogHasMerelyDeletedIsExempt(
            Recomputation recomputation, long logStart, boolean expected) {
        assertThat(recomputation.concerns(
                        batch(new BatchBuilder(Codec.NONE)
                                .producer(7, (short) 0, 0)
                                .transactional()),
                        logStart))
                .isEqualTo(expected);
        assertThat(recomputation.concerns(batch(new BatchBuilder(Codec.NONE)), logStart))
                .isFalse();
    }

    private static BatchView batch(BatchBuilder builder) {
        return RecordBatches.of(builder.baseOffset(5)
                        .append(1, new byte[1], new byte[1])
                        .build())
                .getFirst();
    }
}
