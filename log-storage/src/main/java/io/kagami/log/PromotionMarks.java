package io.kagami.log;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlBatch;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.ProducerTable;
import io.kagami.log.segment.BatchScan;
import io.kagami.log.segment.Segment;
import io.kagami.log.segment.SegmentList;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** What a log is given when its mirror becomes writable: ends of open transactions, and the end of all producer state. The log's writer. */
final class PromotionMarks {
    /** Markers of one write. */
    private static final int MARKERS_MAX = 10_000;

    private PromotionMarks() {}

    static List<ProducerEntry> abortOpen(PartitionLog log, ProducerTable producers, int leaderEpoch, long nowMs) {
        List<ProducerEntry> open = producers.openEntries();
        end(log, open, ControlRecord.ABORT, leaderEpoch, nowMs);
        if (!producers.openEntries().isEmpty()) {
            throw new IllegalStateException("log " + log.name() + " has open transactions after all were aborted");
        }
        return open;
    }

    /** Appends a marker of this type for each of the open transactions. */
    static void end(PartitionLog log, List<ProducerEntry> open, int type, int leaderEpoch, long nowMs) {
        for (int from = 0; from < open.size(); from += MARKERS_MAX) {
            List<ProducerEntry> some = open.subList(from, Math.min(open.size(), from + MARKERS_MAX));
            ByteBuffer markers = ByteBuffer.allocateDirect(some.size() * ControlBatch.ABORT_BYTES);
            for (ProducerEntry entry : some) {
                // a transaction that has seen no marker yet has no coordinator epoch: the first there is
                int coordinatorEpoch = Math.max(0, entry.coordinatorEpoch());
                ControlBatch.putMarker(markers, type, entry.producerId(), entry.epoch(), coordinatorEpoch, nowMs);
            }
            append(log, markers.flip(), leaderEpoch, some.size());
        }
    }

    /** Once: a log that ends in the reset of this leader epoch has it already. */
    static void reset(PartitionLog log, SegmentList segments, int leaderEpoch, int aliasNamespace, long nowMs)
            throws IOException {
        if (log.view().lastStableOffset() < log.view().endOffset()) {
            throw new IllegalStateException("log " + log.name() + " has an open transaction at offset "
                    + log.view().lastStableOffset() + ": producers cannot be forgotten");
        }
        if (lastReset(log.view(), segments, leaderEpoch) == null) {
            append(log, resetBatch(aliasNamespace, nowMs), leaderEpoch, 1);
        }
    }

    private static ByteBuffer resetBatch(int aliasNamespace, long timestampMs) {
        ByteBuffer batch = ByteBuffer.allocateDirect(ControlBatch.ABORT_BYTES);
        if (aliasNamespace < 0) {
            ControlBatch.putReset(batch, timestampMs);
        } else {
            ControlBatch.putReset(batch, aliasNamespace, timestampMs);
        }
        return batch.flip();
    }

    /**
     * Repeats the reset at higher offsets. The copies are identical, so two leaders that append them leave equal replicas. Each is within an index's
     * range of the one before, so every segment begins where its predecessor ends.
     */
    static void skipTo(PartitionLog log, SegmentList segments, int leaderEpoch, long endOffset) throws IOException {
        if (log.view().endOffset() >= endOffset) {
            return;
        }
        ByteBuffer reset = lastReset(log.view(), segments, leaderEpoch);
        if (reset == null) {
            throw new IllegalStateException(
                    "log " + log.name() + " does not end in a producer reset of leader epoch " + leaderEpoch);
        }
        BatchHeader.stampLeaderEpoch(reset, 0, leaderEpoch);
        for (long end = log.view().endOffset();
                end < endOffset;
                end = log.view().endOffset()) {
            BatchHeader.stampBaseOffset(reset, 0, end - 1 + Math.min(endOffset - end, Integer.MAX_VALUE));
            log.appendMirrored(reset.duplicate());
        }
    }

    private static void append(PartitionLog log, ByteBuffer batches, int leaderEpoch, int count) {
        long before = log.view().endOffset();
        int bytes = batches.remaining();
        Appended appended = log.append(batches, leaderEpoch);
        if (appended.bytes() != bytes || appended.endOffset() != before + count) {
            throw new IllegalStateException("log " + log.name() + " took " + appended.bytes() + " of " + bytes
                    + " bytes of control batches and ends at " + appended.endOffset() + ", not "
                    + (before + count));
        }
    }

    /** A copy of the last batch if it is a reset of this leader epoch, or else null. */
    private static ByteBuffer lastReset(LogView view, SegmentList segments, int leaderEpoch) throws IOException {
        long last = view.endOffset() - 1;
        if (last < view.localStartOffset()) {
            return null;
        }
        Segment segment = segments.get(segments.floor(last));
        BatchScan scan = segment.find(last, segment.size(), BatchScan.threadWindow());
        if (scan == null
                || !BatchHeader.control(scan.header(), scan.at())
                || BatchHeader.producerId(scan.header(), scan.at()) >= 0
                || BatchHeader.leaderEpoch(scan.header(), scan.at()) != leaderEpoch) {
            return null;
        }
        long timestampMs = BatchHeader.maxTimestamp(scan.header(), scan.at());
        ControlRecord control = scan.control();
        return control.type() == ControlRecord.MIRROR_PID_RESET
                ? resetBatch(control.aliasNamespace(), timestampMs)
                : null;
    }
}
