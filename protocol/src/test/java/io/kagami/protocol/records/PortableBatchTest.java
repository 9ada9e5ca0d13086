package io.kagami.protocol.records;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class PortableBatchTest {
    private static final int BUDGET = 1 << 20;
    private static final long BASE = 100_000_000_000L;

    private static void assertPortable(BatchView batch) {
        assertThat(batch.valid()).isTrue();
        assertThat(batch.magic()).isEqualTo((byte) 2);
        assertThat(batch.leaderEpoch()).isZero();
        assertThat(batch.producerId()).isEqualTo(-1);
        assertThat(batch.producerEpoch()).isEqualTo((short) -1);
        assertThat(batch.baseSequence()).isEqualTo(-1);
        assertThat(batch.transactional()).isFalse();
    }

    private static void assertKeepsRecordsFromEachOffset(BatchView original) {
        List<RecordView> records = original.records(BUDGET);
        for (int first = 0; first < records.size(); first++) {
            long start = records.get(first).offset();
            BatchView copy = PortableBatch.of(original, start, BUDGET).orElseThrow();
            assertPortable(copy);
            assertThat(copy.baseOffset()).isEqualTo(start);
            assertThat(copy.codec()).isEqualTo(original.codec());
            assertThat(copy.logAppendTime()).isEqualTo(original.logAppendTime());
            assertThat(copy.records(BUDGET)).isEqualTo(records.subList(first, records.size()));
        }
        assertThat(PortableBatch.of(original, original.lastOffset() + 1, BUDGET))
                .isEmpty();
    }

    @ParameterizedTest
    @EnumSource(Codec.class)
    void aTransactionalBatchLosesOnlyItsOrigin(Codec codec) {
        ByteBuffer value = ByteBuffer.wrap(new byte[] {1, 2});
        ByteBuffer batch = new BatchBuilder(codec)
                .baseOffset(BASE)
                .leaderEpoch(11)
                .producer(7, (short) 3, 20)
                .transactional()
                .append(9, value, null, List.of())
                .append(5, null, value, List.of(new RecordHeader("a", value), new RecordHeader("b", null)))
                .append(-1, value, value, List.of())
                .build();
        assertKeepsRecordsFromEachOffset(RecordBatches.of(batch).get(0));
    }

    @ParameterizedTest
    @CsvSource({"0, CREATE_TIME", "1, CREATE_TIME", "1, LOG_APPEND_TIME", "2, LOG_APPEND_TIME"})
    void gapsAndTimestampsSurviveInEveryFormat(byte magic, TimestampType type) {
        try (MemoryRecordsBuilder builder =
                MemoryRecords.builder(ByteBuffer.allocate(512), magic, Codec.GZIP.compression(), type, BASE, 777L)) {
            for (int delta : new int[] {0, 4, 9}) {
                builder.appendWithOffset(BASE + delta, 100 + delta, new byte[] {1}, new byte[delta]);
            }
            assertKeepsRecordsFromEachOffset(
                    RecordBatches.of(builder.build().buffer()).get(0));
        }
    }

    @Test
    void theMarkerAbortsNoProducer() {
        BatchView marker = PortableBatch.abortMarker(BASE, 5);
        assertPortable(marker);
        assertThat(marker.control()).isTrue();
        assertThat(marker.records(BUDGET)).extracting(RecordView::controlType).containsExactly(RecordView.ABORT);
    }
}
