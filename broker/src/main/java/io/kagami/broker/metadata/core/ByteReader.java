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
        if (length == -1) {
            return null;
        }
        byte[] utf8 = new byte[checked(length)];
        in.get(utf8);
        return new String(utf8, StandardCharsets.UTF_8);
    }

    /** A copy, which outlives the input. */
    public ByteBuffer bytes() {
        byte[] copy = new byte[checked(in.getInt())];
        in.get(copy);
        return ByteBuffer.wrap(copy);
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

    private int checked(int length) {
        if (length < 0 || length > in.remaining()) {
            throw new BufferUnderflowException();
        }
        return length;
    }
}
