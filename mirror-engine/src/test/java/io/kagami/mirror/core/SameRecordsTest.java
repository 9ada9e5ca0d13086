package io.kagami.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.kagami.log.StartDigest;
import io.kagami.mirror.core.TailSearch.Verdict;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class SameRecordsTest {
    private static final SimpleRecord FIRST = record(1, new byte[] {9}, null, "h");
    private static final SimpleRecord LAST = record(2, new byte[] {1}, new byte[] {2}, "h");
    private static final StartDigest DELETED = new StartDigest(6, SameRecords.digest(batch(4, FIRST, LAST), 5));

    private static SimpleRecord record(long timestamp, byte[] key, byte[] value, String header) {
        return new SimpleRecord(timestamp, key, value, new Header[] {new RecordHeader(header, null)});
    }

    private static ByteBuffer batch(long offset, SimpleRecord... records) {
        return MemoryRecords.withRecords(offset, Compression.NONE, records).buffer();
    }

    @Test
    void storedDigestsStayValid() {
        assertThat(DELETED.value()).isEqualTo(969_647_585);
    }

    @Test
    void aDigestDoesNotDependOnTheBatch() {
        ByteBuffer compacted =
                MemoryRecords.withRecords(5, Compression.gzip().build(), LAST).buffer();

        assertThat(SameRecords.judge(DELETED, compacted)).isEqualTo(Verdict.SAME);
    }

    @Test
    void aDigestCoversEveryField() {
        assertThat(new SimpleRecord[] {
                    record(3, new byte[] {1}, new byte[] {2}, "h"),
                    record(2, new byte[] {3}, new byte[] {2}, "h"),
                    record(2, new byte[] {1}, new byte[] {3}, "h"),
                    record(2, new byte[] {1, 2}, new byte[0], "h"),
                    record(2, new byte[] {1}, new byte[] {2}, "i")
                })
                .extracting(other -> SameRecords.judge(DELETED, batch(5, other)))
                .containsOnly(Verdict.OTHER);
    }

    @Test
    void anAbsentRecordProvesNothing() {
        assertThat(SameRecords.judge(DELETED, batch(6, FIRST))).isEqualTo(Verdict.UNKNOWN);
        assertThat(SameRecords.judge(new StartDigest(6, SameRecords.NO_DIGEST), batch(5, LAST)))
                .isEqualTo(Verdict.UNKNOWN);
    }

    @ParameterizedTest
    @EnumSource(CompressionType.class)
    void aRetryIsRecognizedAfterRecompressionAndCompaction(CompressionType codec) {
        SimpleRecord wide = record(1, null, new byte[20_000], "h");
        ByteBuffer sent = MemoryRecords.withRecords(Compression.of(codec).build(), wide, FIRST, LAST)
                .buffer();

        assertThat(SameRecords.judgeRetry(sent, stored(wide, FIRST, LAST), 4)).isEqualTo(Verdict.SAME);
        assertThat(SameRecords.judgeRetry(sent, stored(null, null, LAST), 4)).isEqualTo(Verdict.SAME);
        assertThat(List.of(
                        stored(record(1, null, new byte[20_000], "i"), FIRST, LAST),
                        stored(record(2, null, new byte[20_000], "h"), FIRST, LAST),
                        stored(null, LAST),
                        stored(wide, FIRST, LAST, LAST)))
                .extracting(other -> SameRecords.judgeRetry(sent, other, 4))
                .containsOnly(Verdict.OTHER);
    }

    @Test
    void aMalformedBatchIsNoRetry() {
        for (int at = DefaultRecordBatch.RECORD_BATCH_OVERHEAD;
                at < batch(0, LAST).limit();
                at++) {
            ByteBuffer sent = batch(0, LAST).limit(at).putInt(Records.SIZE_OFFSET, at - Records.LOG_OVERHEAD);

            assertThat(SameRecords.judgeRetry(sent, stored(LAST), 4)).isEqualTo(Verdict.OTHER);
        }
    }

    @ParameterizedTest
    @CsvSource({"100,SAME", "130,UNKNOWN"})
    void aHighlyCompressedRetryIsComparedInLittleMemory(int mebibytes, Verdict expected) {
        SimpleRecord[] records = new SimpleRecord[mebibytes];
        Arrays.fill(records, record(1, null, new byte[1 << 20], "h"));
        ByteBuffer sent =
                MemoryRecords.withRecords(Compression.lz4().build(), records).buffer();
        ByteBuffer stored = stored(records);
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();

        Verdict verdict = SameRecords.judgeRetry(sent, stored, 4);

        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(8 << 20);
        assertThat(verdict).isEqualTo(expected);
    }

    /** A zstd batch at offset 4. A null stands for a record that compaction has removed. */
    private static ByteBuffer stored(SimpleRecord... records) {
        try (MemoryRecordsBuilder builder = MemoryRecords.builder(
                ByteBuffer.allocate(1024), Compression.zstd().build(), TimestampType.CREATE_TIME, 4)) {
            for (int i = 0; i < records.length; i++) {
                if (records[i] != null) {
                    builder.appendWithOffset(4L + i, records[i]);
                }
            }
            return builder.build().buffer();
        }
    }

    @Test
    void aDigestIsTakenFromTheBatchThatHoldsTheOffset() {
        ByteBuffer batches = ByteBuffer.allocate(1024)
                .put(batch(4, FIRST))
                .put(batch(5, LAST))
                .flip();
        assertThat(SameRecords.digest(batches, 5)).isEqualTo(DELETED.value());
        assertThat(SameRecords.digest(batches, 6)).isEqualTo(SameRecords.NO_DIGEST);
    }

    @Test
    void batchesAreTheSameOnlyIfAllTheirCommonRecordsAre() {
        assertThat(SameRecords.judge(batch(4, FIRST, LAST), stored(FIRST, LAST)))
                .isEqualTo(Verdict.SAME);
        assertThat(SameRecords.judge(batch(4, FIRST, LAST), stored(LAST, LAST))).isEqualTo(Verdict.OTHER);
        assertThat(SameRecords.judge(batch(4, FIRST), stored(null, LAST))).isEqualTo(Verdict.UNKNOWN);
        assertThat(SameRecords.judge(ByteBuffer.allocate(0), stored(FIRST))).isEqualTo(Verdict.UNKNOWN);
        assertThat(SameRecords.judge(batch(4, FIRST), ByteBuffer.allocate(0))).isEqualTo(Verdict.UNKNOWN);
    }

    @Test
    void aControlRecordIsNotTheSameAsADataRecordWithItsContent() {
        ByteBuffer ours = batch(0, new SimpleRecord(1, new byte[4], new byte[6]));
        BatchBuilder theirs =
                new BatchBuilder(Codec.NONE).producer(1, (short) 0, 0).append(1, new byte[4], new byte[6]);
        assertThat(SameRecords.judge(ours, theirs.build())).isEqualTo(Verdict.SAME);
        assertThat(SameRecords.judge(ours, theirs.control().build())).isEqualTo(Verdict.OTHER);
    }

    @Test
    void aBatchAtAnotherOffsetProvesNoRetry() {
        assertThat(SameRecords.judgeRetry(batch(0, LAST), batch(4, LAST), 4)).isEqualTo(Verdict.SAME);
        assertThat(SameRecords.judgeRetry(batch(0, LAST), batch(4, LAST), 5)).isEqualTo(Verdict.UNKNOWN);
    }

    @ParameterizedTest
    @CsvSource({"LOG_APPEND_TIME, SAME", "CREATE_TIME, OTHER"})
    void aRetryMayHaveAnotherTimestampOnlyIfTheSourceSetsIt(TimestampType type, Verdict expected) {
        try (MemoryRecordsBuilder builder =
                MemoryRecords.builder(ByteBuffer.allocate(1024), Compression.NONE, type, 4)) {
            builder.append(record(77, new byte[] {1}, new byte[] {2}, "h"));
            assertThat(SameRecords.judgeRetry(batch(0, LAST), builder.build().buffer(), 4))
                    .isEqualTo(expected);
        }
    }
}
