package io.kagami.mirror.cut.coordinator;

import io.kagami.log.core.ControlRecord;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.Piece;
import io.kagami.mirror.core.cut.PieceScan;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.InternalRecords;
import io.kagami.mirror.ports.InternalRecords.OffsetRecord;
import io.kagami.mirror.ports.InternalRecords.StateRecord;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;

/** Decodes fetched batches of the source's internal topics. */
final class InternalBatches {
    private static final int INFLATED_BYTES_MAX = 16 << 20;

    private InternalBatches() {}

    /** Returns the offset after the last batch. It fails with a {@link Halt} if a record is missing or cannot be decoded. */
    static long read(PartitionName at, long from, ByteBuffer batches, Consumer<BatchView> reader) {
        long next = from;
        try {
            for (BatchView batch : RecordBatches.of(batches)) {
                if (batch.baseOffset() != next || PieceScan.lacksRecords(batch.bytes(), 0, next) || !batch.valid()) {
                    throw new Halt(StatusCode.CUT_RECORDS_MISSED.of("partition", name(at)));
                }
                reader.accept(batch);
                next = batch.lastOffset() + 1;
            }
        } catch (Halt e) {
            throw e;
        } catch (RuntimeException e) {
            throw new Halt(
                    StatusCode.CUT_RECORD_UNKNOWN.of("offset", next, "partition", name(at), "reason", Texts.reason(e)));
        }
        return next;
    }

    static String name(PartitionName at) {
        return at.topic() + "-" + at.partition();
    }

    /** Null unless the batch is transactional. */
    static Piece piece(BatchView batch) {
        return PieceScan.pieceOf(batch.bytes(), 0, ControlRecord.of(batch.bytes(), 0))
                .orElse(null);
    }

    /** By their offset in the log. */
    static SortedMap<Long, OffsetRecord> offsets(InternalRecords codec, BatchView batch) {
        SortedMap<Long, OffsetRecord> records = new TreeMap<>();
        if (!batch.control()) {
            batch.forEach(
                    INFLATED_BYTES_MAX,
                    each -> codec.offset(each.key(), each.value())
                            .ifPresent(offset -> records.put(each.offset(), offset)));
        }
        return records;
    }

    /** @param receiver also gets the record's offset */
    static void states(InternalRecords codec, BatchView batch, ObjLongConsumer<StateRecord> receiver) {
        batch.forEach(
                INFLATED_BYTES_MAX,
                each -> codec.state(each.key(), each.value())
                        .ifPresent(state -> receiver.accept(state, each.offset())));
    }
}
