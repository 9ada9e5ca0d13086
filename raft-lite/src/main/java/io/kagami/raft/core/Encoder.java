package io.kagami.raft.core;

import io.kagami.raft.Node;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.zip.CRC32C;

/** Writes big-endian fields into a growing buffer. {@link Decoder} reads them. */
public final class Encoder {
    private static final int SPARE_BYTES = 256;

    private byte[] array = new byte[SPARE_BYTES];
    private ByteBuffer buffer = ByteBuffer.wrap(array);

    public Encoder int8(int value) {
        room(1).put((byte) value);
        return this;
    }

    public Encoder bool(boolean value) {
        return int8(value ? 1 : 0);
    }

    public Encoder int16(int value) {
        room(2).putShort((short) value);
        return this;
    }

    public Encoder int32(int value) {
        room(4).putInt(value);
        return this;
    }

    public Encoder int64(long value) {
        room(8).putLong(value);
        return this;
    }

    public Encoder bytes(byte[] value) {
        return bytes(ByteBuffer.wrap(value));
    }

    /** Leaves the position of the value unchanged. */
    public Encoder bytes(ByteBuffer value) {
        int32(value.remaining()).room(value.remaining()).put(value.duplicate());
        return this;
    }

    public Encoder string(String value) {
        return bytes(value.getBytes(StandardCharsets.UTF_8));
    }

    public Encoder uuid(UUID value) {
        return int64(value.getMostSignificantBits()).int64(value.getLeastSignificantBits());
    }

    public Encoder node(Node node) {
        return int32(node.id()).uuid(node.directoryId()).string(node.address());
    }

    public <T> Encoder optional(T valueOrNull, BiConsumer<T, Encoder> writer) {
        bool(valueOrNull != null);
        if (valueOrNull != null) {
            writer.accept(valueOrNull, this);
        }
        return this;
    }

    public <T> Encoder list(Collection<T> values, BiConsumer<T, Encoder> writer) {
        int32(values.size());
        values.forEach(value -> writer.accept(value, this));
        return this;
    }

    public byte[] toArray() {
        return Arrays.copyOf(array, buffer.position());
    }

    /** Appends the CRC-32C of everything written. */
    public byte[] toArrayWithChecksum() {
        CRC32C crc = new CRC32C();
        crc.update(array, 0, buffer.position());
        return int32((int) crc.getValue()).toArray();
    }

    private ByteBuffer room(int bytes) {
        if (buffer.remaining() < bytes) {
            int position = buffer.position();
            array = Arrays.copyOf(array, Math.max(2 * position, position + bytes + SPARE_BYTES));
            buffer = ByteBuffer.wrap(array).position(position);
        }
        return buffer;
    }
}
