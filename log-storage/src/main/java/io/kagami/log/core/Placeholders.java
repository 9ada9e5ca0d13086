package io.kagami.log.core;

import java.nio.ByteBuffer;

/**
 * The batches that stand for damaged ones, so that a log stays valid for Kafka's clients and tools: empty batches, and the markers of the
 * transactions that ended among the damaged batches. A reserved base sequence identifies them, also in a copy of the log.
 */
public final class Placeholders {
    private static final int TAG = -0x4B474D44;
    private static final int BASE_SEQUENCE = 53;
    private static final int CONTROL_TYPE = BatchHeader.V2_HEADER + 7;

    private static final int OFFSETS_PER_BATCH = 1 << 30;

    private Placeholders() {}

    /** How far one empty batch reaches into a range of offsets. */
    public static long endOfOne(long startOffset, long endOffset) {
        return startOffset + Math.min(endOffset - startOffset, OFFSETS_PER_BATCH);
    }

    public static boolean is(ByteBuffer header, int at) {
        return hasTag(header, at, TAG);
    }

    /** A client can choose the sequence, but can write neither a marker nor an empty batch, and compaction resets the base timestamp. */
    static boolean hasTag(ByteBuffer header, int at, int tag) {
        return BatchHeader.baseSequence(header, at) == tag
                && (BatchHeader.control(header, at)
                        || (BatchHeader.recordCount(header, at) == 0 && BatchHeader.baseTimestamp(header, at) == tag));
    }

    public static ByteBuffer range(long startOffset, long endOffset, int leaderEpoch) {
        return empty(startOffset, endOffset, leaderEpoch, TAG);
    }

    /** An ordinary empty batch, which ends a segment whose last records compaction has removed. It is no placeholder. */
    public static ByteBuffer padding(long offset, int leaderEpoch) {
        return empty(offset, offset + 1, leaderEpoch, -1);
    }

    static ByteBuffer empty(long startOffset, long endOffset, int leaderEpoch, int tag) {
        ByteBuffer batch = ByteBuffer.allocate(BatchHeader.V2_HEADER);
        batch.putLong(startOffset).putInt(BatchHeader.V2_HEADER - BatchHeader.LOG_OVERHEAD);
        batch.putInt(leaderEpoch).put((byte) 2).putInt(0).putShort((short) 0);
        batch.putInt(Math.toIntExact(endOffset - 1 - startOffset)).putLong(tag).putLong(-1);
        batch.putLong(-1).putShort((short) -1).putInt(tag).putInt(0);
        ControlBatch.seal(batch, 0);
        return batch.flip();
    }

    /** @param type {@link ControlRecord#COMMIT} or {@link ControlRecord#ABORT} */
    public static ByteBuffer marker(long offset, int leaderEpoch, ProducerEntry producer, int type) {
        return marker(offset, leaderEpoch, producer, type, TAG);
    }

    static ByteBuffer marker(long offset, int leaderEpoch, ProducerEntry producer, int type, int tag) {
        ByteBuffer batch = ByteBuffer.allocate(ControlBatch.ABORT_BYTES);
        int coordinatorEpoch = Math.max(0, producer.coordinatorEpoch());
        ControlBatch.putAbort(
                batch, producer.producerId(), producer.epoch(), coordinatorEpoch, producer.lastTimestampMs());
        BatchHeader.stampBaseOffset(batch, 0, offset);
        BatchHeader.stampLeaderEpoch(batch, 0, leaderEpoch);
        batch.putInt(BASE_SEQUENCE, tag).putShort(CONTROL_TYPE, (short) type);
        ControlBatch.seal(batch, 0);
        return batch.flip();
    }
}
