package io.kagami.protocol.records;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BatchWindowTest {
    private static final BatchWindow WINDOW = new BatchWindow(11, 15);

    private static BatchView view(ByteBuffer batch) {
        return RecordBatches.of(batch).getFirst();
    }

    private static BatchView inTransaction(long... offsets) {
        BatchBuilder builder = new BatchBuilder(Codec.GZIP)
                .baseOffset(offsets[0])
                .producer(7, (short) 0, 0)
                .transactional();
        for (long offset : offsets) {
            builder.append(new RecordView(offset, 100 + offset, null, ByteBuffer.allocate((int) offset), List.of()));
        }
        return view(builder.build());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDividedBatchKeepsItsOffsetsAndItsTransaction(boolean ofTail) {
        BatchView whole = inTransaction(10, 12, 14, 15);
        BatchView part = view(WINDOW.trim(ofTail ? view(PlainBatches.committed(whole)) : whole)
                .orElseThrow());
        assertThat(part.valid()).isTrue();
        assertThat(part.records(1 << 10)).isEqualTo(whole.records(1 << 10).subList(1, 3));
        assertThat(part.records(1 << 10)).map(RecordView::offset).containsExactly(12L, 14L);
        assertThat(part.producerId()).isEqualTo(7);
        assertThat(part.transactional()).isEqualTo(!ofTail);
        assertThat(PlainBatches.isFromTransaction(part)).isTrue();
    }

    @Test
    void onlyLaterMarkersPassFromOutside() {
        assertThat(WINDOW.trim(inTransaction(11, 14)))
                .contains(inTransaction(11, 14).bytes());
        assertThat(WINDOW.trim(inTransaction(10))).isEmpty();
        assertThat(WINDOW.trim(inTransaction(15))).isEmpty();
        assertThat(WINDOW.trim(inTransaction(10, 15))).isEmpty();
        assertThat(WINDOW.trim(view(BatchBuilder.endTxnMarker(10, 1, 0, 7, (short) 0, true, 0))))
                .isEmpty();
        assertThat(WINDOW.trim(view(BatchBuilder.endTxnMarker(15, 1, 0, 7, (short) 0, true, 0))))
                .isPresent();
    }

    @ParameterizedTest
    @ValueSource(longs = {10, 14})
    void aCompressedBatchOfAnOldFormatIsDividedToo(long first) {
        SimpleRecord record = new SimpleRecord(1, new byte[1]);
        ByteBuffer old = MemoryRecords.withRecords(
                        (byte) 1, first, Compression.gzip().build(), record, record)
                .buffer();
        assertThat(view(WINDOW.trim(view(old)).orElseThrow()).records(1 << 10))
                .map(RecordView::offset)
                .containsExactly(Math.max(11, first));
    }
}
