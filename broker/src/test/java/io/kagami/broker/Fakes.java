package io.kagami.broker;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Map;

/** Stands in for the large interfaces of which a test needs a few getters. */
public final class Fakes {
    private Fakes() {}

    /** @param results by method name; all other methods return null */
    public static <T> T fake(Class<T> type, Map<String, Object> results) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (self, method, args) -> results.get(method.getName())));
    }

    /** @param results by method name; all other methods are those of the real object */
    public static <T> T overriding(Class<T> type, T real, Map<String, Object> results) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (self, method, args) -> {
            try {
                return results.containsKey(method.getName())
                        ? results.get(method.getName())
                        : method.invoke(real, args);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        }));
    }
}
