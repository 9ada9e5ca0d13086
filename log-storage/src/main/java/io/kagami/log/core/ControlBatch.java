package io.kagami.log.core;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Writes the control batches that a mirror leaves in a log when it becomes writable. Each holds one uncompressed record without headers;
 * the layout is that of {@link BatchHeader} and {@link ControlRecord}. Base offset and leader epoch are left for the append to stamp.
 */
public final class ControlBatch {
    private static final short TRANSACTIONAL_CONTROL = 0x30;
    private static final short CONTROL = 0x20;
    private static final int KEY_BYTES = 4;
    private static final int ABORT_VALUE_BYTES = 6;
    private static final int RESET_VALUE_BYTES = 2;
    /** Attributes, timestamp delta, offset delta, key length, value length, header count: one byte each. */
    private static final int RECORD_FRAME = 6;

    /** Size in bytes of an ABORT marker. */
    public static final int ABORT_BYTES = BatchHeader.V2_HEADER + 1 + RECORD_FRAME + KEY_BYTES + ABORT_VALUE_BYTES;

    /** Size in bytes of a producer reset. */
    public static final int RESET_BYTES = BatchHeader.V2_HEADER + 1 + RECORD_FRAME + KEY_BYTES + RESET_VALUE_BYTES;

    private ControlBatch() {}

    /** Puts an ABORT marker at the buffer's position, which moves behind it (KIP-98). */
    public static void putAbort(
            ByteBuffer buf, long producerId, short producerEpoch, int coordinatorEpoch, long timestampMs) {
        putMarker(buf, ControlRecord.ABORT, producerId, producerEpoch, coordinatorEpoch, timestampMs);
    }

    /** As {@link #putAbort}, for {@link ControlRecord#ABORT} or {@link ControlRecord#COMMIT}. */
    public static void putMarker(
            ByteBuffer buf, int type, long producerId, short producerEpoch, int coordinatorEpoch, long timestampMs) {
        int at = buf.position();
        header(buf, ABORT_BYTES, TRANSACTIONAL_CONTROL, producerId, producerEpoch, timestampMs);
        record(buf, (short) type, ABORT_VALUE_BYTES);
        buf.putShort((short) 0).putInt(coordinatorEpoch).put((byte) 0);
        seal(buf, at);
    }

    /**
     * Puts the batch that ends all producer state. It has no producer id: Apache Kafka's recovery refuses unknown control types of a
     * producer, and lets those of none pass.
     */
    public static void putReset(ByteBuffer buf, long timestampMs) {
        int at = buf.position();
        header(buf, RESET_BYTES, CONTROL, -1, (short) -1, timestampMs);
        record(buf, (short) ControlRecord.MIRROR_PID_RESET, RESET_VALUE_BYTES);
        buf.putShort((short) 0).put((byte) 0);
        seal(buf, at);
    }

    /** As the other, for a partition whose forwarded producers continue. It has the size of an ABORT marker. */
    public static void putReset(ByteBuffer buf, int aliasNamespace, long timestampMs) {
        int at = buf.position();
        header(buf, ABORT_BYTES, CONTROL, -1, (short) -1, timestampMs);
        record(buf, (short) ControlRecord.MIRROR_PID_RESET, ABORT_VALUE_BYTES);
        buf.putShort((short) 1).putInt(aliasNamespace).put((byte) 0);
        seal(buf, at);
    }

    private static void header(
            ByteBuffer buf, int bytes, short attributes, long producerId, short producerEpoch, long timestampMs) {
        buf.putLong(0).putInt(bytes - BatchHeader.LOG_OVERHEAD).putInt(-1).put((byte) 2);
        buf.putInt(0).putShort(attributes).putInt(0).putLong(timestampMs).putLong(timestampMs);
        buf.putLong(producerId).putShort(producerEpoch).putInt(-1).putInt(1);
    }

    /** All but the value and the header count; every varint is zigzag and fits one byte. */
    private static void record(ByteBuffer buf, short type, int valueBytes) {
        buf.put(zigzag(RECORD_FRAME + KEY_BYTES + valueBytes));
        buf.put((byte) 0).put((byte) 0).put((byte) 0);
        buf.put(zigzag(KEY_BYTES)).putShort((short) 0).putShort(type);
        buf.put(zigzag(valueBytes));
    }

    private static byte zigzag(int small) {
        return (byte) (small << 1);
    }

    static void seal(ByteBuffer buf, int at) {
        CRC32C crc = new CRC32C();
        crc.update(buf.slice(at + 21, buf.position() - at - 21));
        buf.putInt(at + 17, (int) crc.getValue());
    }
}
