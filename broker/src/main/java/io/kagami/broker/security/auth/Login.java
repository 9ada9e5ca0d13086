package io.kagami.broker.security.auth;

import io.kagami.broker.network.CloseConnection;
import io.kagami.broker.network.Session;
import io.netty.channel.Channel;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** The deadline and the outcome of one connection's authentication. Used on its event loop. */
final class Login {
    static final long TIMEOUT_MS = 10_000;

    private final Channel channel;
    private final Session session;
    private final LoginContext context;
    private final ScheduledFuture<?> deadline;
    private boolean failed;
    private CompletableFuture<?> pending;

    Login(Channel channel, Session session, LoginContext context) {
        this.session = session;
        this.context = context;
        this.channel = channel;
        this.deadline = newDeadline();
        channel.closeFuture().addListener(closed -> {
            deadline.cancel(false);
            if (pending != null) {
                pending.completeExceptionally(new CloseConnection("the connection ended during the login"));
            }
        });
    }

    private ScheduledFuture<?> newDeadline() {
        return channel.eventLoop()
                .schedule(
                        () -> abort(
                                pending == null || pending.isDone()
                                        ? "not authenticated within " + TIMEOUT_MS + " ms"
                                        : "not verified within " + TIMEOUT_MS
                                                + " ms; check the plug-in and the identity provider"),
                        TIMEOUT_MS,
                        TimeUnit.MILLISECONDS);
    }

    /** Clients retry after a disconnect, but not after an authentication error. */
    private void abort(String reason) {
        fail("", null, reason);
        channel.close();
    }

    /** Runs a step that can block. If the connection ends first, the step is dropped and fails with {@link CloseConnection}. */
    <T> CompletableFuture<T> runOn(LoginPool pool, int tokenBytes, Supplier<T> step) {
        Optional<CompletableFuture<T>> result = pool.submit(tokenBytes, step);
        if (result.isEmpty()) {
            abort("too many logins are waiting");
            return CompletableFuture.failedFuture(new CloseConnection("too many logins are waiting"));
        }
        pending = result.get();
        // A re-authentication has no other deadline.
        ScheduledFuture<?> timeout = newDeadline();
        return result.get().whenComplete((value, failure) -> timeout.cancel(false));
    }

    void succeed(KafkaPrincipal principal) {
        deadline.cancel(false);
        session.authenticate(principal);
    }

    /** Audits the first failure. The caller closes the connection. */
    void fail(String mechanism, String claimedUser, String reason) {
        if (!failed) {
            failed = true;
            context.failures().increment();
            context.audit().loginFailed(session, mechanism, claimedUser, reason);
        }
    }
}
