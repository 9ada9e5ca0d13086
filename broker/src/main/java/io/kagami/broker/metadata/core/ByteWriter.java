package io.kagami.broker.metadata.core;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * Big-endian numbers, UTF-8 strings with an int32 length (-1 = null), collections with a count, and Kafka's layouts, in a buffer that doubles. Kafka's
 * {@code ByteBufferOutputStream} grows by a tenth, and so would copy a snapshot ten times over.
 */
public final class ByteWriter {
    private ByteBuffer buffer = ByteBuffer.allocate(128);

    public ByteWriter int8(int value) {
        room(Byte.BYTES).put((byte) value);
        return this;
    }

    public ByteWriter int16(int value) {
        room(Short.BYTES).putShort((short) value);
        return this;
    }

    public ByteWriter int32(int value) {
        room(Integer.BYTES).putInt(value);
        return this;
    }

    public ByteWriter int64(long value) {
        room(Long.BYTES).putLong(value);
        return this;
    }

    public ByteWriter raw(byte[] value) {
        room(value.length).put(value);
        return this;
    }

    public ByteWriter string(String value) {
        return value == null ? int32(-1) : bytes(ByteBuffer.wrap(value.getBytes(StandardCharsets.UTF_8)));
    }

    public ByteWriter bytes(ByteBuffer value) {
        int32(value.remaining()).room(value.remaining()).put(value.duplicate());
        return this;
    }

    public ByteWriter uuid(Uuid value) {
        return int64(value.getMostSignificantBits()).int64(value.getLeastSignificantBits());
    }

    public <T> ByteWriter list(Collection<T> values, Consumer<T> writeOne) {
        int32(values.size());
        if (!values.isEmpty()) {
            values.forEach(writeOne);
        }
        return this;
    }

    /** Sorted by key, so that equal maps give equal bytes. */
    public ByteWriter strings(Map<String, String> values) {
        return list(new TreeMap<>(values).entrySet(), e -> string(e.getKey()).string(e.getValue()));
    }

    // Kafka's layouts. Those of flexible versions are compact.

    public ByteWriter uvarint(int value) {
        ByteUtils.writeUnsignedVarint(value, room(ByteUtils.sizeOfUnsignedVarint(value)));
        return this;
    }

    /** With an int16 length. */
    public ByteWriter shortString(String value) {
        byte[] utf8 = value.getBytes(StandardCharsets.UTF_8);
        if (utf8.length > Short.MAX_VALUE) {
            throw new IllegalArgumentException(
                    "a string of " + utf8.length + " bytes does not fit in a record, the limit is " + Short.MAX_VALUE);
        }
        return int16(utf8.length).raw(utf8);
    }

    public ByteWriter nullableShortString(String value) {
        return value == null ? int16(-1) : shortString(value);
    }

    /** @param value may be null */
    public ByteWriter compactString(String value) {
        return value == null ? uvarint(0) : compactBytes(value.getBytes(StandardCharsets.UTF_8));
    }

    public ByteWriter compactBytes(byte[] value) {
        return uvarint(value.length + 1).raw(value);
    }

    public byte[] toBytes() {
        return Arrays.copyOf(buffer.array(), buffer.position());
    }

    private ByteBuffer room(int more) {
        if (buffer.remaining() < more) {
            int size = Math.max(Math.addExact(buffer.position(), more), Math.multiplyExact(buffer.capacity(), 2));
            buffer = ByteBuffer.allocate(size).put(buffer.flip());
        }
        return buffer;
    }
}
