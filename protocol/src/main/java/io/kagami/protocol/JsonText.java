package io.kagami.protocol;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Converts between single-line JSON and maps, lists, strings, longs, doubles, booleans and null. It uses Jackson's streaming API,
 * because the broker reads the ledger at startup and loading databind would delay that.
 */
public final class JsonText {
    private static final int DEPTH_MAX = 64;
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .enable(JsonWriteFeature.ESCAPE_NON_ASCII)
            .disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE)
            .streamReadConstraints(
                    StreamReadConstraints.builder().maxNestingDepth(DEPTH_MAX).build())
            .build();

    private JsonText() {}

    /** Returns printable ASCII. Map order is kept, and values of other types are written as strings. */
    public static String write(Object value) {
        StringWriter text = new StringWriter();
        try (JsonGenerator out = FACTORY.createGenerator(text)) {
            writeValue(out, value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        // DEL is the only control character that Jackson does not escape.
        return text.toString().replace("\177", "\\u007f");
    }

    /** @throws IllegalArgumentException with the position, if the text is not exactly one JSON value */
    public static Object read(String text) {
        try (JsonParser in = FACTORY.createParser(text)) {
            return readDocument(in);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** For callers that need another layout. */
    public static void writeValue(JsonGenerator out, Object value) throws IOException {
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
        } else if (value == null || value instanceof Boolean || value instanceof Number) {
            out.writeObject(value);
        } else {
            out.writeString(value.toString());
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
