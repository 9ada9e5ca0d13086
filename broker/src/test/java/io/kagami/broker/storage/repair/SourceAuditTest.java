package io.kagami.broker.storage.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.LogOptions;
import io.kagami.protocol.records.BatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class SourceAuditTest {
    private static final long NOW_MS = 10_000;
    private static final long TOMBSTONE_MS = 1_000;
    private static final long LAG_MS = 100;
    private static final ByteBuffer NONE = ByteBuffer.allocate(0);

    private final SourceAudit audit =
            new SourceAudit(new LogOptions.Compaction(true, TOMBSTONE_MS, LAG_MS, Long.MAX_VALUE, 0.5), NOW_MS);

    private static SimpleRecord aged(long ageMs, byte[] value) {
        return new SimpleRecord(NOW_MS - ageMs, new byte[1], value);
    }

    private static ByteBuffer batch(SimpleRecord... records) {
        return MemoryRecords.withRecords(Compression.gzip().build(), records).buffer();
    }

    @Test
    void theRecordsOfARecreatedTopicReplaceNothing() {
        ByteBuffer intact = batch(aged(NOW_MS, new byte[1]));
        ByteBuffer other = batch(aged(NOW_MS, new byte[2]));
        assertThat(audit.contradicts(intact, other)).isTrue();
        assertThat(audit.mayReplace(intact, other)).isFalse();
        assertThat(audit.contradicts(intact, NONE)).isFalse();
    }

    @Test
    void aTombstoneStaysForThisTopicsDeleteRetention() {
        assertThat(audit.mayReplace(batch(aged(TOMBSTONE_MS - 1, null)), NONE)).isFalse();
        assertThat(audit.mayReplace(batch(aged(TOMBSTONE_MS, null)), NONE)).isTrue();
    }

    @Test
    void onlyTheRecordsThatTheSourceLacksMustBeOld() {
        SimpleRecord young = aged(LAG_MS - 1, new byte[1]);
        SimpleRecord old = aged(LAG_MS, new byte[1]);
        assertThat(audit.mayReplace(batch(young, old), batch(young))).isTrue();
        assertThat(audit.mayReplace(batch(old, young), batch(old))).isFalse();
    }

    @Test
    void aTombstoneIsReadAsAKeyWithoutAValue() throws Exception {
        List<Boolean> values = new ArrayList<>();
        audit.readKeys(batch(aged(0, new byte[1]), aged(0, null)), (offset, key, hasValue) -> values.add(hasValue));
        assertThat(values).containsExactly(true, false);
    }

    @Test
    void aRecentMarkerIsReplacedOnlyByItself() {
        ByteBuffer recent = BatchBuilder.endTxnMarker(0, NOW_MS - TOMBSTONE_MS + 1, 0, 7, (short) 0, true, 0);
        assertThat(audit.mayReplace(recent, recent.duplicate())).isTrue();
        assertThat(audit.mayReplace(recent, NONE)).isFalse();
        assertThat(audit.mayReplace(
                        BatchBuilder.endTxnMarker(0, NOW_MS - TOMBSTONE_MS, 0, 7, (short) 0, true, 0), NONE))
                .isTrue();
    }
}
