package io.kagami.sim.client;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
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

    /** The visible records of a whole log, judged by its markers alone. */
    public static List<Record> visible(List<RecordBatch> log) {
        List<Record> visible = new ArrayList<>();
        Map<Long, ControlRecordType> outcomes = new HashMap<>();
        for (int i = log.size() - 1; i >= 0; i--) {
            RecordBatch batch = log.get(i);
            for (Record record : batch) {
                if (batch.isControlBatch()) {
                    outcomes.put(batch.producerId(), ControlRecordType.parse(record.key()));
                } else if (!batch.isTransactional() || outcomes.get(batch.producerId()) == ControlRecordType.COMMIT) {
                    visible.add(record);
                }
            }
        }
        return visible.stream().sorted(Comparator.comparingLong(Record::offset)).toList();
    }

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
