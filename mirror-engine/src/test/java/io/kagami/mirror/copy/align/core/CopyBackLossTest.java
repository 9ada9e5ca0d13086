package io.kagami.mirror.copy.align.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.copy.CopyBack;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The offsets 10 to 19 were pushed and handed over. */
class CopyBackLossTest {
    private static final long PRODUCER_ID = 7;

    /** @param offsets a space separates two batches, and a plus two records */
    private static ByteBuffer batches(String offsets) {
        ByteBuffer all = ByteBuffer.allocate(1_024);
        for (String batch : offsets.split(" ", -1)) {
            String[] records = batch.split("\\+", -1);
            MemoryRecordsBuilder builder = MemoryRecords.builder(
                    ByteBuffer.allocate(256), Compression.NONE, TimestampType.CREATE_TIME, Long.parseLong(records[0]));
            builder.setProducerState(PRODUCER_ID, (short) 0, 0, false);
            for (String offset : records) {
                builder.appendWithOffset(Long.parseLong(offset), new SimpleRecord(new byte[1]));
            }
            all.put(builder.build().buffer());
        }
        return all.flip();
    }

    @ParameterizedTest
    @CsvSource({
        "false, 10, 10+11 12, -1",
        "false, 11, 10+11 12, -1",
        "false, 10, 11+12, 10",
        "false, 10, 10 12, 11",
        "false, 10, 10 11+13, 11",
        "false, 18, 18 22, 19",
        "false, 19, 19 22+24, -1",
        "false, 5, 6+8 10, -1",
        "false, 5, 5 11, 10",
        "true, 10, 11+13, -1"
    })
    void aPushedOffsetWithoutItsRecordIsLostUnlessTheLogWasCompacted(
            boolean compacted, long expectedOffset, String offsets, long lostOffset) {
        CopyBack copy = new CopyBack(
                1,
                new CopyBack.Original(0, 0, 20, compacted, 0),
                new CopyBack.Pushed(10, PRODUCER_ID, -1),
                List.of(1),
                0,
                -1);

        assertThat(copy.lossIn(batches(offsets), expectedOffset))
                .isEqualTo(lostOffset < 0 ? Optional.empty() : Optional.of(copy.lostFrom(lostOffset)));
    }
}
