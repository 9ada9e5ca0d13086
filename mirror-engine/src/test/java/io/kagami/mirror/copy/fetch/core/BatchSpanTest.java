package io.kagami.mirror.copy.fetch.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.BatchWalker;
import java.nio.ByteBuffer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BatchSpanTest {
    private static ByteBuffer twoRecords(long baseOffset) {
        SimpleRecord record = new SimpleRecord(0L, null, new byte[1]);
        return MemoryRecords.withRecords(baseOffset, Compression.NONE, 0, record, record)
                .buffer();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "requested at the log end, 10, 10 12, 10, 0",
        "requested inside the next batch, 11, 10 12, 10, 0",
        "one batch does not confirm its base offset, 11, 10, 10, -1",
        "nor does a batch before a hole, 11, 10 14, 10, -1",
        "a range proves no hole before it, 12, 14 16, 10, -1",
        "nor one that only its first base offset shows, 8, 14 16, 10, -1",
        "an overlap is skipped, 6, 6 8 10, 10, 2",
        "a hole may follow the overlap, 8, 8 14, 10, 1",
        "batch boundaries differ, 7, 7 9 11, 10, -1",
        "nothing is new, 6, 6 8, 10, -1"
    })
    void aRangeJoinsTheLogOnlyAtAConfirmedBoundary(
            String name, long requested, String baseOffsets, long logEndOffset, int skippedBatches) {
        ByteBuffer batches = ByteBuffer.allocate(1024);
        for (String base : baseOffsets.split(" ")) {
            batches.put(twoRecords(Long.parseLong(base)));
        }
        batches.flip();
        BatchSpan span = BatchSpan.of(requested, batches, BatchWalker.walk(batches, true));
        assertThat(span.overlapBytes(batches, logEndOffset))
                .as(name)
                .isEqualTo(
                        skippedBatches < 0 ? -1 : skippedBatches * twoRecords(0).remaining());
    }
}
