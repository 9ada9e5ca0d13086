package io.kagami.protocol.records;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/** Removes the records outside the offsets [fromOffset, toOffset) from batches. Later markers stay, because they decide its transactions. */
public record BatchWindow(long fromOffset, long toOffset) {
    private static final int INFLATED_BYTES_MAX = 256 << 20;

    /**
     * The batch itself, a new one with its records in the window, or empty.
     *
     * @throws MalformedRecords if a batch that must be divided is corrupt
     */
    public Optional<ByteBuffer> trim(BatchView batch) {
        // A compressed batch of the old formats tells only its last offset.
        boolean knowsFirst = batch.magic() >= 2;
        if (batch.lastOffset() < fromOffset) {
            return Optional.empty();
        } else if (batch.control() || (knowsFirst && contains(batch.baseOffset()) && contains(batch.lastOffset()))) {
            return Optional.of(batch.bytes());
        } else if (knowsFirst && batch.baseOffset() >= toOffset) {
            return Optional.empty();
        }
        List<RecordView> all = batch.records(INFLATED_BYTES_MAX);
        List<RecordView> inside =
                all.stream().filter(record -> contains(record.offset())).toList();
        return inside.isEmpty()
                ? Optional.empty()
                : Optional.of(inside.size() == all.size() ? batch.bytes() : rebuilt(batch, inside));
    }

    private boolean contains(long offset) {
        return fromOffset <= offset && offset < toOffset;
    }

    private static ByteBuffer rebuilt(BatchView batch, List<RecordView> records) {
        BatchBuilder builder = new BatchBuilder(batch.codec())
                .baseOffset(records.getFirst().offset())
                .leaderEpoch(batch.leaderEpoch())
                .producer(batch.producerId(), batch.producerEpoch(), -1);
        records.forEach(builder::append);
        if (!PlainBatches.isFromTransaction(batch)) {
            return builder.build();
        }
        ByteBuffer bytes = builder.transactional().build();
        return batch.transactional()
                ? bytes
                : PlainBatches.committed(RecordBatches.of(bytes).getFirst());
    }
}
