package io.kagami.raft.core;

import io.kagami.raft.Node;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.zip.CRC32C;

/** Reads what {@link Encoder} wrote. Invalid input causes {@link Malformed} and no other exception. */
public final class Decoder {
    /** The bytes are not a valid encoding. */
    public static final class Malformed extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public Malformed(String message) {
            super(message);
        }
    }

    private final ByteBuffer buffer;

    public Decoder(byte[] bytes, int start, int end) {
        this.buffer = ByteBuffer.wrap(bytes, start, end - start);
    }

    /** Verifies the trailing CRC-32C and reads the bytes before it. */
    public static Decoder checked(byte[] bytes) {
        int end = bytes.length - 4;
        require(end >= 0, "too short");
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, end);
        require(ByteBuffer.wrap(bytes).getInt(end) == (int) crc.getValue(), "wrong checksum");
        return new Decoder(bytes, 0, end);
    }

    public static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new Malformed(otherwise);
        }
    }

    public int int8() {
        return need(1).get();
    }

    public boolean bool() {
        return int8() != 0;
    }

    public int int16() {
        return need(2).getShort();
    }

    public int int32() {
        return need(4).getInt();
    }

    public long int64() {
        return need(8).getLong();
    }

    /** An int32 that is not negative. */
    public int count() {
        int value = int32();
        require(value >= 0, "a count is negative");
        return value;
    }

    /** An int64 that is not negative. */
    public long natural() {
        long value = int64();
        require(value >= 0, "an index is negative");
        return value;
    }

    /** An int64 within the range of MicroRaft's terms. */
    public int term() {
        long value = int64();
        require(value >= 0 && value < Integer.MAX_VALUE, "a term is out of range");
        return (int) value;
    }

    /** The choice whose position is given by an int8. */
    public <T> T oneOf(T[] choices) {
        int position = int8();
        require(position >= 0 && position < choices.length, "unknown type " + position);
        return choices[position];
    }

    public byte[] bytes() {
        int length = count();
        need(length);
        byte[] value = new byte[length];
        buffer.get(value);
        return value;
    }

    public String string() {
        return new String(bytes(), StandardCharsets.UTF_8);
    }

    public UUID uuid() {
        return new UUID(int64(), int64());
    }

    public Node node() {
        return new Node(int32(), uuid(), string());
    }

    /** Null if the value is absent. */
    public <T> T optional(Function<Decoder, T> reader) {
        return bool() ? reader.apply(this) : null;
    }

    public <T> List<T> list(Function<Decoder, T> reader) {
        List<T> values = new ArrayList<>();
        for (int left = count(); left > 0; left--) {
            values.add(reader.apply(this));
        }
        return values;
    }

    public void end() {
        require(!buffer.hasRemaining(), "bytes follow the last field");
    }

    private ByteBuffer need(int bytes) {
        require(buffer.remaining() >= bytes, "a field is truncated");
        return buffer;
    }
}
