package io.kagami.suites.standin;

import java.lang.reflect.Method;
import java.util.concurrent.Callable;
import net.bytebuddy.implementation.bind.annotation.AllArguments;
import net.bytebuddy.implementation.bind.annotation.Origin;
import net.bytebuddy.implementation.bind.annotation.RuntimeType;
import net.bytebuddy.implementation.bind.annotation.SuperCall;
import net.bytebuddy.implementation.bind.annotation.This;

/** What the methods of Kafka's two server classes call. It names none of Kafka's classes, because those must not load while they are patched. */
public final class StandIn {
    private StandIn() {}

    @RuntimeType
    public static Object intercept(
            @This Object server,
            @Origin Method method,
            @AllArguments Object[] arguments,
            @SuperCall Callable<?> original)
            throws Exception {
        String name = method.getName().replace("_", "");
        return switch (name) {
            case "sharedServer", "config", "bootstrapMetadata" -> original.call();
            default -> new Server(server).answer(name, method.getReturnType(), arguments, original);
        };
    }
}
