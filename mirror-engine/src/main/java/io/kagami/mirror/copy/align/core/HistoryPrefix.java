package io.kagami.mirror.copy.align.core;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.GapPadding;
import io.kagami.protocol.records.BatchSuffix;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.PlainBatches;
import io.kagami.protocol.records.RecordBatches;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Prepares a log's batches below an offset to precede another cluster's copy of the rest, which has other leader epochs and none of the original
 * transaction markers. The batches are passed twice: first to {@link #survey}, and then to {@link #convert}. Not thread-safe.
 */
public final class HistoryPrefix {
    private final long endOffset;

    /** By producer, the first offset of its transaction that is open at the end offset. */
    private final Map<Long, Long> open = new HashMap<>();

    /** Of those transactions, the ones whose marker was found, and whether it commits. */
    private final Map<Long, Boolean> outcomes = new HashMap<>();

    private long surveyedOffset;

    public HistoryPrefix(long startOffset, long endOffset) {
        this.surveyedOffset = startOffset;
        this.endOffset = endOffset;
    }

    /** Where the survey continues. */
    public long surveyedOffset() {
        return surveyedOffset;
    }

    /** Returns whether it needs further batches. */
    public boolean survey(ByteBuffer batches) {
        for (BatchView batch : RecordBatches.of(batches)) {
            long producer = batch.producerId();
            ControlRecord control = batch.control() ? ControlRecord.of(batch.bytes(), 0) : ControlRecord.NONE;
            if (control.endsTransaction() && batch.baseOffset() < endOffset) {
                open.remove(producer);
            } else if (control.endsTransaction() && open.containsKey(producer)) {
                outcomes.putIfAbsent(producer, control.type() == ControlRecord.COMMIT);
            } else if (batch.transactional() && !batch.control() && batch.baseOffset() < endOffset) {
                open.putIfAbsent(producer, batch.baseOffset());
            }
            surveyedOffset = batch.lastOffset() + 1;
        }
        return batches.hasRemaining() && (surveyedOffset < endOffset || outcomes.size() < open.size());
    }

    /**
     * The batches that continue a log, in its last leader epoch. A transaction that is open at the end offset loses its flag if it was committed,
     * and its records otherwise. The result always advances the log, up to the end offset at most.
     *
     * @param batches empty if no further one exists
     */
    public ByteBuffer convert(ByteBuffer batches, long logEndOffset, int leaderEpoch) {
        List<ByteBuffer> converted = new ArrayList<>();
        List<BatchView> views =
                batches.hasRemaining() ? RecordBatches.of(BatchSuffix.from(logEndOffset, batches)) : List.of();
        for (BatchView view :
                views.stream().takeWhile(each -> each.baseOffset() < endOffset).toList()) {
            BatchView batch = view.lastOffset() < endOffset
                    ? view
                    : RecordBatches.of(BatchSuffix.below(endOffset, view.bytes()))
                            .get(0);
            boolean spans = batch.transactional()
                    && batch.lastOffset() >= open.getOrDefault(batch.producerId(), Long.MAX_VALUE);
            converted.add(
                    !spans
                            ? batch.bytes()
                            : outcomes.getOrDefault(batch.producerId(), false)
                                    ? PlainBatches.visible(batch)
                                    : GapPadding.of(
                                            batch.baseOffset(), batch.lastOffset() + 1, leaderEpoch, List.of()));
        }
        if (converted.isEmpty()) {
            return GapPadding.of(logEndOffset, endOffset, leaderEpoch, List.of());
        }
        ByteBuffer all = ByteBuffer.allocate(
                converted.stream().mapToInt(ByteBuffer::remaining).sum());
        converted.forEach(all::put);
        for (int at = 0; at < all.limit(); at += BatchHeader.sizeInBytes(all, at)) {
            if (BatchHeader.magic(all, at) >= 2) {
                BatchHeader.stampLeaderEpoch(all, at, leaderEpoch);
            }
        }
        return all.flip();
    }
}
