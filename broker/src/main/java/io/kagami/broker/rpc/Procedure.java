package io.kagami.broker.rpc;

import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * One method that other nodes can call.
 *
 * @param id its name and a hash of its layout, so that nodes whose releases differ in it refuse the call instead of misreading it
 */
record Procedure(String id, Method method, List<ValueCodec> parameters, ValueCodec result) {
    private static final ClassValue<Map<String, Procedure>> BY_NAME = new ClassValue<>() {
        @Override
        protected Map<String, Procedure> computeValue(Class<?> api) {
            return Arrays.stream(api.getMethods())
                    .collect(Collectors.toMap(Method::getName, method -> of(api, method)));
        }
    };

    /** The methods of an interface by name. They must have distinct names and return a CompletionStage. */
    static Map<String, Procedure> of(Class<?> api) {
        return BY_NAME.get(api);
    }

    private static Procedure of(Class<?> api, Method method) {
        if (method.getReturnType() != CompletionStage.class) {
            throw new IllegalArgumentException(method + " does not return a CompletionStage");
        }
        method.setAccessible(true);
        List<ValueCodec> parameters = Arrays.stream(method.getGenericParameterTypes())
                .map(ValueCodec::of)
                .toList();
        ValueCodec result =
                ValueCodec.of(((ParameterizedType) method.getGenericReturnType()).getActualTypeArguments()[0]);
        String layout =
                parameters.stream().map(ValueCodec::schema).collect(Collectors.joining(",")) + ">" + result.schema();
        String id = api.getSimpleName() + "." + method.getName() + "." + Integer.toHexString(layout.hashCode());
        return new Procedure(id, method, parameters, result);
    }
}
