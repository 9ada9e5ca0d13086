package io.kagami.broker.storage.repair;

import io.kagami.log.LogOptions;
import io.kagami.log.clean.BatchRewriter;
import io.kagami.log.repair.Donor;
import io.kagami.mirror.core.SameRecords;
import io.kagami.mirror.core.TailSearch.Verdict;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.MalformedRecords;
import io.kagami.protocol.records.RecordBatches;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;

/**
 * Compares the source's batches with intact ones. The source may have been recreated, or may compact with configs that this cluster holds
 * back, so it may lack only records that are old enough for this topic's own compaction.
 */
record SourceAudit(LogOptions.Compaction policy, long nowMs) implements Donor.Audit {
    private static final int INFLATED_BYTES_MAX = 128 << 20;

    @Override
    public boolean contradicts(ByteBuffer intact, ByteBuffer other) {
        return SameRecords.judge(intact, other) == Verdict.OTHER;
    }

    @Override
    public boolean mayReplace(ByteBuffer intact, ByteBuffer other) {
        try {
            return intact.equals(other) || (!contradicts(intact, other) && lacksOnlyOldRecords(intact, other));
        } catch (MalformedRecords unreadable) {
            return false;
        }
    }

    @Override
    public void readKeys(ByteBuffer batch, BatchRewriter.Sink sink) throws BatchRewriter.Unreadable {
        try {
            RecordBatches.forEachRecord(
                    batch,
                    INFLATED_BYTES_MAX,
                    record -> sink.onRecord(record.offset(), record.key(), record.value() != null));
        } catch (MalformedRecords e) {
            throw new BatchRewriter.Unreadable(e.getMessage(), e);
        }
    }

    private boolean lacksOnlyOldRecords(ByteBuffer intact, ByteBuffer other) {
        BatchView batch = RecordBatches.of(intact).get(0);
        Set<Long> needed = new HashSet<>();
        batch.forEach(INFLATED_BYTES_MAX, record -> {
            boolean expires = batch.control() || record.value() == null;
            long keptMs = Math.max(policy.minLagMs(), expires ? policy.deleteRetentionMs() : 0);
            if (keptMs > 0 && record.timestamp() > nowMs - keptMs) {
                needed.add(record.offset());
            }
        });
        RecordBatches.forEachRecord(other, INFLATED_BYTES_MAX, record -> needed.remove(record.offset()));
        return needed.isEmpty();
    }
}
