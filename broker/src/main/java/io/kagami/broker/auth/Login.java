package io.kagami.broker.auth;

import io.kagami.broker.net.Session;
import io.netty.channel.Channel;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/** The deadline and the outcome of one connection's authentication. Used on its event loop. */
final class Login {
    static final long TIMEOUT_MS = 10_000;

    private final Session session;
    private final LoginContext context;
    private final ScheduledFuture<?> deadline;
    private boolean failed;

    Login(Channel channel, Session session, LoginContext context) {
        this.session = session;
        this.context = context;
        this.deadline = channel.eventLoop()
                .schedule(
                        () -> {
                            fail("", null, "not authenticated within " + TIMEOUT_MS + " ms");
                            channel.close();
                        },
                        TIMEOUT_MS,
                        TimeUnit.MILLISECONDS);
        channel.closeFuture().addListener(closed -> deadline.cancel(false));
    }

    void succeed(String user) {
        deadline.cancel(false);
        session.authenticate(user);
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
