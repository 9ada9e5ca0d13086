package io.kagami.broker.metadata.core;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.internals.ByteUtils;

/** Reads what {@link ByteWriter} wrote; a length or count that exceeds the bytes that remain is refused before anything is allocated. */
public final class ByteReader {
    private final ByteBuffer in;

    public ByteReader(ByteBuffer in) {
        this.in = in;
    }

    public byte int8() {
        return in.get();
    }

    public short int16() {
        return in.getShort();
    }

    public int int32() {
        return in.getInt();
    }

    public long int64() {
        return in.getLong();
    }

    public String string() {
        int length = in.getInt();
        return length == -1 ? null : text(length);
    }

    /** A copy, which outlives the input. */
    public ByteBuffer bytes() {
        return ByteBuffer.wrap(raw(in.getInt()));
    }

    public Uuid uuid() {
        return new Uuid(in.getLong(), in.getLong());
    }

    public <T> List<T> list(Supplier<T> readOne) {
        int count = checked(in.getInt());
        List<T> values = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            values.add(readOne.get());
        }
        return values;
    }

    /** Values may be null. */
    public Map<String, String> strings() {
        int count = checked(in.getInt());
        Map<String, String> values = new HashMap<>();
        for (int i = 0; i < count; i++) {
            values.put(string(), string());
        }
        return values;
    }

    public int remaining() {
        return in.remaining();
    }

    /** The next byte, without moving on. */
    public byte peek() {
        return in.duplicate().get();
    }

    /** A second reader at the same position. */
    public ByteReader fork() {
        return new ByteReader(in.duplicate());
    }

    /** Consumes the remaining bytes. */
    public ByteBuffer rest() {
        return ByteBuffer.wrap(raw(in.remaining()));
    }

    // Kafka's layouts. Those of flexible versions are compact.

    public int uvarint() {
        return ByteUtils.readUnsignedVarint(in);
    }

    public String kafkaString(boolean compact) {
        String value = nullableKafkaString(compact);
        if (value == null) {
            throw new IllegalArgumentException("null string where none is allowed");
        }
        return value;
    }

    public String nullableKafkaString(boolean compact) {
        int length = compact ? uvarint() - 1 : int16();
        return length < 0 ? null : text(length);
    }

    public byte[] kafkaBytes(boolean compact) {
        return raw(compact ? uvarint() - 1 : int32());
    }

    /** The number of an array's elements, each of which needs at least {@code elementBytesMin}. */
    public int count(boolean compact, int elementBytesMin) {
        int count = checked(compact ? uvarint() - 1 : int32());
        if (count > in.remaining() / elementBytesMin) {
            throw new BufferUnderflowException();
        }
        return count;
    }

    /** Reads all tagged fields, and returns the content of the wanted one, or null. */
    public ByteReader tag(int wanted) {
        ByteReader found = null;
        for (int left = uvarint(); left > 0; left--) {
            int tag = uvarint();
            byte[] content = raw(uvarint());
            found = tag == wanted ? new ByteReader(ByteBuffer.wrap(content)) : found;
        }
        return found;
    }

    public void skipTags() {
        tag(-1);
    }

    private String text(int length) {
        return new String(raw(length), StandardCharsets.UTF_8);
    }

    private byte[] raw(int length) {
        byte[] copy = new byte[checked(length)];
        in.get(copy);
        return copy;
    }

    private int checked(int length) {
        if (length < 0 || length > in.remaining()) {
            throw new BufferUnderflowException();
        }
        return length;
    }
}
