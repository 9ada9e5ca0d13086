package io.kagami.mirror.coordinator.tail;

import io.kagami.mirror.core.stop.Receipt;
import io.kagami.mirror.core.stop.Receipt.PartitionReceipt;
import java.nio.ByteBuffer;
import org.apache.kafka.common.Uuid;

/**
 * How far one source partition is accounted for since a stop.
 *
 * @param commonOffset both logs have the same batches below it
 * @param savedOffset every committed record below it is on this cluster or in a salvage file. It begins below {@code commonOffset} if the stop has
 *     aborted a transaction, which the source can still commit.
 * @param epoch a leader epoch in which the source's log reached both offsets, or -1
 * @param endOffset the source's last known high watermark
 */
record Tail(long stopId, Uuid sourceTopicId, long commonOffset, long savedOffset, int epoch, long endOffset) {
    private static final int BYTES = 6 * Long.BYTES + Integer.BYTES;

    static Tail afterStop(long stopId, Uuid sourceTopicId, PartitionReceipt stop, int epoch) {
        long end = stop.lastMirroredOffset();
        long first = stop.aborted().stream()
                .mapToLong(Receipt.AbortedTransaction::firstOffset)
                .filter(offset -> offset >= 0)
                .reduce(end, Math::min);
        return new Tail(stopId, sourceTopicId, end, first, epoch, end);
    }

    /** For a partition of which nothing was mirrored. */
    static Tail whole(long stopId, Uuid sourceTopicId) {
        return new Tail(stopId, sourceTopicId, 0, 0, -1, 0);
    }

    /** The offsets that are neither mirrored nor saved. */
    long unsaved() {
        return Math.max(0, endOffset - Math.max(commonOffset, savedOffset));
    }

    /**
     * A source that has crashed can have lost its last records, and have given their offsets to others.
     *
     * @param epochEnd where {@link #epoch} ends on the source, or -1
     */
    Tail measured(long startOffset, long epochEnd, long highWatermark) {
        long kept = epochEnd < 0 ? Long.MAX_VALUE : epochEnd;
        long saved = Math.max(startOffset, Math.min(savedOffset, kept));
        return new Tail(stopId, sourceTopicId, Math.min(commonOffset, kept), saved, epoch, highWatermark);
    }

    Tail savedTo(long offset, int leaderEpoch) {
        return new Tail(stopId, sourceTopicId, commonOffset, offset, leaderEpoch, Math.max(endOffset, offset));
    }

    Tail deletedOnSource() {
        return new Tail(stopId, sourceTopicId, commonOffset, savedOffset, epoch, 0);
    }

    ByteBuffer encode() {
        return ByteBuffer.allocate(BYTES)
                .putLong(stopId)
                .putLong(sourceTopicId.getMostSignificantBits())
                .putLong(sourceTopicId.getLeastSignificantBits())
                .putLong(commonOffset)
                .putLong(savedOffset)
                .putInt(epoch)
                .putLong(endOffset)
                .flip();
    }

    static Tail decode(ByteBuffer row) {
        return new Tail(
                row.getLong(),
                new Uuid(row.getLong(), row.getLong()),
                row.getLong(),
                row.getLong(),
                row.getInt(),
                row.getLong());
    }
}
