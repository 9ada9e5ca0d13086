package io.kagami.mirror.push.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.records.RecordCursor;
import java.nio.ByteBuffer;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeyDigestTest {
    private static final int KEYS = 500;

    /** Each key has two records, and the last is a tombstone for every tenth. */
    private static long digest(int slotsMax, long tombstoneOffset, LongPredicate kept) {
        KeyDigest digest = new KeyDigest(slotsMax, tombstoneOffset);
        do {
            LongStream.range(0, 2 * KEYS)
                    .filter(kept)
                    .forEach(offset ->
                            digest.add(record(offset, offset >= KEYS && offset % 10 == 0 ? null : new byte[1])));
        } while (!digest.endPass());
        return digest.value();
    }

    private static RecordCursor record(long offset, byte[] value) {
        ByteBuffer batch = new BatchBuilder(Codec.NONE)
                .baseOffset(offset)
                .append(1, Utils.utf8("a longer key " + offset % KEYS), value)
                .build();
        RecordCursor record = new RecordCursor(RecordBatches.of(batch).get(0), 1 << 20);
        record.next();
        return record;
    }

    @ParameterizedTest
    @ValueSource(ints = {16, 128, KeyDigest.SLOTS_MAX})
    void neitherCompactionNorTheNumberOfPassesChangesIt(int slotsMax) {
        long whole = digest(KeyDigest.SLOTS_MAX, 0, offset -> true);

        assertThat(digest(slotsMax, 0, offset -> true)).isEqualTo(whole);
        assertThat(digest(slotsMax, 0, offset -> offset >= KEYS)).isEqualTo(whole);
        assertThat(digest(slotsMax, 0, offset -> offset >= KEYS / 2)).isEqualTo(whole);
    }

    @Test
    void theLossOfAnyLastRecordChangesIt() {
        long whole = digest(256, 0, offset -> true);

        assertThat(LongStream.range(KEYS, KEYS + 40).mapToObj(lost -> digest(256, 0, offset -> offset != lost)))
                .doesNotContain(whole);
    }

    @Test
    void anOldTombstoneMayGoOnlyWithItsKey() {
        long whole = digest(256, KEYS + 1, offset -> true);

        assertThat(digest(256, KEYS + 1, offset -> offset % KEYS != 0)).isEqualTo(whole);
        assertThat(digest(256, KEYS + 1, offset -> offset != KEYS)).isNotEqualTo(whole);
        assertThat(digest(256, KEYS + 1, offset -> offset % KEYS != 10)).isNotEqualTo(whole);
    }
}
