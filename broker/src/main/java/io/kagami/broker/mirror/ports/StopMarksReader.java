package io.kagami.broker.mirror.ports;

import io.kagami.log.AbortedTxn;
import io.kagami.log.LogReader;
import io.kagami.log.LogReader.Check;
import io.kagami.log.LogView;
import io.kagami.log.StorageFault;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.mirror.ports.LocalPartitions.StopMarks;
import io.kagami.protocol.ledger.Receipt.AbortedTransaction;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.records.SchemaIds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Reads in a log what a stop wrote behind the mirrored records: the markers, the reset, its copies that span an offset gap, and the reservations of schema IDs. */
final class StopMarksReader {
    private static final int READ_BYTES = 64 * 1024;

    private final LogView view;
    private final List<AbortedTransaction> aborted = new ArrayList<>();
    private final Map<Long, Long> firstOffsets = new HashMap<>();
    private long endOffset = -1;
    private int reservations;

    private StopMarksReader(LogView view) {
        this.view = view;
    }

    /** @throws StorageFault when the disk fails */
    static StopMarks read(LogView view, long mirroredEnd, boolean withTimestamp) {
        StopMarksReader reader = new StopMarksReader(view);
        try {
            long timestampMs = withTimestamp ? reader.timestampBelow(mirroredEnd) : -1;
            reader.walk(mirroredEnd);
            return new StopMarks(timestampMs, reader.aborted, reader.endOffset, reader.reservations);
        } catch (IOException e) {
            throw new StorageFault("cannot read the end of the mirrored records: " + e.getMessage(), e);
        }
    }

    private long timestampBelow(long end) throws IOException {
        if (end <= view.startOffset() || end > view.endOffset()) {
            return -1;
        }
        return LogReader.batchAt(view, end - 1)
                .map(last -> BatchHeader.maxTimestamp(last, 0))
                .orElse(-1L);
    }

    private void walk(long from) throws IOException {
        if (from < view.startOffset() || from >= view.endOffset()) {
            return;
        }
        for (AbortedTxn each : view.abortedIn(from, from + 1)) {
            firstOffsets.putIfAbsent(each.producerId(), each.firstOffset());
        }
        new LogReader(view, Check.COLD, READ_BYTES).scan(from, view.endOffset(), batches -> {
            for (int at = 0; at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
                if (!mark(batches, at)) {
                    return false;
                }
            }
            return true;
        });
    }

    /** Whether more may follow. */
    private boolean mark(ByteBuffer batches, int at) {
        ControlRecord control = ControlRecord.of(batches, at);
        if (control.type() == ControlRecord.MIRROR_PID_RESET) {
            endOffset = BatchHeader.lastOffset(batches, at) + 1;
            return true;
        }
        if (endOffset >= 0) {
            BatchView next = RecordBatches.of(batches.slice(at, BatchHeader.sizeInBytes(batches, at)))
                    .get(0);
            if (next.baseOffset() == endOffset && SchemaIds.isReservation(next)) {
                endOffset = next.lastOffset() + 1;
                reservations = (int) (endOffset - next.baseOffset());
            }
            return false;
        }
        if (control.type() == ControlRecord.ABORT) {
            long producerId = BatchHeader.producerId(batches, at);
            long first = firstOffsets.getOrDefault(producerId, -1L);
            aborted.add(new AbortedTransaction(producerId, BatchHeader.producerEpoch(batches, at), first));
            return true;
        }
        return control.type() == ControlRecord.COMMIT;
    }
}
