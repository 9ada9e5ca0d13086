package io.kagami.sim.client;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Tells committed records from aborted ones by the rules of a {@code read_committed} consumer. */
public final class ReadCommitted {
    /** A data record. */
    public record Entry(Record record, boolean aborted) {}

    private ReadCommitted() {}

    /** @param aborted the list of the Fetch response; null counts as empty */
    public static List<Entry> entries(
            long fromOffset, List<? extends RecordBatch> batches, List<AbortedTransaction> aborted) {
        Queue<AbortedTransaction> ahead =
                new PriorityQueue<>(Comparator.comparingLong(AbortedTransaction::firstOffset));
        ahead.addAll(aborted == null ? List.of() : aborted);
        Set<Long> aborting = new HashSet<>();
        List<Entry> entries = new ArrayList<>();
        for (RecordBatch batch : batches) {
            batch.ensureValid();
            while (!ahead.isEmpty() && ahead.peek().firstOffset() <= batch.lastOffset()) {
                aborting.add(ahead.remove().producerId());
            }
            for (Record record : batch) {
                if (!batch.isControlBatch() && record.offset() >= fromOffset) {
                    entries.add(new Entry(record, batch.isTransactional() && aborting.contains(batch.producerId())));
                } else if (batch.isControlBatch() && ControlRecordType.parse(record.key()) == ControlRecordType.ABORT) {
                    aborting.remove(batch.producerId());
                }
            }
        }
        return entries;
    }
}
