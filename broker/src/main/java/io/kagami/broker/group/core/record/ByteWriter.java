package io.kagami.broker.group.core.record;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.apache.kafka.common.Uuid;

/** A growing big-endian byte array with Kafka's layouts; {@code compact...} and {@code uvarint} are those of flexible versions. */
final class ByteWriter {
    private byte[] bytes = new byte[128];
    private int size;

    ByteWriter int8(int value) {
        room(1);
        bytes[size++] = (byte) value;
        return this;
    }

    ByteWriter int16(int value) {
        room(2);
        bytes[size++] = (byte) (value >>> 8);
        bytes[size++] = (byte) value;
        return this;
    }

    ByteWriter int32(int value) {
        return int16(value >>> 16).int16(value);
    }

    ByteWriter int64(long value) {
        return int32((int) (value >>> 32)).int32((int) value);
    }

    ByteWriter string(String value) {
        byte[] utf8 = value.getBytes(StandardCharsets.UTF_8);
        if (utf8.length > Short.MAX_VALUE) {
            throw new IllegalArgumentException("a string of " + utf8.length
                    + " bytes does not fit in a group record, the limit is " + Short.MAX_VALUE);
        }
        int16(utf8.length);
        return raw(utf8);
    }

    ByteWriter nullableString(String value) {
        return value == null ? int16(-1) : string(value);
    }

    ByteWriter bytes(byte[] value) {
        int32(value.length);
        return raw(value);
    }

    ByteWriter uvarint(int value) {
        int left = value;
        while ((left & ~0x7f) != 0) {
            int8((left & 0x7f) | 0x80);
            left >>>= 7;
        }
        return int8(left);
    }

    /** @param value may be null */
    ByteWriter compactString(String value) {
        return value == null ? uvarint(0) : compactBytes(value.getBytes(StandardCharsets.UTF_8));
    }

    ByteWriter compactBytes(byte[] value) {
        return uvarint(value.length + 1).raw(value);
    }

    ByteWriter uuid(Uuid value) {
        return int64(value.getMostSignificantBits()).int64(value.getLeastSignificantBits());
    }

    byte[] toArray() {
        return Arrays.copyOf(bytes, size);
    }

    ByteWriter raw(byte[] value) {
        room(value.length);
        System.arraycopy(value, 0, bytes, size, value.length);
        size += value.length;
        return this;
    }

    private void room(int more) {
        if (bytes.length - size < more) {
            bytes = Arrays.copyOf(bytes, Math.max(Math.multiplyExact(bytes.length, 2), Math.addExact(size, more)));
        }
    }
}
