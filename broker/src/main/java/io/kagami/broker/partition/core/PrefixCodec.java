package io.kagami.broker.partition.core;

import io.kagami.broker.metadata.core.ByteReader;
import io.kagami.broker.metadata.core.ByteWriter;
import io.kagami.log.EvictedRange;
import io.kagami.log.LogPrefix;
import io.kagami.log.core.EpochHistory;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.apache.kafka.common.errors.CorruptRecordException;

/** A {@link LogPrefix} in the place of a fetch response's records. It has a checksum, as they do. */
public final class PrefixCodec {
    private PrefixCodec() {}

    public static ByteBuffer write(LogPrefix prefix) {
        EvictedRange range = prefix.range();
        ByteWriter out = new ByteWriter();
        out.int64(range.startOffset())
                .int64(range.endOffset())
                .int64(range.sizeInBytes())
                .int64(range.maxTimestampMs());
        writeEpochs(range.epochs(), out);
        byte[] body = out.bytes(prefix.producers().duplicate()).toBytes();
        return ByteBuffer.allocate(Integer.BYTES + body.length)
                .putInt(crc(body))
                .put(body)
                .flip();
    }

    /** The result shares no memory with the argument. */
    public static LogPrefix read(ByteBuffer bytes) {
        byte[] body = new byte[Math.max(0, bytes.remaining() - Integer.BYTES)];
        bytes.get(bytes.limit() - body.length, body);
        if (body.length == 0 || bytes.getInt(bytes.position()) != crc(body)) {
            throw new CorruptRecordException("The leader sent a corrupt description of its offloaded records");
        }
        ByteReader in = new ByteReader(ByteBuffer.wrap(body));
        return new LogPrefix(
                new EvictedRange(in.int64(), in.int64(), in.int64(), in.int64(), readEpochs(in)), in.bytes());
    }

    /** The chunks in a bucket store this layout too. */
    public static void writeEpochs(EpochHistory epochs, ByteWriter out) {
        out.list(epochs.entries(), entry -> out.int32(entry.epoch()).int64(entry.startOffset()));
    }

    public static EpochHistory readEpochs(ByteReader in) {
        EpochHistory epochs = EpochHistory.EMPTY;
        for (EpochHistory.Entry entry : in.list(() -> new EpochHistory.Entry(in.int32(), in.int64()))) {
            epochs = epochs.assign(entry.epoch(), entry.startOffset());
        }
        return epochs;
    }

    private static int crc(byte[] body) {
        CRC32C crc = new CRC32C();
        crc.update(body);
        return (int) crc.getValue();
    }
}
