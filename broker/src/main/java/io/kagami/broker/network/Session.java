package io.kagami.broker.network;

import io.kagami.protocol.platform.Platform;
import java.net.InetSocketAddress;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** What is known of one client connection. */
public final class Session {
    /** The user of a client that has not authenticated. */
    public static final String ANONYMOUS = "ANONYMOUS";

    private final InetSocketAddress peer;
    private final String listener;
    private volatile boolean onControllerListener;
    private final Executor executor;
    private volatile boolean closed;
    private Runnable onClose;
    private volatile KafkaPrincipal principal = KafkaPrincipal.ANONYMOUS;
    private volatile Supplier<Access> access = () -> Access.UNRESTRICTED;
    private volatile boolean loginPending;
    private volatile boolean broker;
    private volatile Runnable onRecognized = () -> {};
    private volatile boolean throttled;
    private long throttledUntilNanos;
    private volatile QuotaAccount quotaAccount;
    private volatile ObjIntConsumer<Runnable> deferrals;

    public Session(InetSocketAddress peer, String listener) {
        this(peer, listener, Runnable::run);
    }

    /** @param executor the connection's I/O thread */
    public Session(InetSocketAddress peer, String listener, Executor executor) {
        this.peer = peer;
        this.listener = listener;
        this.executor = executor;
    }

    public InetSocketAddress peer() {
        return peer;
    }

    public String listener() {
        return listener;
    }

    /** Where a handler goes on after it waited for something; the connection's I/O thread. */
    public Executor executor() {
        return executor;
    }

    /** True once the connection is gone: what still waits for it may give up. */
    public boolean closed() {
        return closed;
    }

    /** Called by the dispatcher when the connection has ended. */
    public void close() {
        closed = true;
        if (quotaAccount != null) {
            quotaAccount.close();
        }
        if (onClose != null) {
            onClose.run();
        }
    }

    /** Replaces the previous action. On the connection's I/O thread, where it runs too, possibly more than once. */
    public void onClose(Runnable action) {
        onClose = action;
        if (closed) {
            action.run();
        }
    }

    /** The principal's name without its type. As in Kafka, it selects the quotas. */
    public String user() {
        return principal.getName();
    }

    /** {@code TYPE:NAME}, which identifies the client. */
    public String principal() {
        return principal.toString();
    }

    public void authenticate(KafkaPrincipal authenticated) {
        principal = authenticated;
        loginPending = false;
    }

    /** Called for a connection that must log in with SASL. */
    public void requireLogin() {
        loginPending = true;
    }

    public boolean loginPending() {
        return loginPending;
    }

    /** Whether the client is another broker of this cluster, to which neither quotas nor connection limits apply. */
    public boolean isBroker() {
        return broker;
    }

    /** On the connection's I/O thread. */
    public void recognizeAsBroker() {
        if (!broker && !closed) {
            broker = true;
            onRecognized.run();
        }
    }

    void onRecognized(Runnable action) {
        onRecognized = action;
    }

    /** Whether the client addresses this node as a controller, as with {@code --bootstrap-controller}. */
    public boolean isOnControllerListener() {
        return onControllerListener;
    }

    public void markAsOnControllerListener() {
        onControllerListener = true;
    }

    /** What the client may do according to the current ACLs. */
    public Access access() {
        return access.get();
    }

    public void restrict(Supplier<Access> current) {
        access = current;
    }

    /** Null until a quota has applied to a request of this connection. */
    public QuotaAccount quotaAccount() {
        return quotaAccount;
    }

    public void quotaAccount(QuotaAccount account) {
        quotaAccount = account;
    }

    /** See {@link QuotaAccount#fetchQuota}. */
    public IntPredicate fetchQuota() {
        return quotaAccount == null ? QuotaAccount.UNLIMITED : quotaAccount.fetchQuota();
    }

    /**
     * Postpones the request that is being started, and all later ones. The action runs once on the I/O thread: after the delay, or as soon as the
     * connection has ended.
     */
    public void defer(int ms, Runnable resume) {
        deferrals.accept(resume, ms);
    }

    void onDeferral(ObjIntConsumer<Runnable> scheduler) {
        deferrals = scheduler;
    }

    /** Holds back the connection's next request for at least this long. */
    public synchronized void throttle(int ms) {
        long nanos = Math.max(throttleNanos(), TimeUnit.MILLISECONDS.toNanos(ms));
        throttledUntilNanos = Platform.nanoTime() + nanos;
        throttled = true;
    }

    /** The remaining throttle time, or 0. */
    long throttleNanos() {
        if (!throttled) {
            return 0;
        }
        synchronized (this) {
            long remaining = Math.max(0, throttledUntilNanos - Platform.nanoTime());
            throttled = remaining > 0;
            return remaining;
        }
    }

    @Override
    public String toString() {
        return peer + " on " + listener;
    }
}
