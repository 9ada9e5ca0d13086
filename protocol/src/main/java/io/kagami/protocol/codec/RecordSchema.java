package io.kagami.protocol.codec;

import io.kagami.protocol.Layout;
import io.kagami.protocol.Reflection;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.protocol.types.Field;
import org.apache.kafka.common.protocol.types.NullableSchema;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;

/** Kafka's {@link Schema} for one version of a record, derived from its components and their {@link Layout} on first use. Thread-safe. */
public final class RecordSchema {
    private static final String TAGS = "_tagged_fields";
    private static final Map<Class<?>, Object> BLANKS = Map.of(long.class, -1L, String.class, "");
    private static final Map<List<?>, RecordSchema> DERIVED = new ConcurrentHashMap<>();

    /** @param tag null for an untagged field */
    private record Component(int index, String name, Method accessor, Integer tag) {}

    /** The components that this version has. */
    private final List<Component> components = new ArrayList<>();

    private final Object[] defaults;
    private final Constructor<?> constructor;
    private final boolean inline;
    private final Schema schema;
    private final FieldType type;

    public static RecordSchema of(Class<?> record, short version) {
        return DERIVED.computeIfAbsent(
                List.of(record, version), key -> new RecordSchema(record, version, false, false));
    }

    RecordSchema(Class<?> record, short version, boolean nullable, boolean inline) {
        this.inline = inline;
        RecordComponent[] declared = record.getRecordComponents();
        Class<?>[] types = Arrays.stream(declared).map(RecordComponent::getType).toArray(Class<?>[]::new);
        defaults = Arrays.stream(types).map(RecordSchema::defaultOf).toArray();
        constructor = Reflection.call(() -> record.getDeclaredConstructor(types));
        List<Field> fields = new ArrayList<>();
        List<Shape> shapes = new ArrayList<>();
        Map<Integer, Field> taggedFields = new HashMap<>();
        Map<Integer, Shape> taggedShapes = new HashMap<>();
        for (int i = 0; i < declared.length; i++) {
            Layout.Since since = declared[i].getAnnotation(Layout.Since.class);
            Layout.Tag tag = declared[i].getAnnotation(Layout.Tag.class);
            if ((since != null && version < since.value()) || (tag != null && inline)) {
                continue;
            }
            String name = declared[i].getName();
            FieldType field = typeOf(declared[i], version);
            components.add(new Component(i, name, declared[i].getAccessor(), tag == null ? null : tag.value()));
            if (tag == null) {
                fields.add(new Field(name, field));
                shapes.add(field.shape());
            } else if (taggedFields.put(tag.value(), new Field(name, field)) == null) {
                taggedShapes.put(tag.value(), field.shape());
            } else {
                throw new IllegalArgumentException(record + " uses tag " + tag.value() + " twice");
            }
        }
        if (!inline) {
            fields.add(new Field(TAGS, new TaggedFields(taggedFields)));
            shapes.add(new Shape.Tags(record.getSimpleName(), taggedShapes));
        }
        Schema required = new Schema(fields.toArray(Field[]::new));
        schema = nullable ? new NullableSchema(required) : required;
        int sizeMin = nullable ? 1 : shapes.stream().mapToInt(Shape::sizeMin).sum();
        Shape shape =
                new Shape.Struct(record.getSimpleName(), shapes, sizeMin, ObjectSizes.of(record, List.of()), nullable);
        type = new FieldType(schema, shape, this::toStruct, struct -> toRecord((Struct) struct));
    }

    private static FieldType typeOf(RecordComponent component, short version) {
        boolean nullable = component.isAnnotationPresent(Layout.Nullable.class);
        return component.isAnnotationPresent(Layout.Inline.class)
                ? new RecordSchema(component.getType(), version, nullable, true).type
                : FieldType.of(component.getName(), component.getGenericType(), version, nullable);
    }

    /** The value of an absent field. */
    public static Object defaultOf(Class<?> type) {
        if (type.isPrimitive()) {
            return Array.get(Array.newInstance(type, 1), 0);
        }
        return type == List.class ? List.of() : type == Map.class ? Map.of() : null;
    }

    /** A record with the given first components. Of the other required ones, a long is -1 and a string is empty; the rest have their defaults. */
    public Object blank(Object... first) {
        Object[] values = defaults.clone();
        for (Component component : components) {
            if (component.tag() == null
                    && !schema.get(component.name()).def.type.isNullable()) {
                values[component.index()] =
                        BLANKS.getOrDefault(component.accessor().getReturnType(), values[component.index()]);
            }
        }
        System.arraycopy(first, 0, values, 0, first.length);
        return Reflection.call(() -> constructor.newInstance(values));
    }

    FieldType type() {
        return type;
    }

    public byte[] encode(Object record) {
        ByteBuffer buffer = ByteBuffer.allocate(type.sizeOf(record));
        type.write(buffer, record);
        return buffer.array();
    }

    /** Advances the buffer. Bytes from a peer must have passed {@link Shapes}, which bounds the memory that this takes. */
    public Object decode(ByteBuffer buffer) {
        return type.read(buffer);
    }

    private Struct toStruct(Object record) {
        Struct struct = new Struct(schema);
        Map<Integer, Object> tagged = new TreeMap<>();
        for (Component component : components) {
            Object value = Reflection.call(() -> component.accessor().invoke(record));
            if (component.tag() == null) {
                struct.set(component.name(), value);
            } else if (value != null && !value.equals(defaults[component.index()])) {
                tagged.put(component.tag(), value);
            }
        }
        return inline ? struct : struct.set(TAGS, tagged);
    }

    private Object toRecord(Struct struct) {
        Object[] values = defaults.clone();
        for (Component component : components) {
            Object value = component.tag() == null
                    ? struct.get(component.name())
                    : ((Map<?, ?>) struct.get(TAGS)).get(component.tag());
            if (value != null) {
                values[component.index()] = value;
            }
        }
        return Reflection.call(() -> constructor.newInstance(values));
    }
}
