package io.kagami.broker.auth;

import io.kagami.protocol.security.LoginPlugins;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Threads for what would block an event loop: some reload certificates, and separate pools verify logins. They start on first use. */
final class AuthLoop implements AutoCloseable {
    private static final int THREADS = 4;

    private final ScheduledExecutorService threads =
            Executors.newScheduledThreadPool(THREADS, new DefaultThreadFactory("auth-loop", true));
    private final List<LoginPool> pools = new CopyOnWriteArrayList<>();
    private final LoginPlugins plugins;
    private final int pluginThreads;

    AuthLoop(LoginPlugins plugins, int pluginThreads) {
        this.plugins = plugins;
        this.pluginThreads = pluginThreads;
    }

    /** Built-in mechanisms compute, whereas plug-ins mostly wait for a server. */
    LoginPool newPool(String name, boolean callsPlugin) {
        LoginPool pool = callsPlugin
                ? new LoginPool(name, pluginThreads, Login.TIMEOUT_MS, plugins.classLoader())
                : new LoginPool(name, THREADS, Login.TIMEOUT_MS, AuthLoop.class.getClassLoader());
        pools.add(pool);
        return pool;
    }

    void every(long intervalMs, Runnable task) {
        threads.scheduleWithFixedDelay(task, intervalMs, intervalMs, TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
        threads.shutdown();
        pools.forEach(LoginPool::close);
    }
}
