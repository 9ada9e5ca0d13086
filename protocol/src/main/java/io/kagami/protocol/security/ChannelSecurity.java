package io.kagami.protocol.security;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.util.function.Consumer;

/** What one connection needs to secure its channel. No method blocks. */
public final class ChannelSecurity {
    static final ChannelSecurity PLAINTEXT = new ChannelSecurity(null, null, null, null);

    private final SecuritySettings settings;
    private final TlsContext contexts;
    private final SslContext tls;
    private final SaslLogin login;
    private final Consumer<SslHandler> observer;

    ChannelSecurity(SecuritySettings settings, TlsContext contexts, SaslLogin login, Consumer<SslHandler> observer) {
        this.observer = observer;
        this.settings = settings;
        this.contexts = contexts;
        this.tls = contexts == null ? null : contexts.current();
        this.login = login;
    }

    public boolean usesTls() {
        return tls != null;
    }

    public boolean usesSasl() {
        return login != null;
    }

    /** The host is sent by SNI and checked against the certificate. The caller limits the time of the handshake. */
    public SslHandler newTlsHandler(ByteBufAllocator allocator, String host, int port) {
        SslHandler handler = tls.newHandler(allocator, host, port);
        handler.setHandshakeTimeoutMillis(0);
        handler.handshakeFuture().addListener(handshake -> {
            if (!handshake.isSuccess()) {
                contexts.handshakeFailed(handshake.cause());
            }
        });
        observer.accept(handler);
        return handler;
    }

    public SaslExchange newSaslExchange(String host) {
        return new SaslExchange(settings, login, host);
    }
}
