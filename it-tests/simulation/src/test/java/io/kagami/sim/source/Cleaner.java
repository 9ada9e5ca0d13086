package io.kagami.sim.source;

import io.kagami.sim.client.ReadCommitted;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.BufferSupplier;

/** Compacts a source log by its keys, as Kafka does before any marker has expired. */
public final class Cleaner extends MemoryRecords.RecordFilter {
    /** The offset of the last committed record of each key. */
    private final Map<ByteBuffer, Long> newest = new HashMap<>();

    /** The base offset of each producer's last data batch, whose header stays for the sake of its sequence. */
    private final Map<Long, Long> lastBatches = new HashMap<>();

    private Cleaner() {
        super(0, Long.MAX_VALUE / 2);
    }

    /** Removes the aborted and the replaced records below the last stable offset, except in so many batches, which stand for the active segment. */
    public static void compact(SourceLog log, int activeBatches) {
        List<SourceLog.Batch> shown =
                List.copyOf(log.history.headMap(log.shown()).values());
        List<SourceLog.Batch> cleanable = shown.subList(0, Math.max(0, shown.size() - activeBatches)).stream()
                .filter(batch -> batch.next() <= log.firstUnstable)
                .toList();
        if (cleanable.size() < 2) {
            return;
        }
        Cleaner cleaner = new Cleaner();
        long end = cleanable.get(cleanable.size() - 1).next();
        ReadCommitted.visible(shown.stream().map(SourceLog.Batch::decode).toList()).stream()
                .filter(record -> record.offset() < end)
                .forEach(record -> cleaner.newest.put(record.key(), record.offset()));
        cleanable.stream()
                .map(SourceLog.Batch::decode)
                .filter(batch -> batch.hasProducerId() && !batch.isControlBatch())
                .forEach(batch -> cleaner.lastBatches.put(batch.producerId(), batch.baseOffset()));
        for (SourceLog.Batch batch : cleanable.subList(0, cleanable.size() - 1)) {
            if (!batch.decode().isControlBatch()) {
                log.rewrite(batch, cleaner.filter(batch));
            }
        }
    }

    /** Removes the replaced records, and those without a key, from the batches below the offset.  */
    static void compactSealed(SourceLog log, long end) {
        List<SourceLog.Batch> sealed = log.history.headMap(end).values().stream()
                .filter(batch -> !batch.decode().isControlBatch())
                .toList();
        Cleaner cleaner = new Cleaner();
        ReadCommitted.visible(log.history.headMap(end).values().stream()
                        .map(SourceLog.Batch::decode)
                        .toList())
                .stream()
                .filter(Record::hasKey)
                .forEach(record -> cleaner.newest.put(record.key(), record.offset()));
        sealed.forEach(batch -> cleaner.lastBatches.put(batch.decode().producerId(), batch.base()));
        sealed.forEach(batch -> log.replace(batch, cleaner.filter(batch)));
    }

    /** The log start offset after retention by time, or 0. A negative retention is unlimited. */
    public static long startByTime(SourceLog log, long nowMs, long retentionMs) {
        return log.history.values().stream()
                .takeWhile(batch -> retentionMs >= 0 && batch.decode().maxTimestamp() < nowMs - retentionMs)
                .mapToLong(SourceLog.Batch::next)
                .max()
                .orElse(0);
    }

    /** Removes the batch at the offset, as Kafka does once its tombstones have expired. */
    public static void expire(SourceLog log, long offset) {
        log.rewrite(log.history.get(offset), MemoryRecords.EMPTY);
    }

    private MemoryRecords filter(SourceLog.Batch batch) {
        ByteBuffer kept = MemoryRecords.readableRecords(ByteBuffer.wrap(batch.bytes()))
                .filterTo(this, ByteBuffer.allocate(batch.bytes().length), BufferSupplier.NO_CACHING, Integer.MAX_VALUE)
                .outputBuffer();
        return MemoryRecords.readableRecords(kept.flip());
    }

    @Override
    protected BatchRetentionResult checkBatchRetention(RecordBatch batch) {
        boolean last = lastBatches.getOrDefault(batch.producerId(), -1L) == batch.baseOffset();
        return new BatchRetentionResult(last ? BatchRetention.RETAIN_EMPTY : BatchRetention.DELETE_EMPTY, false);
    }

    @Override
    protected boolean shouldRetainRecord(RecordBatch batch, Record record) {
        return newest.getOrDefault(record.key(), -1L) == record.offset();
    }
}
