package io.kagami.broker.rpc;

import io.kagami.broker.core.cluster.ByteReader;
import io.kagami.broker.core.cluster.ByteWriter;
import io.kagami.protocol.LongNames;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;

/**
 * The bytes of a value of one declared type. The bytes name no class, so a sender cannot choose what is instantiated.
 *
 * @param schema the layout as text, which is equal on all nodes that can exchange the value
 */
record ValueCodec(String schema, BiConsumer<ByteWriter, Object> writer, Function<ByteReader, Object> reader) {
    private static final Map<Class<?>, ValueCodec> SCALARS = scalars();

    private static Map<Class<?>, ValueCodec> scalars() {
        Map<Class<?>, ValueCodec> all = new HashMap<>();
        all.put(
                boolean.class,
                new ValueCodec("boolean", (out, v) -> out.int8((Boolean) v ? 1 : 0), in -> in.int8() != 0));
        all.put(short.class, new ValueCodec("int16", (out, v) -> out.int16((Short) v), ByteReader::int16));
        all.put(int.class, new ValueCodec("int32", (out, v) -> out.int32((Integer) v), ByteReader::int32));
        all.put(long.class, new ValueCodec("int64", (out, v) -> out.int64((Long) v), ByteReader::int64));
        all.put(
                double.class,
                new ValueCodec(
                        "float64",
                        (out, v) -> out.int64(Double.doubleToLongBits((Double) v)),
                        in -> Double.longBitsToDouble(in.int64())));
        all.put(Long.class, all.get(long.class).nullable());
        all.put(
                String.class,
                new ValueCodec("string", (out, v) -> out.string((String) v), in -> LongNames.share(in.string())));
        all.put(Uuid.class, new ValueCodec("uuid", (out, v) -> out.uuid((Uuid) v), ByteReader::uuid).nullable());
        all.put(ByteBuffer.class, new ValueCodec("bytes", (out, v) -> out.bytes((ByteBuffer) v), ByteReader::bytes));
        all.put(Void.class, new ValueCodec("void", (out, v) -> {}, in -> null));
        return Map.copyOf(all);
    }

    /** @throws IllegalArgumentException unless the type consists of scalars, enums, records, lists, sets, maps and optionals */
    static ValueCodec of(Type type) {
        if (type instanceof ParameterizedType generic) {
            return ofGeneric(generic).nullable();
        }
        if (type instanceof Class<?> plain && SCALARS.containsKey(plain)) {
            return SCALARS.get(plain);
        }
        if (type instanceof Class<?> plain && (plain.isEnum() || plain.isRecord())) {
            return (plain.isEnum() ? ofEnum(plain) : ofRecord(plain)).nullable();
        }
        throw new IllegalArgumentException(type + " cannot be sent to another node");
    }

    void write(ByteWriter out, Object value) {
        writer.accept(out, value);
    }

    Object read(ByteReader in) {
        return reader.apply(in);
    }

    private ValueCodec nullable() {
        return new ValueCodec(
                schema + "?",
                (out, value) -> {
                    out.int8(value == null ? 0 : 1);
                    if (value != null) {
                        write(out, value);
                    }
                },
                in -> in.int8() == 0 ? null : read(in));
    }

    private static ValueCodec ofGeneric(ParameterizedType type) {
        Type raw = type.getRawType();
        ValueCodec first = of(type.getActualTypeArguments()[0]);
        BiConsumer<ByteWriter, Object> elements =
                (out, all) -> out.list((Collection<?>) all, each -> first.write(out, each));
        if (raw.equals(List.class)) {
            return new ValueCodec("[" + first.schema + "]", elements, in -> in.list(() -> first.read(in)));
        }
        if (raw.equals(Set.class)) {
            return new ValueCodec(
                    "[" + first.schema + "]", elements, in -> new LinkedHashSet<>(in.list(() -> first.read(in))));
        }
        if (raw.equals(Optional.class)) {
            return new ValueCodec(
                    first.schema,
                    (out, value) -> first.write(out, ((Optional<?>) value).orElse(null)),
                    in -> Optional.ofNullable(first.read(in)));
        }
        if (raw.equals(Map.class)) {
            return ofMap(first, of(type.getActualTypeArguments()[1]));
        }
        throw new IllegalArgumentException(type + " cannot be sent to another node");
    }

    private static ValueCodec ofMap(ValueCodec key, ValueCodec value) {
        return new ValueCodec(
                "{" + key.schema + ":" + value.schema + "}",
                (out, map) -> out.list(((Map<?, ?>) map).entrySet(), entry -> {
                    key.write(out, entry.getKey());
                    value.write(out, entry.getValue());
                }),
                in -> {
                    Map<Object, Object> map = new LinkedHashMap<>();
                    in.list(() -> map.put(key.read(in), value.read(in)));
                    return map;
                });
    }

    private static ValueCodec ofEnum(Class<?> type) {
        Map<String, Object> byName = new HashMap<>();
        for (Object constant : type.getEnumConstants()) {
            byName.put(((Enum<?>) constant).name(), constant);
        }
        return new ValueCodec("enum", (out, value) -> out.string(((Enum<?>) value).name()), in -> {
            String name = in.string();
            return Optional.ofNullable(byName.get(name))
                    .orElseThrow(() -> new IllegalArgumentException("unknown " + type.getSimpleName()));
        });
    }

    private static ValueCodec ofRecord(Class<?> type) {
        RecordComponent[] components = type.getRecordComponents();
        List<ValueCodec> fields = Arrays.stream(components)
                .map(component -> of(component.getGenericType()))
                .toList();
        List<Method> accessors =
                Arrays.stream(components).map(RecordComponent::getAccessor).toList();
        accessors.forEach(accessor -> accessor.setAccessible(true));
        Constructor<?> constructor = reflect(() -> type.getDeclaredConstructor(
                Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new)));
        constructor.setAccessible(true);
        return new ValueCodec(
                fields.stream().map(ValueCodec::schema).collect(Collectors.joining(",", "(", ")")),
                (out, value) -> {
                    for (int i = 0; i < fields.size(); i++) {
                        Method accessor = accessors.get(i);
                        fields.get(i).write(out, reflect(() -> accessor.invoke(value)));
                    }
                },
                in -> {
                    Object[] values = readAll(fields, in);
                    return reflect(() -> constructor.newInstance(values));
                });
    }

    static Object[] readAll(List<ValueCodec> codecs, ByteReader in) {
        Object[] values = new Object[codecs.size()];
        for (int i = 0; i < values.length; i++) {
            values[i] = codecs.get(i).read(in);
        }
        return values;
    }

    interface Reflection<T> {
        T run() throws ReflectiveOperationException;
    }

    /** Throws what the invoked code has thrown. */
    static <T> T reflect(Reflection<T> work) {
        try {
            return work.run();
        } catch (ReflectiveOperationException e) {
            throw e.getCause() instanceof RuntimeException thrown ? thrown : new IllegalStateException(e);
        }
    }
}
