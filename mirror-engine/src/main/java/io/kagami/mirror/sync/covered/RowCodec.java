package io.kagami.mirror.sync.covered;

import io.kagami.mirror.core.offsets.GroupPosition;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.internals.ByteUtils;

/** Writes the fields of a row that a coordinator keeps for a failover. The static methods read them. Not thread-safe. */
public final class RowCodec {
    private static final int VARLONG_BYTES_MAX = 10;

    private ByteBuffer out = ByteBuffer.allocate(64);

    private RowCodec() {}

    public static ByteBuffer encode(Consumer<RowCodec> fields) {
        RowCodec row = new RowCodec();
        fields.accept(row);
        return ByteBuffer.allocate(row.out.position()).put(row.out.flip()).flip();
    }

    private ByteBuffer room(int bytes) {
        if (out.remaining() < bytes) {
            out = ByteBuffer.allocate(2 * (out.position() + bytes)).put(out.flip());
        }
        return out;
    }

    public RowCodec int8(int value) {
        room(1).put((byte) value);
        return this;
    }

    public RowCodec flag(boolean value) {
        return int8(value ? 1 : 0);
    }

    public RowCodec int64(long value) {
        room(Long.BYTES).putLong(value);
        return this;
    }

    public RowCodec unsigned(int value) {
        ByteUtils.writeUnsignedVarint(value, room(VARLONG_BYTES_MAX));
        return this;
    }

    /** An int has the same bytes as a varint. */
    public RowCodec varlong(long value) {
        ByteUtils.writeVarlong(value, room(VARLONG_BYTES_MAX));
        return this;
    }

    public RowCodec uuid(Uuid id) {
        return int64(id.getMostSignificantBits()).int64(id.getLeastSignificantBits());
    }

    /** Null is stored as the empty text. */
    public RowCodec text(String text) {
        byte[] utf8 = Objects.requireNonNullElse(text, "").getBytes(StandardCharsets.UTF_8);
        unsigned(utf8.length).room(utf8.length).put(utf8);
        return this;
    }

    public RowCodec offset(GroupPosition value) {
        return varlong(value.offset()).varlong(value.leaderEpoch()).text(value.storedMetadata());
    }

    public <T> RowCodec list(Collection<T> values, Consumer<T> element) {
        unsigned(values.size());
        values.forEach(element);
        return this;
    }

    public static Uuid readUuid(ByteBuffer in) {
        return new Uuid(in.getLong(), in.getLong());
    }

    public static String readText(ByteBuffer in) {
        byte[] utf8 = new byte[ByteUtils.readUnsignedVarint(in)];
        in.get(utf8);
        return utf8.length == 0 ? "" : new String(utf8, StandardCharsets.UTF_8);
    }

    public static GroupPosition readOffset(ByteBuffer in) {
        return GroupPosition.fromStored(ByteUtils.readVarlong(in), ByteUtils.readVarint(in), readText(in));
    }

    public static <T> List<T> readList(ByteBuffer in, Function<ByteBuffer, T> element) {
        return IntStream.range(0, ByteUtils.readUnsignedVarint(in))
                .mapToObj(i -> element.apply(in))
                .toList();
    }
}
