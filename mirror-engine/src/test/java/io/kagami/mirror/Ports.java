package io.kagami.mirror;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.function.Function;

/** Builds fakes of the engine's interfaces. */
public final class Ports {
    private Ports() {}

    /** Implements one method of the interface, and keeps its default methods. */
    public static <T> T port(Class<T> type, String name, Function<Object[], Object> body) {
        return port(type, Map.of(name, body));
    }

    public static <T> T port(Class<T> type, Map<String, Function<Object[], Object>> methods) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> methods.containsKey(method.getName())
                        ? methods.get(method.getName()).apply(arguments)
                        : InvocationHandler.invokeDefault(proxy, method, arguments)));
    }
}
