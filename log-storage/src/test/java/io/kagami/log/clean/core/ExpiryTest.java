package io.kagami.log.clean.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.clean.Keyed;
import io.kagami.log.clean.core.Survivors.Fate;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a tombstone or a marker at offset 5 leaves a log. It is 2000 now. */
class ExpiryTest {
    private static final int DELETE_HORIZON = 0x40;
    private static final int ATTRIBUTES_END = 22;

    @ParameterizedTest
    @CsvSource({"2000, 6, 9, true", "2001, 6, 9, false", "2000, 5, 9, false", "2000, 6, 5, false"})
    void itNeedsItsHorizonTheFollowersAndTheRoundToHavePassedIt(
            long horizonMs, long removalBound, long roundEnd, boolean removed) {
        for (ByteBuffer batch : List.of(
                Keyed.batch().offset(5).at(horizonMs).remove("k").build(),
                Keyed.marker(5, 0, horizonMs, 7, 0, ControlRecord.COMMIT))) {
            Survivors survivors = judge(batch, Map.of(), removalBound, roundEnd);

            assertThat(survivors.end()).isEqualTo(removed ? Fate.DROP : Fate.COPY);
            assertThat(survivors.removedEnd()).isEqualTo(removed ? 6 : 0);
        }
    }

    @ParameterizedTest
    @CsvSource({"-1, 3, COPY", "-1, 4, DROP", "8, 3, DROP"})
    void aMarkerStaysWhileOnlyItTellsItsProducersEpoch(long lastDataOffset, short epoch, Fate fate) {
        ByteBuffer marker = Keyed.marker(5, 0, 1_000, 7, 3, ControlRecord.ABORT);

        assertThat(judge(marker, Map.of(7L, new ProducerEnd(lastDataOffset, epoch)), 9, 9)
                        .end())
                .isEqualTo(fate);
    }

    private static Survivors judge(
            ByteBuffer batch, Map<Long, ProducerEnd> producers, long removalBound, long roundEnd) {
        batch.put(ATTRIBUTES_END, (byte) (batch.get(ATTRIBUTES_END) | DELETE_HORIZON));
        Survivors survivors =
                new Survivors(new DirtyKeys(1 << 12, 0.9), roundEnd, producers, new TransactionSweep(), 2_000, 1_000);
        survivors.beginSegment(removalBound);
        if (survivors.begin(
                batch,
                0,
                BatchHeader.control(batch, 0) ? ControlRecord.of(batch, 0).type() : ControlRecord.UNKNOWN,
                false)) {
            survivors.onRecord(5, ByteBuffer.allocate(1), false);
        }
        return survivors;
    }
}
