package io.kagami.broker.metadata;

import io.kagami.log.disk.DiskWatch;
import io.kagami.raft.store.RaftStore;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;

/**
 * Shows each operation of the Raft store to the {@link DiskWatch} as one call. A node whose metadata disk hangs applies no change, so it must
 * not keep its leaderships.
 */
record WatchedStore(RaftStore store, Path directory, DiskWatch watch) implements InvocationHandler {
    static RaftStore of(RaftStore store, Path directory, DiskWatch watch) {
        return (RaftStore) Proxy.newProxyInstance(
                RaftStore.class.getClassLoader(),
                new Class<?>[] {RaftStore.class},
                new WatchedStore(store, directory, watch));
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        try {
            return watch.call("metadata log access", directory, () -> method.invoke(store, arguments));
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
