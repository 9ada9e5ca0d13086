package io.kagami.mirror;

import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.ports.BrokerPorts;
import io.kagami.mirror.ports.FailoverStore;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalGroups;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.function.Function;

/** Builds fakes of the engine's interfaces. */
public final class Ports {
    private Ports() {}

    /** A mirror named "m" without settings and meters. */
    public static MirrorContext context(
            MirrorExecutor loop, LocalCluster cluster, LocalGroups groups, FailoverStore failovers) {
        return new MirrorContext(
                "m",
                null,
                loop,
                new BrokerPorts(null, cluster, null, null, groups, null, null, null, failovers, null, null, null),
                null);
    }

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
