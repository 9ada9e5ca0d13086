package io.kagami.broker.security.auth;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.network.CloseConnection;
import io.kagami.broker.network.Session;
import io.kagami.protocol.Printable;
import io.kagami.protocol.Request;
import io.kagami.protocol.codec.FrameDecoder;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.security.ServerMechanism;
import io.netty.channel.Channel;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;

/** The SASL state of one connection, with re-authentication (KIP-368). It passes on requests only while the client is authenticated. Used on the event loop. */
final class SaslSession implements BiFunction<Request, Session, CompletionStage<ApiMessage>> {
    private static final byte[] NO_TOKEN = new byte[0];

    private enum State {
        HANDSHAKE,
        TOKEN,
        EVALUATING,
        AUTHENTICATED,
        FAILED
    }

    private final Channel channel;
    private final Session session;
    private final SecuredListener listener;
    private final LoginContext context;
    private final Login login;
    private final BiFunction<Request, Session, CompletionStage<ApiMessage>> handlers;
    private State state = State.HANDSHAKE;
    private String mechanism = "";
    private SaslAttempt attempt;
    private boolean bareTokens;
    private boolean loggedIn;
    private long loginNanos;
    /** 0 if the session does not expire. */
    private long lifetimeMs;

    SaslSession(
            Channel channel,
            Session session,
            SecuredListener listener,
            LoginContext context,
            Login login,
            BiFunction<Request, Session, CompletionStage<ApiMessage>> handlers) {
        this.channel = channel;
        this.session = session;
        this.listener = listener;
        this.context = context;
        this.login = login;
        this.handlers = handlers;
        channel.closeFuture().addListener(closed -> {
            if (state == State.TOKEN || state == State.EVALUATING) {
                fail("the client disconnected during the exchange");
            }
        });
    }

    @Override
    public CompletionStage<ApiMessage> apply(Request request, Session same) {
        // As in Kafka, only a session that expires can re-authenticate.
        if (request.body() instanceof SaslHandshakeRequestData handshake && (!loggedIn || lifetimeMs > 0)) {
            return handshake(handshake.mechanism(), request.version());
        }
        if (state == State.AUTHENTICATED) {
            if (lifetimeMs > 0 && TimeUnit.NANOSECONDS.toMillis(request.arrivalNanos() - loginNanos) > lifetimeMs) {
                throw new CloseConnection("the SASL session has expired without re-authentication");
            }
            return handlers.apply(request, session);
        }
        if (request.body() instanceof SaslAuthenticateRequestData body) {
            byte[] token = body.authBytes();
            body.setAuthBytes(NO_TOKEN); // the request stays queued while a failure is delayed
            return authenticate(token)
                    .thenApply(response ->
                            response.setAuthBytes(Objects.requireNonNullElse(response.authBytes(), NO_TOKEN)));
        }
        if (state == State.HANDSHAKE && request.api().key() == ApiKeys.API_VERSIONS.id) {
            return handlers.apply(request, session);
        }
        fail(request.api().name() + " during the SASL exchange");
        throw new CloseConnection("the client is not authenticated");
    }

    boolean expectsBareTokens() {
        return bareTokens;
    }

    private CompletionStage<ApiMessage> handshake(String requested, short version) {
        SaslHandshakeResponseData response =
                new SaslHandshakeResponseData().setMechanisms(listener.config().mechanisms());
        if (state != State.HANDSHAKE && !(state == State.AUTHENTICATED && version > 0 && requested.equals(mechanism))) {
            return reject(
                    "an unexpected SaslHandshake, or a change of mechanism",
                    response.setErrorCode(Errors.ILLEGAL_SASL_STATE.code()));
        }
        mechanism = requested;
        Optional<ServerMechanism> enabled = listener.mechanism(requested);
        if (enabled.isEmpty()) {
            return reject(
                    "the mechanism is not enabled", response.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code()));
        }
        attempt = new SaslAttempt(enabled.get(), listener.saslBuilder(channel, session));
        bareTokens = version == 0;
        state = State.TOKEN;
        return completedFuture(response);
    }

    /** The token of the response is null if the mechanism has nothing to send. */
    CompletionStage<SaslAuthenticateResponseData> authenticate(byte[] token) {
        if (state != State.TOKEN) {
            return reject(
                    "an unexpected SaslAuthenticate",
                    error(Errors.ILLEGAL_SASL_STATE, "Send SaslHandshake first, then one token at a time."));
        }
        if (token.length > listener.config().frameBytesMax()) {
            return rejectCredentials("the token exceeds sasl.server.max.receive.size");
        }
        state = State.EVALUATING;
        SaslAttempt current = attempt;
        if (!current.blocks()) {
            return onStep(current.evaluate(token));
        }
        return login.runOn(listener.pool(mechanism), token.length, () -> current.evaluate(token))
                .thenComposeAsync(this::onStep, channel.eventLoop());
    }

    private CompletionStage<SaslAuthenticateResponseData> onStep(SaslAttempt.Step step) {
        if (state != State.EVALUATING) {
            return rejectCredentials("the exchange was aborted");
        }
        if (step instanceof SaslAttempt.Challenge challenge) {
            state = State.TOKEN;
            return completedFuture(success(challenge.token()));
        }
        if (!(step instanceof SaslAttempt.Complete complete)) {
            return rejectCredentials(((SaslAttempt.Rejected) step).reason());
        }
        if (loggedIn && !complete.principal().toString().equals(session.principal())) {
            return rejectCredentials(
                    "re-authentication cannot change the principal " + Printable.shorten(session.principal()));
        }
        open(complete);
        return completedFuture(success(complete.token()).setSessionLifetimeMs(lifetimeMs));
    }

    private void open(SaslAttempt.Complete complete) {
        state = State.AUTHENTICATED;
        attempt = null;
        loginNanos = Platform.nanoTime();
        lifetimeMs = listener.config().reauthMs(mechanism);
        complete.expiresAtMs()
                .ifPresent(expiry -> lifetimeMs = Math.min(
                        lifetimeMs == 0 ? Long.MAX_VALUE : lifetimeMs,
                        Math.max(1, expiry - context.clock().millis())));
        if (!loggedIn) {
            loggedIn = true;
            login.succeed(complete.principal());
            channel.pipeline().remove(SaslGate.class);
            channel.pipeline().get(FrameDecoder.class).limit(context.requestBytesMax());
        }
    }

    private static SaslAuthenticateResponseData success(ByteBuffer token) {
        return new SaslAuthenticateResponseData().setAuthBytes(token == null ? null : Utils.toArray(token));
    }

    private static SaslAuthenticateResponseData error(Errors error, String message) {
        return new SaslAuthenticateResponseData().setErrorCode(error.code()).setErrorMessage(message);
    }

    /** The client gets the same text whatever the reason. */
    private CompletionStage<SaslAuthenticateResponseData> rejectCredentials(String reason) {
        return reject(
                reason,
                error(
                        Errors.SASL_AUTHENTICATION_FAILED,
                        "Authentication failed: invalid credentials for SASL mechanism " + mechanism));
    }

    /** Responds after the configured delay, then closes the connection. */
    private <T> CompletionStage<T> reject(String reason, T response) {
        fail(reason);
        CompletableFuture<T> delayed = new CompletableFuture<>();
        long delayMs =
                context.failureDelayMs() + ThreadLocalRandom.current().nextLong(context.failureDelayMs() / 10L + 1);
        channel.eventLoop()
                .schedule(
                        () -> {
                            delayed.complete(response);
                            channel.close();
                        },
                        delayMs,
                        TimeUnit.MILLISECONDS);
        return delayed;
    }

    /** Closes the connection without a response. */
    void abort(String reason) {
        fail(reason);
        channel.close();
    }

    private void fail(String reason) {
        state = State.FAILED;
        login.fail(mechanism, attempt == null ? null : attempt.claimedUser(), reason);
    }
}
