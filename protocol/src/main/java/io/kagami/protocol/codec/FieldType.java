package io.kagami.protocol.codec;

import io.kagami.protocol.Layout.Nullable;
import io.netty.buffer.Unpooled;
import java.lang.reflect.ParameterizedType;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.types.CompactArrayOf;
import org.apache.kafka.common.protocol.types.Type;

/** Maps the Java type of a field of a private message to the Kafka type that encodes it. */
final class FieldType extends Type {
    /** Charged to the decode budget for each string, which is read as bytes first. */
    private static final int CONVERSION_BYTES = 16;
    /** Charged for each ByteBuffer and map entry. */
    private static final int HOLDER_BYTES = 64;

    private static final Map<Class<?>, Type> SCALARS = Map.of(
            boolean.class, BOOLEAN,
            short.class, INT16,
            int.class, INT32,
            Integer.class, INT32,
            long.class, INT64,
            Long.class, INT64,
            Uuid.class, UUID);

    record MapEntry(String key, @Nullable String value) {}

    private final Type wire;
    private final Shape shape;
    private final UnaryOperator<Object> toWire;
    private final UnaryOperator<Object> fromWire;

    /** The conversions never see null. */
    FieldType(Type wire, Shape shape, UnaryOperator<Object> toWire, UnaryOperator<Object> fromWire) {
        this.wire = wire;
        this.shape = shape;
        this.toWire = toWire;
        this.fromWire = fromWire;
    }

    static FieldType of(String name, java.lang.reflect.Type type, short version, boolean nullable) {
        if (type instanceof ParameterizedType generic && generic.getRawType().equals(List.class)) {
            return list(name, of(name, generic.getActualTypeArguments()[0], version, false), 0);
        } else if (type instanceof ParameterizedType generic
                && generic.getRawType().equals(Map.class)) {
            return map(name, version);
        } else if (type instanceof Class<?> plain && SCALARS.containsKey(plain)) {
            Type wire = SCALARS.get(plain);
            return new FieldType(wire, Shapes.scalar(name, wire, !plain.isPrimitive()), same -> same, same -> same);
        } else if (type instanceof Class<?> plain && plain.isRecord()) {
            return new RecordSchema(plain, version, nullable, false).type();
        } else if (type instanceof Class<?> plain && plain.isEnum()) {
            return enumeration(plain, string(name, nullable));
        } else if (type.equals(String.class)) {
            return string(name, nullable);
        } else if (type.equals(ByteBuffer.class)) {
            return bytes(name);
        }
        throw new IllegalArgumentException("field " + name + " has the unsupported type " + type);
    }

    /** Kafka's string types stop at 32,767 bytes. Its bytes types have the same encoding without that limit. */
    private static FieldType string(String name, boolean nullable) {
        return new FieldType(
                nullable ? COMPACT_NULLABLE_BYTES : COMPACT_BYTES,
                charged(name, new Shape.Text(name, true, nullable), CONVERSION_BYTES),
                text -> ByteBuffer.wrap(((String) text).getBytes(StandardCharsets.UTF_8)),
                view -> {
                    ByteBufReadable in = new ByteBufReadable(Unpooled.wrappedBuffer((ByteBuffer) view));
                    return in.readString(in.remaining());
                });
    }

    /** The decoded bytes are a copy, which outlives the frame. */
    private static FieldType bytes(String name) {
        return new FieldType(
                COMPACT_BYTES,
                charged(name, Shapes.scalar(name, COMPACT_BYTES, false), HOLDER_BYTES),
                bytes -> ((ByteBuffer) bytes).duplicate(),
                view -> ByteBuffer.allocate(((ByteBuffer) view).remaining())
                        .put((ByteBuffer) view)
                        .flip());
    }

    private static FieldType enumeration(Class<?> type, FieldType string) {
        Map<String, Object> byName = new HashMap<>();
        for (Object constant : type.getEnumConstants()) {
            byName.put(((Enum<?>) constant).name(), constant);
        }
        Object unknown = Objects.requireNonNull(byName.get("UNKNOWN"), () -> type + " needs a constant UNKNOWN");
        return new FieldType(
                string, string.shape, value -> ((Enum<?>) value).name(), name -> byName.getOrDefault(name, unknown));
    }

    private static FieldType list(String name, FieldType element, int bytesPerElement) {
        return new FieldType(
                new CompactArrayOf(element),
                new Shape.Array(name, charged(name, element.shape, bytesPerElement), true, false, null),
                list -> ((List<?>) list).toArray(),
                array -> Arrays.asList((Object[]) array));
    }

    private static FieldType map(String name, short version) {
        FieldType entries = list(name, of(name, MapEntry.class, version, false), HOLDER_BYTES);
        return new FieldType(entries, entries.shape, map -> toEntries((Map<?, ?>) map), list -> toMap((List<?>) list));
    }

    private static List<MapEntry> toEntries(Map<?, ?> map) {
        return map.entrySet().stream()
                .map(entry -> new MapEntry((String) entry.getKey(), (String) entry.getValue()))
                .toList();
    }

    private static Map<String, String> toMap(List<?> entries) {
        Map<String, String> map = new LinkedHashMap<>();
        for (Object each : entries) {
            MapEntry entry = (MapEntry) each;
            if (map.containsKey(entry.key())) {
                throw new MalformedFrame("key " + entry.key() + " is given twice");
            }
            map.put(entry.key(), entry.value());
        }
        return map;
    }

    private static Shape charged(String name, Shape shape, int bytes) {
        return new Shape.Struct(name, List.of(shape), shape.sizeMin(), bytes, false);
    }

    Shape shape() {
        return shape;
    }

    @Override
    public int sizeOf(Object value) {
        return wire.sizeOf(value == null ? null : toWire.apply(value));
    }

    @Override
    public void write(ByteBuffer buffer, Object value) {
        wire.write(buffer, value == null ? null : toWire.apply(value));
    }

    @Override
    public Object read(ByteBuffer buffer) {
        Object value = wire.read(buffer);
        return value == null ? null : fromWire.apply(value);
    }

    /** The value comes from a record component, so the compiler has checked its type. */
    @Override
    public Object validate(Object value) {
        return value;
    }

    @Override
    public boolean isNullable() {
        return wire.isNullable();
    }
}
