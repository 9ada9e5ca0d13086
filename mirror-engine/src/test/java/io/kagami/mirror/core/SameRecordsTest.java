package io.kagami.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.StartDigest;
import io.kagami.mirror.core.TailSearch.Verdict;
import java.nio.ByteBuffer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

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
}
