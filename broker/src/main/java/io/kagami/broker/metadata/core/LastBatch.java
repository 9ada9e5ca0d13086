package io.kagami.broker.metadata.core;

import io.kagami.log.core.BatchHeader;
import java.nio.ByteBuffer;

/**
 * Identifies the last batch of a copy, so that a new leader can compare its log with the copy without reading the bucket.
 *
 * @param offset the batch's last offset
 */
public record LastBatch(long offset, int leaderEpoch, int crc) {
    public static final LastBatch UNKNOWN = new LastBatch(-1, -1, 0);

    public static LastBatch of(ByteBuffer batches, int at) {
        return new LastBatch(
                BatchHeader.lastOffset(batches, at),
                BatchHeader.leaderEpoch(batches, at),
                BatchHeader.crc(batches, at));
    }

    /** The last of the batches between position and limit, or {@link #UNKNOWN} if there is none. */
    public static LastBatch among(ByteBuffer batches) {
        int last = -1;
        for (int at = batches.position(); at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
            last = at;
        }
        return last < 0 ? UNKNOWN : of(batches, last);
    }

    public LastBatch orLater(LastBatch other) {
        return other.offset >= offset ? other : this;
    }
}
