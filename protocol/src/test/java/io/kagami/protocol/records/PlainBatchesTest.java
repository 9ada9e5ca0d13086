package io.kagami.protocol.records;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PlainBatchesTest {
    private static ByteBuffer transactional(int valueBytes) {
        byte[] value = new byte[valueBytes];
        new Random(valueBytes).nextBytes(value);
        return new BatchBuilder(Codec.NONE)
                .baseOffset(70)
                .leaderEpoch(3)
                .producer(1, (short) 2, 3)
                .transactional()
                .append(5, null, value)
                .build();
    }

    private static BatchView view(ByteBuffer batch) {
        return RecordBatches.of(batch).get(0);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 255, 4_089, 1_000_003})
    void aStampFromTheHeaderEqualsOneFromAllBytes(int valueBytes) {
        assertThat(PlainBatches.stampIntact(transactional(valueBytes), 9, (short) 8, 7))
                .isEqualTo(PlainBatches.stamp(transactional(valueBytes), 9, (short) 8, 7));
    }

    @Test
    void aStampFromTheHeaderDoesNotHideDamage() {
        ByteBuffer batch = transactional(100);
        batch.put(90, (byte) ~batch.get(90));

        assertThat(view(PlainBatches.stampIntact(batch, 9, (short) 8, 7)).valid())
                .isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 300, 2_000})
    void aBatchIsTheSameWhetherOrNotItFitsTheGivenBuffer(int roomBytes) {
        PlainBatches placed = new PlainBatches();
        PlainBatches plain = new PlainBatches();
        placed.encodeInto(ByteBuffer.allocateDirect(roomBytes));
        RecordCursor record = new RecordCursor(view(transactional(200)), 1_000);
        record.next();
        for (int i = 0; i < 3; i++) {
            placed.append(record);
            plain.append(record.timestamp(), record.content());
        }

        ByteBuffer batch = placed.build(Codec.NONE);

        assertThat(batch).isEqualTo(plain.build(Codec.NONE));
        assertThat(batch.isDirect()).isEqualTo(roomBytes == 2_000);
        assertThat(view(batch).valid()).isTrue();
    }
}
