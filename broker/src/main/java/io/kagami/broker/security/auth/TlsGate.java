package io.kagami.broker.security.auth;

import io.kagami.broker.network.Session;
import io.kagami.protocol.Causes;
import io.kagami.protocol.security.ServerTls;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import javax.net.ssl.SSLException;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** Follows the TLS handler. Takes the user from the client certificate, and passes on no data before that has succeeded. */
final class TlsGate extends ChannelInboundHandlerAdapter {
    private static final String MECHANISM = "SSL";

    private final ServerTls tls;
    private final Login login;
    private final boolean loginFollows;
    private boolean open;

    /** @param loginFollows whether SASL or a plug-in determines the principal instead */
    TlsGate(ServerTls tls, Login login, boolean loginFollows) {
        this.tls = tls;
        this.login = login;
        this.loginFollows = loginFollows;
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof SslHandshakeCompletionEvent handshake) {
            if (handshake.isSuccess()) {
                admit(ctx);
            } else if (handshake.cause() instanceof SSLException cause) {
                // The message of NotSslRecordException can quote what the client sent.
                login.fail(
                        MECHANISM,
                        null,
                        cause instanceof NotSslRecordException
                                ? "the client does not use TLS"
                                : Causes.rootMessage(cause));
            }
        }
        ctx.fireUserEventTriggered(event);
    }

    private void admit(ChannelHandlerContext ctx) {
        try {
            if (!loginFollows) {
                login.succeed(new KafkaPrincipal(
                        KafkaPrincipal.USER_TYPE,
                        tls.user(ctx.pipeline().get(SslHandler.class).engine().getSession())
                                .orElse(Session.ANONYMOUS)));
            }
            open = true;
        } catch (IOException | RuntimeException e) {
            login.fail(MECHANISM, null, Causes.rootMessage(e));
            ctx.close();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (open) {
            ctx.fireChannelRead(message);
        } else {
            ReferenceCountUtil.release(message);
            ctx.close();
        }
    }
}
