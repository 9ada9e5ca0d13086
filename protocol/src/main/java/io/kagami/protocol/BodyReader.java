package io.kagami.protocol;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Readable;

/** Reads what {@link BodyWriter} wrote. Lists grow as elements are read, whatever count was declared. */
final class BodyReader {
    private static final int TAGS_MAX = 64;
    private static final int LIST_STEP = 16;

    private static final int STRING_BYTES = 56;
    private static final int STRUCT_BYTES = 96;
    private static final int LIST_BYTES = 104;
    /** One slot, and what growing the list by halves left behind. */
    private static final int SLOT_BYTES = 20;

    private final Readable in;
    private final int sent;
    private long budget;

    /** @param budget memory that decoding may take, in bytes */
    BodyReader(Readable in, long budget) {
        this.in = in;
        this.budget = budget;
        sent = in.remaining();
    }

    private void charge(long bytes) {
        budget -= bytes;
        if (budget < 0) {
            throw new IllegalArgumentException(
                    "decoding it would take far more memory than the " + sent + " bytes sent");
        }
    }

    boolean bool() {
        return in.readByte() != 0;
    }

    short int16() {
        return in.readShort();
    }

    int int32() {
        return in.readInt();
    }

    long int64() {
        return in.readLong();
    }

    Uuid uuid() {
        return in.readUuid();
    }

    String string() {
        String value = nullableString();
        if (value == null) {
            throw new IllegalArgumentException("null where a string is needed");
        }
        return value;
    }

    String nullableString() {
        int length = in.readUnsignedVarint() - 1;
        if (length < 0) {
            return null;
        }
        if (length > 0) {
            charge(STRING_BYTES + 2L * Math.min(length, in.remaining()));
        }
        return in.readString(length);
    }

    /** A copy, which outlives the frame. */
    ByteBuffer bytes() {
        int length = in.readUnsignedVarint() - 1;
        if (length < 0 || length > in.remaining()) {
            throw new IllegalArgumentException(length + " bytes where " + in.remaining() + " remain");
        }
        charge((long) STRUCT_BYTES + length);
        return ByteBuffer.wrap(in.readArray(length));
    }

    <T> List<T> list(Supplier<T> element) {
        int count = in.readUnsignedVarint() - 1;
        // every element takes at least one byte
        if (count < 0 || count > in.remaining()) {
            throw new IllegalArgumentException("an array of " + count + " where " + in.remaining() + " bytes remain");
        }
        charge(LIST_BYTES + (long) SLOT_BYTES * count);
        List<T> values = new ArrayList<>(Math.min(count, LIST_STEP));
        for (int i = 0; i < count; i++) {
            values.add(element.get());
        }
        return values;
    }

    /** A structure: its fields, then its tagged fields. */
    <T> T struct(Supplier<T> fields) {
        charge(STRUCT_BYTES);
        T value = fields.get();
        tags();
        return value;
    }

    /** A structure whose reader ends with {@link #tagged}. */
    <T> T taggedStruct(Supplier<T> fields) {
        charge(STRUCT_BYTES);
        return fields.get();
    }

    void tags() {
        for (int left = tagCount(); left > 0; left--) {
            in.readUnsignedVarint();
            in.readByteBuffer(in.readUnsignedVarint());
        }
    }

    /** The end of a structure that may have the tagged field 0; {@code missing} when it was not sent. Others are skipped. */
    <T> T tagged(Supplier<T> field, T missing) {
        T value = missing;
        for (int left = tagCount(); left > 0; left--) {
            int tag = in.readUnsignedVarint();
            int size = in.readUnsignedVarint();
            if (tag != 0) {
                in.readByteBuffer(size);
                continue;
            }
            int before = in.remaining();
            value = field.get();
            if (before - in.remaining() != size) {
                throw new IllegalArgumentException("tagged field 0 has " + (before - in.remaining())
                        + " bytes, and says that it has " + Integer.toUnsignedString(size));
            }
        }
        return value;
    }

    private int tagCount() {
        int count = in.readUnsignedVarint();
        if (count < 0 || count > TAGS_MAX) {
            throw new IllegalArgumentException(Integer.toUnsignedString(count) + " tagged fields");
        }
        return count;
    }
}
