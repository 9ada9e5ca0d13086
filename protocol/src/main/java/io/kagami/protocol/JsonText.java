package io.kagami.protocol;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.core.util.DefaultIndenter;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Writes records, maps, lists and plain values as JSON, and reads JSON as maps, lists, strings, longs, doubles, booleans and null. A record's components
 * are the keys of its object, so renaming one changes the output.
 *
 * <p>It uses Jackson's streaming API. An {@code ObjectMapper} would add 0.2 s to a command's start. jackson-jr would add 0.03 s, but can neither leave out
 * a single key nor inline a record, and reads a missing offset as 0.
 */
public final class JsonText {
    private static final int DEPTH_MAX = 64;
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .enable(JsonWriteFeature.ESCAPE_NON_ASCII)
            .disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE)
            .streamReadConstraints(
                    StreamReadConstraints.builder().maxNestingDepth(DEPTH_MAX).build())
            .build();

    private static final JsonFactory READABLE = JsonFactory.builder()
            .disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE)
            .enable(StreamWriteFeature.STRICT_DUPLICATE_DETECTION)
            .build();
    private static final DefaultIndenter INDENT = new DefaultIndenter("  ", "\n");
    private static final DefaultPrettyPrinter LAYOUT = new DefaultPrettyPrinter(Separators.createDefaultInstance()
                    .withObjectFieldValueSpacing(Separators.Spacing.AFTER)
                    .withObjectEmptySeparator("")
                    .withArrayEmptySeparator(""))
            .withObjectIndenter(INDENT)
            .withArrayIndenter(INDENT);

    private static final ClassValue<List<Member>> MEMBERS = new ClassValue<>() {
        @Override
        protected List<Member> computeValue(Class<?> type) {
            return Stream.of(type.getRecordComponents()).map(Member::of).toList();
        }
    };

    /** The key is left out if the component is null, an empty list, {@link Emptiable empty}, or a primitive that is 0 or false. */
    @Retention(RetentionPolicy.RUNTIME)
    @Target(ElementType.RECORD_COMPONENT)
    public @interface IfSet {}

    /** The component is a record whose keys belong to the enclosing object. If it is null, they are left out. */
    @Retention(RetentionPolicy.RUNTIME)
    @Target(ElementType.RECORD_COMPONENT)
    public @interface Inline {}

    public interface Emptiable {
        boolean isEmpty();
    }

    private record Member(Method accessor, boolean ifSet, boolean inline) {
        static Member of(RecordComponent component) {
            Method accessor = component.getAccessor();
            accessor.setAccessible(true);
            return new Member(
                    accessor, component.isAnnotationPresent(IfSet.class), component.isAnnotationPresent(Inline.class));
        }

        boolean isUnset(Object value) {
            return switch (value) {
                case null -> true;
                case List<?> list -> list.isEmpty();
                case Emptiable other -> other.isEmpty();
                case Boolean flag -> isPrimitive() && !flag;
                case Number number -> isPrimitive() && number.doubleValue() == 0;
                default -> false;
            };
        }

        private boolean isPrimitive() {
            return accessor.getReturnType().isPrimitive();
        }
    }

    private JsonText() {}

    /** Returns printable ASCII. Map order is kept, and values of other types are written as strings. */
    public static String write(Object value) {
        // DEL is the only control character that Jackson does not escape.
        return write(value, FACTORY, null).replace("\177", "\\u007f");
    }

    /** As {@link #write}, for people: it has a line for each key, and keeps letters beyond ASCII. */
    public static String indented(Object value) {
        return write(value, READABLE, LAYOUT.createInstance());
    }

    private static String write(Object value, JsonFactory factory, DefaultPrettyPrinter layout) {
        StringWriter text = new StringWriter();
        try (JsonGenerator out = factory.createGenerator(text)) {
            writeValue(out.setPrettyPrinter(layout), value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    /** @throws IllegalArgumentException with the position, if the text is not exactly one JSON value */
    public static Object read(String text) {
        try (JsonParser in = FACTORY.createParser(text)) {
            return readDocument(in);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void writeValue(JsonGenerator out, Object value) throws IOException {
        if (value instanceof Map<?, ?> map) {
            out.writeStartObject();
            for (Map.Entry<?, ?> entry : map.entrySet()) {
                out.writeFieldName(String.valueOf(entry.getKey()));
                writeValue(out, entry.getValue());
            }
            out.writeEndObject();
        } else if (value instanceof List<?> list) {
            out.writeStartArray();
            for (Object element : list) {
                writeValue(out, element);
            }
            out.writeEndArray();
        } else if (value instanceof Record record) {
            out.writeStartObject();
            writeMembers(out, record);
            out.writeEndObject();
        } else if (value == null || value instanceof Boolean || value instanceof Number) {
            out.writeObject(value);
        } else {
            out.writeString(value.toString());
        }
    }

    private static void writeMembers(JsonGenerator out, Record record) throws IOException {
        for (Member member : MEMBERS.get(record.getClass())) {
            Object value = Reflection.call(() -> member.accessor().invoke(record));
            if (member.inline()) {
                if (value != null) {
                    writeMembers(out, (Record) value);
                }
            } else if (!member.ifSet() || !member.isUnset(value)) {
                out.writeFieldName(member.accessor().getName());
                writeValue(out, value);
            }
        }
    }

    private static Object readDocument(JsonParser in) throws IOException {
        try {
            if (in.nextToken() == null) {
                throw new JsonParseException(in, "the text is empty");
            }
            Object value = readValue(in);
            if (in.nextToken() != null) {
                throw new JsonParseException(in, "unexpected content after the value");
            }
            return value;
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(
                    "invalid JSON at position " + in.currentLocation().getCharOffset() + ": "
                            + Printable.text(e.getOriginalMessage()),
                    e);
        }
    }

    private static Object readValue(JsonParser in) throws IOException {
        return switch (in.currentToken()) {
            case START_OBJECT -> readObject(in);
            case START_ARRAY -> readArray(in);
            case VALUE_STRING -> in.getText();
            case VALUE_NUMBER_INT -> in.getLongValue();
            case VALUE_NUMBER_FLOAT -> in.getDoubleValue();
            case VALUE_TRUE, VALUE_FALSE -> in.getBooleanValue();
            case VALUE_NULL -> null;
            default -> throw new JsonParseException(in, "expected a value");
        };
    }

    private static Map<String, Object> readObject(JsonParser in) throws IOException {
        Map<String, Object> map = new LinkedHashMap<>();
        while (in.nextToken() != JsonToken.END_OBJECT) {
            String name = in.currentName();
            in.nextToken();
            map.put(name, readValue(in));
        }
        return map;
    }

    private static List<Object> readArray(JsonParser in) throws IOException {
        List<Object> list = new ArrayList<>();
        while (in.nextToken() != JsonToken.END_ARRAY) {
            list.add(readValue(in));
        }
        return list;
    }
}
