package io.kagami.mirror.core.packed;

import io.kagami.mirror.core.PartitionName;
import java.nio.ByteBuffer;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** How a key or a value is packed. Equal keys must have equal bytes. */
public record Codec<T>(BiConsumer<Fields, T> writer, Function<Fields, T> reader) {
    public static final Codec<Long> NUMBER = new Codec<>(Fields::number, in -> in.number());
    /** For a map that serves as a set. */
    public static final Codec<Boolean> MEMBER = new Codec<>((out, value) -> {}, in -> true);

    public static final Codec<String> NAME = new Codec<>(Fields::name, in -> in.name());
    /** Sorts by topic and partition. All that it reads share one copy of a topic's name. */
    public static final Codec<PartitionName> PARTITION = new Codec<>(
            (out, at) -> out.name(at.topic()).ordinal(at.partition()),
            in -> new PartitionName(in.name().intern(), in.ordinal()));
    /** The remaining bytes of a buffer, or null. It must be the last field. */
    public static final Codec<ByteBuffer> BUFFER =
            new Codec<>(Codec::writeBuffer, in -> in.flag() ? ByteBuffer.wrap(in.rest()) : null);

    private static void writeBuffer(Fields out, ByteBuffer value) {
        out.flag(value != null);
        if (value != null) {
            byte[] bytes = new byte[value.remaining()];
            value.get(value.position(), bytes);
            out.raw(bytes, 0, bytes.length);
        }
    }

    public Fields write(Fields out, T value) {
        writer.accept(out, value);
        return out;
    }

    public T read(Fields in) {
        return reader.apply(in);
    }

    byte[] bytes(T value) {
        return write(new Fields(32), value).toBytes();
    }
}
