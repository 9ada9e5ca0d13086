package io.kagami.mirror.copy.fetch.core;

import io.kagami.log.core.BatchHeader;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Extent of a batch that is not fit to be appended, so that the mirror can go on after it. No field of it is believed by itself: the batch that
 * follows it, or the source's high watermark, must agree.
 *
 * @param bytes its size
 * @param firstOffset where it begins, or what was asked for when it does not say that credibly
 * @param nextOffset where the records begin that are not in it
 * @param epoch leader epoch that it claims, -1 for none; no checksum covers it
 */
public record BadBatch(int bytes, long firstOffset, long nextOffset, int epoch) {
    private static final int DELTA_END = 27;

    /**
     * Empty when it can't be told where the batch ends: an answer with more bytes may say it.
     *
     * @param batches the bad one at its position, and what followed it in the answer
     * @param asked offset that was fetched from; the batch has it, or follows a hole there
     * @param highWatermark of the source in the same answer
     */
    public static Optional<BadBatch> of(ByteBuffer batches, long asked, long highWatermark) {
        int at = batches.position();
        int rest = batches.limit() - at;
        int size = size(batches, at, rest);
        if (size < 0) {
            return Optional.empty();
        }
        long last = claimedLast(batches, at);
        long next = rest - size >= BatchHeader.MAGIC_END
                ? before(batches, at + size, asked, last, highWatermark)
                : last >= asked && last + 1 == highWatermark ? highWatermark : -1;
        if (next < 0) {
            return Optional.empty();
        }
        long base = BatchHeader.baseOffset(batches, at);
        boolean credible = BatchHeader.magic(batches, at) == 2 && base >= asked && base < next;
        return Optional.of(new BadBatch(size, credible ? base : asked, next, epoch(batches, at)));
    }

    /** Bytes that an answer must have to show the batch and the beginning of the next one; 0 when not even its size is known. */
    public static int bytesToSee(ByteBuffer batches) {
        int at = batches.position();
        int length = batches.limit() - at < BatchHeader.LOG_OVERHEAD ? -1 : batches.getInt(at + 8);
        boolean plausible = length >= 0 && length <= Integer.MAX_VALUE - 2 * BatchHeader.V2_HEADER;
        return plausible ? length + BatchHeader.LOG_OVERHEAD + BatchHeader.V2_HEADER : 0;
    }

    private static int size(ByteBuffer batches, int at, int rest) {
        if (rest < DELTA_END) {
            return -1;
        }
        int length = batches.getInt(at + 8);
        boolean whole =
                length >= BatchHeader.V0_MIN - BatchHeader.LOG_OVERHEAD && length <= rest - BatchHeader.LOG_OVERHEAD;
        return whole ? length + BatchHeader.LOG_OVERHEAD : -1;
    }

    private static long claimedLast(ByteBuffer batches, int at) {
        long base = BatchHeader.baseOffset(batches, at);
        return BatchHeader.magic(batches, at) == 2 ? base + BatchHeader.lastOffsetDelta(batches, at) : base;
    }

    private static int epoch(ByteBuffer batches, int at) {
        return BatchHeader.magic(batches, at) == 2 ? Math.max(-1, BatchHeader.leaderEpoch(batches, at)) : -1;
    }

    /** Where to go on so that the batch at {@code after} is the next one; -1 when that is none. */
    private static long before(ByteBuffer batches, int after, long asked, long last, long highWatermark) {
        byte magic = BatchHeader.magic(batches, after);
        long base = BatchHeader.baseOffset(batches, after);
        if (magic < 0 || magic > 2 || base <= asked || (highWatermark >= 0 && base >= highWatermark)) {
            return -1;
        }
        if (last >= asked && last < base) {
            return last + 1; // between them is a hole, which is not this batch's
        }
        return magic == 2 ? base : -1; // an older one may carry its last offset
    }
}
