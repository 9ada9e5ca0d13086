package io.kagami.broker.monitoring.metrics;

import io.kagami.protocol.PrivateMessage;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Message;

/** Finds the error codes at all levels of a response. Produce and Fetch are read directly, the other APIs by reflection. Thread-safe. */
final class ErrorCodes {
    interface Sink {
        void accept(short code);
    }

    /** The fields of a structure that hold an error code, and those that can hold nested structures. */
    private record Layout(List<Field> codes, List<Field> nested) {}

    private static final ClassValue<Layout> LAYOUTS = new ClassValue<>() {
        @Override
        protected Layout computeValue(Class<?> type) {
            return layout(type);
        }
    };

    private ErrorCodes() {}

    /** Passes each code other than NONE to the sink, once per occurrence. */
    static void find(ApiMessage response, Sink sink) {
        if (response instanceof ProduceResponseData produce) {
            for (ProduceResponseData.TopicProduceResponse topic : produce.responses()) {
                for (ProduceResponseData.PartitionProduceResponse partition : topic.partitionResponses()) {
                    report(partition.errorCode(), sink);
                }
            }
        } else if (response instanceof FetchResponseData fetch) {
            report(fetch.errorCode(), sink);
            for (FetchResponseData.FetchableTopicResponse topic : fetch.responses()) {
                for (FetchResponseData.PartitionData partition : topic.partitions()) {
                    report(partition.errorCode(), sink);
                }
            }
        } else {
            walk(response instanceof PrivateMessage message ? message.body() : response, sink);
        }
    }

    private static void report(short code, Sink sink) {
        if (code != 0) {
            sink.accept(code);
        }
    }

    private static void walk(Object value, Sink sink) {
        if (value instanceof Collection<?> elements) {
            for (Object element : elements) {
                walk(element, sink);
            }
        } else if (value != null) {
            Layout layout = LAYOUTS.get(value.getClass());
            try {
                for (Field field : layout.codes()) {
                    report(field.getShort(value), sink);
                }
                for (Field field : layout.nested()) {
                    walk(field.get(value), sink);
                }
            } catch (IllegalAccessException e) {
                throw new IllegalStateException("a field of the layout is not accessible", e);
            }
        }
    }

    private static Layout layout(Class<?> type) {
        Layout layout = new Layout(new ArrayList<>(), new ArrayList<>());
        for (Field field : isStructure(type) ? type.getDeclaredFields() : new Field[0]) {
            boolean code = field.getType() == short.class && field.getName().matches("errorCode|.*ErrorCode");
            if (!Modifier.isStatic(field.getModifiers()) && (code || isNested(field))) {
                field.setAccessible(true);
                (code ? layout.codes() : layout.nested()).add(field);
            }
        }
        return layout;
    }

    private static boolean isNested(Field field) {
        if (!Collection.class.isAssignableFrom(field.getType())) {
            return isStructure(field.getType());
        }
        // Kafka generates a collection class without type parameters for each keyed structure.
        return !(field.getGenericType() instanceof ParameterizedType list)
                || (list.getActualTypeArguments()[0] instanceof Class<?> element && isStructure(element));
    }

    private static boolean isStructure(Class<?> type) {
        return Message.class.isAssignableFrom(type)
                || (type.isRecord() && type.getPackageName().equals(PrivateMessage.class.getPackageName()));
    }
}
