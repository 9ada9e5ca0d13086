package io.kagami.broker.security.auth;

import io.kagami.protocol.Causes;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.security.auth.AuthenticationContext;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** Holds the frames of a connection without SASL until a plug-in has built its principal. Used on the event loop. */
final class PrincipalGate extends ChannelInboundHandlerAdapter {
    private final Login login;
    private final LoginPool pool;
    private final Function<AuthenticationContext, KafkaPrincipal> builder;
    private final Supplier<AuthenticationContext> connection;
    private final Queue<ByteBuf> held = new ArrayDeque<>();

    /** @param connection called for the first frame, and so after the TLS handshake */
    PrincipalGate(
            Login login,
            LoginPool pool,
            Function<AuthenticationContext, KafkaPrincipal> builder,
            Supplier<AuthenticationContext> connection) {
        this.login = login;
        this.pool = pool;
        this.builder = builder;
        this.connection = connection;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object frame) {
        held.add((ByteBuf) frame);
        if (held.size() > 1) {
            // Reading goes on after the first frame, to notice a disconnect. The dispatcher resumes it.
            ctx.channel().config().setAutoRead(false);
            return;
        }
        AuthenticationContext context = connection.get();
        login.runOn(pool, 0, () -> builder.apply(context))
                .whenCompleteAsync(
                        (principal, failure) -> {
                            if (failure != null) {
                                login.fail(context.securityProtocol().name, null, Causes.rootMessage(failure));
                                ctx.close();
                            } else if (ctx.channel().isActive()) {
                                login.succeed(principal);
                                open(ctx);
                            }
                        },
                        ctx.executor());
    }

    private void open(ChannelHandlerContext ctx) {
        while (!held.isEmpty()) {
            ctx.fireChannelRead(held.remove());
        }
        ctx.pipeline().remove(this);
        ctx.fireChannelReadComplete();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        // The dispatcher has received nothing, and must not resume reading.
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        held.forEach(ByteBuf::release);
        held.clear();
    }
}
