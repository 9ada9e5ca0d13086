package io.kagami.mirror.core.packed;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.apache.kafka.common.utils.internals.ByteUtils;

/** Writes or reads the fields of a packed key or value. The format is never stored or sent. Not thread-safe. */
public final class Fields {
    private static final int NUMBER_BYTES_MAX = 10;

    private byte[] bytes;
    private int position;
    private final int end;

    /** For writing. */
    Fields(int capacity) {
        this(new byte[capacity], 0, 0);
    }

    /** For reading. */
    Fields(byte[] bytes, int position, int end) {
        this.bytes = bytes;
        this.position = position;
        this.end = end;
    }

    private void room(int size) {
        if (bytes.length - position < size) {
            bytes = Arrays.copyOf(bytes, 2 * (position + size));
        }
    }

    /** A number near zero takes one byte. No encoding is the prefix of another. */
    public Fields number(long value) {
        ByteBuffer out = writable();
        ByteUtils.writeVarlong(value, out);
        position = out.position();
        return this;
    }

    public long number() {
        ByteBuffer in = readable();
        long value = ByteUtils.readVarlong(in);
        position = in.position();
        return value;
    }

    Fields unsigned(int value) {
        ByteBuffer out = writable();
        ByteUtils.writeUnsignedVarint(value, out);
        position = out.position();
        return this;
    }

    int unsigned() {
        ByteBuffer in = readable();
        int value = ByteUtils.readUnsignedVarint(in);
        position = in.position();
        return value;
    }

    private ByteBuffer writable() {
        room(NUMBER_BYTES_MAX);
        return ByteBuffer.wrap(bytes, position, NUMBER_BYTES_MAX);
    }

    private ByteBuffer readable() {
        return ByteBuffer.wrap(bytes, position, end - position);
    }

    /** Keys sort by a number that is written like this, and negative ones come last. The leading ones of the first byte count the further bytes. */
    Fields ordinal(int value) {
        int further = Math.max(0, Integer.SIZE - Integer.numberOfLeadingZeros(value) - 1) / 7;
        room(1 + further);
        bytes[position++] = (byte) ((0xFF00 >> further) | (Integer.toUnsignedLong(value) >>> (further * Byte.SIZE)));
        for (int i = further - 1; i >= 0; i--) {
            bytes[position++] = (byte) (value >>> (i * Byte.SIZE));
        }
        return this;
    }

    int ordinal() {
        int head = bytes[position++] & 0xFF;
        int further = Integer.numberOfLeadingZeros(~(head << 24));
        int value = head & (0x7F >> further);
        for (int i = 0; i < further; i++) {
            value = (value << Byte.SIZE) | (bytes[position++] & 0xFF);
        }
        return value;
    }

    public Fields flag(boolean value) {
        return unsigned(value ? 1 : 0);
    }

    public boolean flag() {
        return unsigned() != 0;
    }

    public Fields text(String text) {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        return unsigned(utf8.length).raw(utf8, 0, utf8.length);
    }

    public String text() {
        int size = unsigned();
        position += size;
        return size == 0 ? "" : new String(bytes, position - size, size, StandardCharsets.UTF_8);
    }

    /** The keys sort by a text that is written like this. Each byte is raised by one, and a zero ends it. */
    public Fields name(String name) {
        byte[] utf8 = name.getBytes(StandardCharsets.UTF_8);
        room(utf8.length + 1);
        for (byte each : utf8) {
            // UTF-8 has no byte 0xFF.
            bytes[position++] = (byte) (each + 1);
        }
        bytes[position++] = 0;
        return this;
    }

    public String name() {
        int size = 0;
        while (bytes[position + size] != 0) {
            size++;
        }
        byte[] utf8 = new byte[size];
        for (int i = 0; i < size; i++) {
            utf8[i] = (byte) (bytes[position + i] - 1);
        }
        position += size + 1;
        return new String(utf8, StandardCharsets.UTF_8);
    }

    Fields raw(byte[] source, int from, int to) {
        room(to - from);
        System.arraycopy(source, from, bytes, position, to - from);
        position += to - from;
        return this;
    }

    byte[] rest() {
        int from = position;
        position = end;
        return Arrays.copyOfRange(bytes, from, end);
    }

    public boolean hasMore() {
        return position < end;
    }

    int position() {
        return position;
    }

    /** What has been written. */
    byte[] toBytes() {
        return Arrays.copyOf(bytes, position);
    }
}
