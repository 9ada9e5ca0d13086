package io.kagami.it.limits;

import io.kagami.protocol.Api;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.codec.Messages;
import io.kagami.protocol.codec.RecordSchema;
import java.lang.reflect.ParameterizedType;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;

/**
 * Builds the frame of a request from its schema: Kafka's, or the record of a private API. It avoids Kafka's message classes, whose collections
 * are too slow for equal keys. A field is named by its path, such as {@code /topics/partition_indexes}.
 */
final class RequestGenerator {
    private final RequestValues values;

    private RequestGenerator(RequestValues values) {
        this.values = values;
    }

    /** Without the length prefix. */
    static byte[] frame(Api api, short version, RequestValues values) {
        RequestHeaderData header = new RequestHeaderData()
                .setRequestApiKey(api.key())
                .setRequestApiVersion(version)
                .setClientId("generated");
        ByteBuffer head = MessageUtil.toByteBufferAccessor(header, Messages.requestHeaderVersion(api.key(), version))
                .buffer();
        byte[] body = new RequestGenerator(values).body(api, version);
        return ByteBuffer.allocate(head.remaining() + body.length)
                .put(head)
                .put(body)
                .array();
    }

    private byte[] body(Api api, short version) {
        PrivateApi own = PrivateApi.find(api.key());
        if (own != null) {
            return RecordSchema.of(own.requestType(), version).encode(record("", own.requestType()));
        }
        Struct struct = struct("", ApiMessageType.fromApiKey(api.key()).requestSchemas()[version]);
        ByteBuffer bytes = ByteBuffer.allocate(struct.sizeOf());
        struct.writeTo(bytes);
        return bytes.array();
    }

    private Struct struct(String path, Schema schema) {
        Struct struct = new Struct(schema);
        for (BoundField field : schema.fields()) {
            struct.set(field, kafkaValue(path + "/" + field.def.name, field.def.type));
        }
        return struct;
    }

    private Object kafkaValue(String path, Type type) {
        if (type instanceof TaggedFields tagged) {
            Map<Integer, Object> fields = new TreeMap<>();
            tagged.fields().forEach((tag, field) -> fields.put(tag, kafkaValue(path + "/" + field.name, field.type)));
            return fields;
        } else if (type.isNullable() && values.isNull(path)) {
            return null;
        } else if (type instanceof Schema schema) {
            return struct(path, schema);
        } else if (type.isArray()) {
            return values.array(
                            path, () -> kafkaValue(path, type.arrayElementType().orElseThrow()))
                    .toArray();
        }
        String kind = type.toString();
        return switch (kind.substring(kind.lastIndexOf('_') + 1)) {
            case "BOOLEAN" -> values.flag(path);
            case "INT8" -> (byte) values.number(path, Byte.MAX_VALUE);
            case "INT16" -> (short) values.number(path, Short.MAX_VALUE);
            case "INT32", "UINT16" -> (int) values.number(path, Integer.MAX_VALUE);
            case "INT64" -> values.number(path, Long.MAX_VALUE);
            case "FLOAT64" -> (double) values.number(path, Long.MAX_VALUE);
            case "UUID" -> values.id(path);
            case "STRING" -> values.text(path);
            case "BYTES" -> values.bytes();
            case "RECORDS" -> values.records();
            default -> throw new AssertionError("No generator for " + kind + " at " + path);
        };
    }

    private Object record(String path, Class<?> type) {
        return RecordSchema.of(type, (short) 0)
                .blank(Arrays.stream(type.getRecordComponents())
                        .map(field -> privateValue(path + "/" + field.getName(), field.getGenericType()))
                        .toArray());
    }

    private Object privateValue(String path, java.lang.reflect.Type type) {
        if (type instanceof ParameterizedType generic) {
            return generic.getRawType().equals(Map.class)
                    ? values.mirrorConfigs(path)
                    : values.array(path, () -> privateValue(path, generic.getActualTypeArguments()[0]));
        }
        Class<?> plain = (Class<?>) type;
        if (plain.isEnum()) {
            Object[] constants = plain.getEnumConstants();
            return constants[Math.floorMod(values.number(path, Integer.MAX_VALUE), constants.length)];
        }
        return switch (plain.isRecord() ? "record" : plain.getSimpleName()) {
            case "record" -> record(path, plain);
            case "boolean" -> values.flag(path);
            case "short" -> (short) values.number(path, Short.MAX_VALUE);
            case "int", "Integer" -> (int) values.number(path, Integer.MAX_VALUE);
            case "long" -> values.number(path, Long.MAX_VALUE);
            case "Long" -> values.isNull(path) ? null : values.number(path, Long.MAX_VALUE);
            case "Uuid" -> values.id(path);
            case "String" -> values.text(path);
            case "ByteBuffer" -> values.bytes();
            default -> throw new AssertionError("No generator for " + type + " at " + path);
        };
    }
}
