package io.kagami.broker.security.auth;

import io.kagami.protocol.security.LoginPlugins;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The pools that verify logins, which would block an event loop. They start on first use. */
final class LoginPools implements AutoCloseable {
    private static final int THREADS = 4;

    private final List<LoginPool> pools = new CopyOnWriteArrayList<>();
    private final LoginPlugins plugins;
    private final int pluginThreads;

    LoginPools(LoginPlugins plugins, int pluginThreads) {
        this.plugins = plugins;
        this.pluginThreads = pluginThreads;
    }

    /** Built-in mechanisms compute, whereas plug-ins mostly wait for a server. */
    LoginPool newPool(String name, boolean callsPlugin) {
        LoginPool pool = callsPlugin
                ? new LoginPool(name, pluginThreads, Login.TIMEOUT_MS, plugins.classLoader())
                : new LoginPool(name, THREADS, Login.TIMEOUT_MS, LoginPools.class.getClassLoader());
        pools.add(pool);
        return pool;
    }

    @Override
    public void close() {
        pools.forEach(LoginPool::close);
    }
}
