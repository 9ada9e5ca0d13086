package io.kagami.mirror.copy.align.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class HistoryPrefixTest {
    private static final int OLD_EPOCH = 7;
    private static final int EPOCH = 2;

    private static SimpleRecord row() {
        return new SimpleRecord(1, new byte[1], new byte[1]);
    }

    private static MemoryRecords transactional(long offset, long producerId) {
        return MemoryRecords.withTransactionalRecords(
                offset, Compression.NONE, producerId, (short) 0, 0, OLD_EPOCH, row());
    }

    private static MemoryRecords marker(long offset, long producerId, ControlRecordType type) {
        return MemoryRecords.withEndTransactionMarker(
                offset, 1, OLD_EPOCH, producerId, (short) 0, new EndTransactionMarker(type, 0));
    }

    private static ByteBuffer log(MemoryRecords... batches) {
        ByteBuffer all = ByteBuffer.allocate(
                Stream.of(batches).mapToInt(MemoryRecords::sizeInBytes).sum());
        Stream.of(batches).forEach(batch -> all.put(batch.buffer()));
        return all.flip();
    }

    private static List<RecordBatch> decode(ByteBuffer batches) {
        List<RecordBatch> all = new ArrayList<>();
        MemoryRecords.readableRecords(batches).batches().forEach(all::add);
        return all;
    }

    @Test
    void aTransactionThatEndsAboveTheHistoryIsDecidedByItsMarker() {
        ByteBuffer log = log(
                transactional(0, 1),
                marker(1, 1, ControlRecordType.COMMIT),
                transactional(2, 1),
                transactional(3, 2),
                marker(4, 2, ControlRecordType.ABORT),
                marker(5, 1, ControlRecordType.COMMIT));
        HistoryPrefix prefix = new HistoryPrefix(0, 4);

        assertThat(prefix.survey(log.duplicate())).isFalse();
        assertThat(decode(prefix.convert(log, 0, EPOCH)))
                .extracting(
                        RecordBatch::baseOffset,
                        RecordBatch::isTransactional,
                        RecordBatch::countOrNull,
                        RecordBatch::partitionLeaderEpoch)
                .containsExactly(
                        tuple(0L, true, 1, EPOCH),
                        tuple(1L, true, 1, EPOCH),
                        tuple(2L, false, 1, EPOCH),
                        tuple(3L, false, 0, EPOCH));
    }

    @Test
    void theSurveyContinuesUntilEachOpenTransactionHasEnded() {
        HistoryPrefix prefix = new HistoryPrefix(0, 1);

        assertThat(prefix.survey(log(transactional(0, 1)))).isTrue();
        assertThat(prefix.surveyedOffset()).isEqualTo(1);
        assertThat(prefix.survey(log())).isFalse();
    }

    @Test
    void theResultEndsAtTheEndOffset() {
        HistoryPrefix prefix = new HistoryPrefix(0, 2);

        assertThat(decode(prefix.convert(
                        log(MemoryRecords.withRecords(0, Compression.NONE, OLD_EPOCH, row(), row(), row())), 0, EPOCH)))
                .extracting(RecordBatch::nextOffset, RecordBatch::countOrNull)
                .containsExactly(tuple(2L, 2));
        assertThat(decode(prefix.convert(log(), 1, EPOCH)))
                .extracting(RecordBatch::nextOffset, RecordBatch::countOrNull)
                .containsExactly(tuple(2L, 0));
    }
}
