package io.kagami.cli.salvage;

import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.MalformedRecords;
import io.kagami.protocol.records.PlainBatches;
import io.kagami.protocol.records.RecordView;
import io.kagami.protocol.records.RegistryTopics;
import io.kagami.protocol.records.SalvageName;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * The records of saved batches that a reader of committed records would have seen in the salvaged range: without control records, without those of
 * aborted transactions, and without those of transactions that have no end among them. All are read before the first is shown.
 */
final class SalvagedRecords {
    static final int INFLATED_BYTES_MAX = 256 << 20;

    /** A transaction on the way through the file. */
    private static final class Open {
        private final long from;
        private long records;

        Open(long from) {
            this.from = from;
        }
    }

    private final SavedBatches source;
    private final OffsetOptions range;
    /** By producer, the first and the end offset of each transaction that does not count. */
    private final Map<Long, NavigableMap<Long, Long>> hidden = new HashMap<>();

    private final SalvageName name;
    private final long fromOffset;
    private final long toOffset;
    private boolean schemas;
    private long outside;
    private long count;
    private long transactional;
    private long controls;
    private long aborted;
    private long unfinished;
    private long firstOffset = -1;
    private long lastOffset = -1;
    private long firstMs = Long.MAX_VALUE;
    private long lastMs = -1;

    private SalvagedRecords(SavedBatches source, OffsetOptions range) {
        this.source = source;
        this.range = range;
        this.name = source.name();
        this.fromOffset = Math.max(range.fromOffset(), name.fromOffset());
        this.toOffset = Math.min(range.toOffset(), name.toOffset());
    }

    /** @throws Refused when the batches cannot be read, or are torn or damaged */
    static SalvagedRecords of(SavedBatches source, OffsetOptions range) {
        SalvagedRecords records = new SalvagedRecords(source, range);
        records.learn();
        return records;
    }

    private boolean isSelected(RecordView record) {
        return fromOffset <= record.offset() && record.offset() < toOffset;
    }

    private void learn() {
        Map<Long, Open> open = new HashMap<>();
        long[] nextOffset = new long[1];
        source.read(range, batch -> {
            // The missing batches can include an ABORT marker, and a later COMMIT then belongs to another transaction.
            if (name.recovery() && batch.baseOffset() > nextOffset[0]) {
                abandon(open, batch.baseOffset());
            }
            nextOffset[0] = batch.lastOffset() + 1;
            if (batch.control()) {
                end(batch, open);
                return;
            }
            long[] here = new long[1];
            read(batch, record -> {
                if (!isSelected(record)) {
                    outside++;
                    return;
                }
                here[0]++;
                schemas |= RegistryTopics.isSchemaKey(record.key());
                firstOffset = firstOffset < 0 ? record.offset() : firstOffset;
                lastOffset = record.offset();
                firstMs = Math.min(firstMs, record.timestamp());
                lastMs = Math.max(lastMs, record.timestamp());
            });
            count += here[0];
            transactional += PlainBatches.isFromTransaction(batch) ? here[0] : 0;
            if (batch.transactional()) {
                open.computeIfAbsent(batch.producerId(), id -> new Open(batch.baseOffset())).records += here[0];
            }
        });
        abandon(open, Long.MAX_VALUE);
        count = isBackup() ? 0 : count - aborted - unfinished;
        transactional = isBackup() ? 0 : transactional - aborted - unfinished;
    }

    private void abandon(Map<Long, Open> open, long endOffset) {
        open.forEach((producer, transaction) -> {
            unfinished += transaction.records;
            hide(producer, transaction.from, endOffset);
        });
        open.clear();
    }

    private void end(BatchView batch, Map<Long, Open> open) {
        read(batch, marker -> {
            controls++;
            Open ended = open.remove(batch.producerId());
            if (ended != null && marker.controlType() != RecordView.COMMIT) {
                aborted += ended.records;
                hide(batch.producerId(), ended.from, marker.offset());
            }
        });
    }

    private void hide(long producer, long from, long to) {
        hidden.computeIfAbsent(producer, id -> new TreeMap<>()).put(from, to);
    }

    private boolean isHidden(BatchView batch) {
        Map.Entry<Long, Long> transaction = hidden.getOrDefault(batch.producerId(), Collections.emptyNavigableMap())
                .floorEntry(batch.baseOffset());
        return batch.transactional() && transaction != null && batch.baseOffset() < transaction.getValue();
    }

    private void read(BatchView batch, Consumer<RecordView> consumer) {
        try {
            batch.forEach(INFLATED_BYTES_MAX, consumer);
        } catch (MalformedRecords e) {
            throw new Refused(source + " is corrupt: " + e.getMessage(), e);
        }
    }

    /** In order, with the batch that each is in. A backup has none to produce. */
    void forEach(BiConsumer<BatchView, RecordView> consumer) {
        source.read(range, batch -> {
            if (!isBackup() && !batch.control() && !isHidden(batch)) {
                read(batch, record -> {
                    if (isSelected(record)) {
                        consumer.accept(batch, record);
                    }
                });
            }
        });
    }

    SavedBatches source() {
        return source;
    }

    /** Records that {@link #forEach} shows. */
    long count() {
        return count;
    }

    /** The part of {@link #count} that transactions have written. */
    long transactional() {
        return transactional;
    }

    /** Whether the file has a schema registry's registrations. */
    boolean hasSchemas() {
        return schemas;
    }

    boolean isBackup() {
        return name.backup();
    }

    /** Records outside the salvaged range or the requested offsets. */
    long outside() {
        return outside;
    }

    long controls() {
        return controls;
    }

    /** Records of aborted transactions. */
    long aborted() {
        return aborted;
    }

    /** Records of transactions without an end in the file. */
    long unfinished() {
        return unfinished;
    }

    /** -1 when there is no record at all. */
    long firstOffset() {
        return firstOffset;
    }

    long lastOffset() {
        return lastOffset;
    }

    /** Smallest timestamp, ms; meaningless without records. */
    long firstMs() {
        return firstMs;
    }

    long lastMs() {
        return lastMs;
    }
}
