package io.kagami.broker.network.rpc;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.ContextualDeserializer;
import com.fasterxml.jackson.databind.deser.DeserializationProblemHandler;
import com.fasterxml.jackson.databind.deser.std.StringDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.fasterxml.jackson.dataformat.smile.SmileGenerator;
import com.fasterxml.jackson.dataformat.smile.databind.SmileMapper;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.PartitionState;
import io.kagami.protocol.LongNames;
import io.kagami.protocol.codec.RecordSchema;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.Uuid;

/**
 * Configures Jackson for arguments and results, which are sent in Smile, its binary JSON. The bytes name fields but no class, so a sender cannot
 * choose what is instantiated. Unknown fields are skipped, and sets and maps keep their order.
 */
final class CallMapper {
    private static final TypeFactory TYPES = TypeFactory.defaultInstance();

    static final ObjectMapper MAPPER = SmileMapper.builder()
            .disable(SmileGenerator.Feature.ENCODE_BINARY_AS_7BIT)
            .enable(SmileGenerator.Feature.LENIENT_UTF_ENCODING)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .visibility(PropertyAccessor.IS_GETTER, Visibility.NONE)
            .addHandler(new UnknownConstants())
            .addModule(conversions())
            .build();

    /** A map is sent as a list of these, because its keys may be records. */
    record Pair<K, V>(K key, V value) {}

    private CallMapper() {}

    /** The value of a field or an argument that the sender's release lacks. */
    static Object absent(Class<?> type) {
        return type == Optional.class ? Optional.empty() : type == Set.class ? Set.of() : RecordSchema.defaultOf(type);
    }

    private static SimpleModule conversions() {
        return new SimpleModule()
                .addSerializer(Uuid.class, writing(Object::toString))
                .addSerializer(Optional.class, writing(optional -> ((Optional<?>) optional).orElse(null)))
                .addSerializer(Map.class, writing(map -> toPairs((Map<?, ?>) map)))
                .addSerializer(PartitionState.class, writing(state -> EncodedState.of((PartitionState) state)))
                .addDeserializer(PartitionState.class, reading(EncodedState.class, EncodedState::decode))
                .addDeserializer(String.class, fromText(LongNames::share))
                .addSerializer(Flag.class, writing(flag -> ((Flag) flag).name()))
                .addDeserializer(Flag.class, fromText(Flag::named))
                .addDeserializer(Uuid.class, fromText(Uuid::fromString))
                .addDeserializer(Optional.class, new Container<>(type -> type.containedType(0), Optional::ofNullable))
                .addDeserializer(List.class, new Container<>(CallMapper::elements, list -> (List<?>) list))
                .addDeserializer(
                        Set.class, new Container<>(CallMapper::elements, list -> new LinkedHashSet<>((List<?>) list)))
                .addDeserializer(Map.class, new Container<>(CallMapper::elements, list -> toMap((List<?>) list)));
    }

    private static JavaType elements(JavaType type) {
        JavaType element = type.isMapLikeType()
                ? TYPES.constructParametricType(Pair.class, type.getKeyType(), type.getContentType())
                : type.getContentType();
        return TYPES.constructCollectionType(ArrayList.class, element);
    }

    private static List<?> toPairs(Map<?, ?> map) {
        return map.entrySet().stream()
                .map(entry -> new Pair<>(entry.getKey(), entry.getValue()))
                .toList();
    }

    private static Map<?, ?> toMap(List<?> pairs) {
        Map<Object, Object> map = new LinkedHashMap<>();
        pairs.forEach(pair -> map.put(((Pair<?, ?>) pair).key(), ((Pair<?, ?>) pair).value()));
        return map;
    }

    private static <T> JsonSerializer<T> writing(UnaryOperator<Object> convert) {
        return new JsonSerializer<>() {
            @Override
            public void serialize(T value, JsonGenerator out, SerializerProvider provider) throws IOException {
                provider.defaultSerializeValue(convert.apply(value), out);
            }
        };
    }

    private static <S, T> JsonDeserializer<T> reading(Class<S> sent, Function<S, T> convert) {
        return new JsonDeserializer<>() {
            @Override
            public T deserialize(JsonParser in, DeserializationContext context) throws IOException {
                return convert.apply(context.readValue(in, sent));
            }
        };
    }

    private static <T> JsonDeserializer<T> fromText(Function<String, T> convert) {
        return new JsonDeserializer<>() {
            @Override
            public T deserialize(JsonParser in, DeserializationContext context) throws IOException {
                return convert.apply(StringDeserializer.instance.deserialize(in, context));
            }
        };
    }

    /** Reads a generic container as the type that was sent for it. Jackson calls {@link #createContextual} for each declared type. */
    private static final class Container<T> extends JsonDeserializer<T> implements ContextualDeserializer {
        private final UnaryOperator<JavaType> sentType;
        private final Function<Object, T> convert;
        private Class<?> declared;
        private JsonDeserializer<Object> sent;

        Container(UnaryOperator<JavaType> sentType, Function<Object, T> convert) {
            this.sentType = sentType;
            this.convert = convert;
        }

        @Override
        public Container<T> createContextual(DeserializationContext context, BeanProperty property)
                throws JsonMappingException {
            Container<T> typed = new Container<>(sentType, convert);
            typed.declared = context.getContextualType().getRawClass();
            typed.sent = context.findContextualValueDeserializer(sentType.apply(context.getContextualType()), property);
            return typed;
        }

        @Override
        public T deserialize(JsonParser in, DeserializationContext context) throws IOException {
            return convert.apply(sent.deserialize(in, context));
        }

        @Override
        public T getNullValue(DeserializationContext context) {
            return declared == Optional.class ? convert.apply(null) : null;
        }

        @Override
        public Object getAbsentValue(DeserializationContext context) {
            return absent(declared);
        }

        @Override
        public boolean isCachable() {
            return true;
        }
    }

    /** Reads a later release's constant as UNKNOWN. An enum without that constant, such as a command's options, must not be guessed at. */
    private static final class UnknownConstants extends DeserializationProblemHandler {
        @Override
        public Object handleWeirdStringValue(DeserializationContext context, Class<?> type, String text, String why) {
            for (Object constant : type.isEnum() ? type.getEnumConstants() : new Object[0]) {
                if (((Enum<?>) constant).name().equals("UNKNOWN")) {
                    return constant;
                }
            }
            return NOT_HANDLED;
        }
    }
}
