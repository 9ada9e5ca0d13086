package io.kagami.broker.network.rpc;

import static io.kagami.broker.network.rpc.CallMapper.MAPPER;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.util.ByteBufferBackedInputStream;
import io.kagami.protocol.Reflection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/** One method that other nodes can call, with the readers of its arguments and result. */
record Procedure(Method method, List<ObjectReader> parameters, ObjectReader result) {
    private static final Map<Method, Procedure> KNOWN = new ConcurrentHashMap<>();

    static Procedure of(Method method) {
        return KNOWN.computeIfAbsent(
                method,
                any -> new Procedure(
                        method,
                        Arrays.stream(method.getGenericParameterTypes())
                                .map(Procedure::reader)
                                .toList(),
                        reader(((ParameterizedType) method.getGenericReturnType()).getActualTypeArguments()[0])));
    }

    private static ObjectReader reader(Type type) {
        return MAPPER.readerFor(MAPPER.constructType(type));
    }

    /** Encodes a result, or an array of arguments. */
    static ByteBuffer encode(Object value) {
        try {
            return ByteBuffer.wrap(MAPPER.writeValueAsBytes(value));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Ignores surplus arguments, and gives missing ones their defaults. */
    Object[] readArguments(ByteBuffer bytes) throws IOException {
        Object[] arguments = Arrays.stream(method.getParameterTypes())
                .map(CallMapper::absent)
                .toArray();
        try (JsonParser in = MAPPER.createParser(new ByteBufferBackedInputStream(bytes))) {
            boolean any = in.nextToken() == JsonToken.START_ARRAY;
            for (int i = 0; any && i < arguments.length && in.nextToken() != JsonToken.END_ARRAY; i++) {
                arguments[i] = parameters.get(i).readValue(in);
            }
        }
        return arguments;
    }

    Object readResult(ByteBuffer bytes) throws IOException {
        return result.readValue(new ByteBufferBackedInputStream(bytes));
    }

    CompletionStage<?> invoke(Object target, Object[] arguments) {
        method.setAccessible(true);
        return (CompletionStage<?>) Reflection.call(() -> method.invoke(target, arguments));
    }
}
