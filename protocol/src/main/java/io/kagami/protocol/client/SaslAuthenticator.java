package io.kagami.protocol.client;

import io.kagami.protocol.security.ChannelSecurity;
import io.kagami.protocol.security.SaslExchange;
import io.kagami.protocol.security.SecurityFault;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Carries a SASL exchange in SaslHandshake and SaslAuthenticate requests, for a new connection and for re-authentication (KIP-368). */
final class SaslAuthenticator {
    /** Bounds a peer that never completes the exchange. */
    private static final int ROUNDS_MAX = 16;

    private final Node node;
    private final ChannelSecurity security;
    private final ClientHandler handler;
    private final ApiRanges ranges;
    private final String clientId;

    SaslAuthenticator(Node node, ChannelSecurity security, ClientHandler handler, ApiRanges ranges, String clientId) {
        this.node = node;
        this.security = security;
        this.handler = handler;
        this.ranges = ranges;
        this.clientId = clientId;
    }

    /** Completes with the session lifetime in milliseconds; 0 means unlimited. */
    CompletableFuture<Long> authenticate() {
        SaslExchange exchange = security.newSaslExchange(node.host());
        return send(new SaslHandshakeRequestData().setMechanism(exchange.mechanism()), SaslHandshakeResponseData.class)
                .thenCompose(response -> {
                    checkHandshake(exchange, response);
                    return exchange.start();
                })
                .thenCompose(message -> round(exchange, message, 1))
                .whenComplete((lifetimeMs, error) -> exchange.close());
    }

    private void checkHandshake(SaslExchange exchange, SaslHandshakeResponseData response) {
        Errors error = Errors.forCode(response.errorCode());
        if (error == Errors.UNSUPPORTED_SASL_MECHANISM && !response.mechanisms().isEmpty()) {
            throw new SecurityFault("the listener does not offer " + exchange.mechanism()
                    + "; set sasl.mechanism to one of " + String.join(", ", response.mechanisms()));
        }
        if (error != Errors.NONE) {
            throw noSasl(error.name());
        }
    }

    private SecurityFault noSasl(String evidence) {
        return new SecurityFault("the listener does not accept SASL (" + evidence + "); set security.protocol="
                + (security.usesTls() ? "SSL" : "PLAINTEXT") + ", or use the port of a SASL listener");
    }

    private CompletableFuture<Long> round(SaslExchange exchange, byte[] message, int number) {
        if (number > ROUNDS_MAX) {
            throw exchange.rejected("the exchange did not end after " + ROUNDS_MAX + " rounds");
        }
        return send(new SaslAuthenticateRequestData().setAuthBytes(message), SaslAuthenticateResponseData.class)
                .thenCompose(response -> {
                    if (response.errorCode() != 0) {
                        throw exchange.rejected(Objects.requireNonNullElse(
                                response.errorMessage(),
                                Errors.forCode(response.errorCode()).name()));
                    }
                    return exchange.respond(response.authBytes())
                            .thenCompose(next -> next == null
                                    ? CompletableFuture.completedFuture(response.sessionLifetimeMs())
                                    : round(exchange, next, number + 1));
                });
    }

    private <T> CompletableFuture<T> send(ApiMessage request, Class<T> responseType) {
        OptionalInt version = ranges.common(request.apiKey(), Short.MAX_VALUE);
        if (version.isEmpty()) {
            return CompletableFuture.failedFuture(noSasl("it " + ranges.mismatch(request.apiKey(), Short.MAX_VALUE)));
        }
        return handler.sendHandshake(clientId, request, (short) version.getAsInt())
                .thenApply(reply -> {
                    try (reply) {
                        return responseType.cast(reply.body());
                    }
                });
    }
}
