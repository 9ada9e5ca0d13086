package io.kagami.protocol.security;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.AbstractSniHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Asks another node whether it has stores that trust a CA. The query is the server name of a TLS handshake, because nodes with different CAs
 * cannot exchange requests. The node continues the handshake with those stores, or closes the connection. This handler is the responding side.
 */
final class CaQuery extends AbstractSniHandler<Optional<SslHandler>> {
    private static final String SUFFIX = ".ca.kagami.invalid";
    /** A server name has at most 253 characters. */
    private static final int FINGERPRINTS_MAX = 7;

    private static final int HELLO_BYTES_MAX = 64 << 10;

    private final Function<List<String>, Optional<SslHandler>> handlers;

    /** @param handlers takes the fingerprints of the query, or none for an ordinary connection */
    CaQuery(Function<List<String>, Optional<SslHandler>> handlers) {
        super(HELLO_BYTES_MAX, 0);
        this.handlers = handlers;
    }

    static String serverName(Certificates own) {
        return own.chainFingerprints().stream().limit(FINGERPRINTS_MAX).collect(Collectors.joining(".", "", SUFFIX));
    }

    @Override
    protected Future<Optional<SslHandler>> lookup(ChannelHandlerContext ctx, String name) {
        boolean query = name != null && name.endsWith(SUFFIX);
        return ctx.executor()
                .newSucceededFuture(
                        handlers.apply(query ? List.of(name.split("\\.", FINGERPRINTS_MAX + 1)) : List.of()));
    }

    @Override
    protected void onLookupComplete(ChannelHandlerContext ctx, String name, Future<Optional<SslHandler>> result) {
        result.getNow().ifPresentOrElse(handler -> ctx.pipeline().replace(this, ctx.name(), handler), ctx::close);
    }
}
