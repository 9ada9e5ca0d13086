package io.kagami.protocol.client;

import io.kagami.protocol.Causes;
import io.kagami.protocol.codec.ByteBufReadable;
import io.kagami.protocol.codec.FrameCheck;
import io.kagami.protocol.codec.MalformedFrame;
import io.kagami.protocol.codec.Messages;
import io.kagami.protocol.codec.Parts;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.security.ChannelSecurity;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * The client end of a channel: requests in flight in the order they were sent, matched with answers by position and checked by
 * correlation id. All fields but the two futures belong to the event loop.
 */
final class ClientHandler extends ChannelInboundHandlerAdapter {
    private static final long TICK_MS_MIN = 10;
    private static final long TICK_MS_MAX = 1_000;
    /** The part of a SASL session after which the next request re-authenticates first. */
    private static final double SESSION_USED = 0.85;
    /** Kafka rejects re-authentications that are less than a second apart. */
    private static final long SESSION_MS_MIN = 1_000;

    private static final long SESSION_MS_MAX = TimeUnit.DAYS.toMillis(365);

    /** A listener rejects an unauthenticated request at once, so a later close has another cause. */
    private static final long REJECTION_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Node node;
    private final ChannelSecurity security;
    private final Duration requestTimeout;
    private final Duration fetchTimeout;
    private final Duration idle;
    private final ArrayDeque<InFlight> inFlight = new ArrayDeque<>();
    private final CompletableFuture<ConnectionClosed> closed = new CompletableFuture<>();
    private Channel channel;
    private long lastUseNanos = Platform.nanoTime();
    private ScheduledFuture<?> tick;
    private String reason;
    private Throwable cause;
    private volatile boolean released;
    private boolean versionsReceived;
    /** Whether the peer has responded to a request after the connection setup. */
    private boolean served;

    /** Requests that wait for the end of a re-authentication. */
    private final ArrayDeque<Held> held = new ArrayDeque<>();
    /** Null while the session does not expire. */
    private SaslAuthenticator authenticator;

    private long reauthenticateAtNanos;
    private boolean reauthenticating;

    private record Held(InFlight entry, Parts parts) {}

    ClientHandler(Node node, ChannelSecurity security, ClientOptions options) {
        this.security = security;
        this.node = node;
        this.requestTimeout = options.requestTimeout();
        this.fetchTimeout = options.fetchTimeout();
        this.idle = options.idle();
    }

    CompletableFuture<ConnectionClosed> closed() {
        return closed;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        channel = ctx.channel();
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        long shortestMs = Math.min(requestTimeout.toMillis(), fetchTimeout.toMillis());
        long periodMs = Math.max(TICK_MS_MIN, Math.min(TICK_MS_MAX, shortestMs / 10));
        tick = ctx.executor().scheduleAtFixedRate(this::checkTimeouts, periodMs, periodMs, TimeUnit.MILLISECONDS);
        ctx.fireChannelActive();
    }

    /** Sends a request of the connection setup. From any thread. */
    CompletableFuture<Reply> sendHandshake(String clientId, ApiMessage request, short version) {
        return send(NettyConnection.encode(channel, clientId, request, version, 0), request.apiKey(), version, 0);
    }

    /** Authenticates now, and again whenever a request finds the session near its end. A failure closes the connection. */
    CompletableFuture<Void> authenticate(SaslAuthenticator sasl) {
        return sasl.authenticate()
                .thenAcceptAsync(
                        lifetimeMs -> {
                            authenticator = lifetimeMs > 0 ? sasl : null;
                            long usableMs = Math.max(
                                    SESSION_MS_MIN, Math.min(SESSION_MS_MAX, (long) (lifetimeMs * SESSION_USED)));
                            reauthenticateAtNanos = Platform.nanoTime() + TimeUnit.MILLISECONDS.toNanos(usableMs);
                            reauthenticating = false;
                            while (!held.isEmpty()) {
                                Held next = held.remove();
                                transmit(next.entry(), next.parts());
                            }
                        },
                        channel.eventLoop())
                .whenComplete((done, error) -> {
                    if (error != null) {
                        close(Causes.rootMessage(error), Causes.of(error));
                    }
                });
    }

    private Duration timeout(short apiKey) {
        return apiKey == ApiMessageType.FETCH.apiKey() ? fetchTimeout : requestTimeout;
    }

    private static boolean isSasl(short apiKey) {
        return apiKey == ApiMessageType.SASL_HANDSHAKE.apiKey() || apiKey == ApiMessageType.SASL_AUTHENTICATE.apiKey();
    }

    /** From any thread; takes over the parts. */
    CompletableFuture<Reply> send(Parts parts, short apiKey, short version, int correlationId) {
        CompletableFuture<Reply> future = new CompletableFuture<>();
        InFlight entry = new InFlight(
                correlationId,
                apiKey,
                version,
                Platform.nanoTime() + timeout(apiKey).toNanos(),
                future);
        if (channel.eventLoop().inEventLoop()) {
            write(entry, parts);
            return future;
        }
        try {
            channel.eventLoop().execute(() -> write(entry, parts));
        } catch (RejectedExecutionException e) {
            parts.release();
            future.completeExceptionally(new ConnectionClosed(text("this client has been shut down"), e));
        }
        return future;
    }

    private void write(InFlight entry, Parts parts) {
        if (reason != null || !channel.isActive()) {
            parts.release();
            entry.future().completeExceptionally(failure());
            return;
        }
        boolean sasl = isSasl(entry.apiKey());
        if (!sasl && inFlight.size() + held.size() >= NettyConnection.IN_FLIGHT_MAX) {
            parts.release();
            entry.future()
                    .completeExceptionally(new IOException(
                            NettyConnection.IN_FLIGHT_MAX + " requests to " + node + " are already in flight"));
            return;
        }
        if (sasl || authenticator == null || Platform.nanoTime() - reauthenticateAtNanos < 0) {
            transmit(entry, parts);
            return;
        }
        held.add(new Held(entry, parts));
        if (!reauthenticating) {
            reauthenticating = true;
            authenticate(authenticator);
        }
    }

    private void transmit(InFlight entry, Parts parts) {
        inFlight.add(entry);
        ChannelPromise promise = channel.newPromise();
        promise.addListener(sent -> {
            if (!sent.isSuccess()) {
                close("sending failed: " + explain(sent.cause()), sent.cause());
            }
        });
        parts.writeTo(channel, promise);
        channel.flush();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf frame = (ByteBuf) message;
        if (reason != null) {
            frame.release();
            return;
        }
        InFlight entry = inFlight.peek();
        FrameReply reply;
        try {
            reply = decode(entry, frame);
        } catch (RuntimeException e) {
            frame.release();
            String what = entry == null ? "" : Messages.nameOf(entry.apiKey()) + " version " + entry.version() + ": ";
            close("malformed response, " + what + e.getMessage(), e);
            return;
        }
        inFlight.remove();
        served |= versionsReceived && !isSasl(entry.apiKey()) && !NettyConnection.isApiVersions(entry.apiKey());
        versionsReceived = true;
        lastUseNanos = Platform.nanoTime();
        if (!entry.future().complete(reply)) {
            // the caller gave up
            reply.close();
        }
    }

    private static FrameReply decode(InFlight entry, ByteBuf frame) {
        if (entry == null) {
            throw new MalformedFrame("a response of " + frame.readableBytes() + " bytes with no request in flight");
        }
        int size = frame.readableBytes() + Integer.BYTES;
        ByteBufReadable in = new ByteBufReadable(frame);
        short key = entry.apiKey();
        ResponseHeaderData header = new ResponseHeaderData(in, Messages.responseHeaderVersion(key, entry.version()));
        if (header.correlationId() != entry.correlationId()) {
            throw new MalformedFrame(
                    "correlation id " + header.correlationId() + " where " + entry.correlationId() + " was expected");
        }
        short version = entry.version();
        if (NettyConnection.isApiVersions(key) && refused(frame)) {
            return new FrameReply(readRefusal(frame, in), (short) 0, frame, size);
        }
        return new FrameReply(readBody(frame, in, key, version), version, frame, size);
    }

    /** Trailing bytes are ignored, as in Kafka's Java client. */
    private static ApiMessage readBody(ByteBuf frame, ByteBufReadable in, short key, short version) {
        FrameCheck.response(frame, key, version);
        ApiMessage body = Messages.newResponse(key);
        body.read(in, version);
        return body;
    }

    /** UNSUPPORTED_VERSION for ApiVersions should come in version 0. From a peer that encodes it otherwise, only the error code is used. */
    private static ApiMessage readRefusal(ByteBuf frame, ByteBufReadable in) {
        try {
            return readBody(frame, in, ApiMessageType.API_VERSIONS.apiKey(), (short) 0);
        } catch (MalformedFrame otherEncoding) {
            return new ApiVersionsResponseData().setErrorCode(Errors.UNSUPPORTED_VERSION.code());
        }
    }

    private static boolean refused(ByteBuf frame) {
        return frame.readableBytes() >= Short.BYTES
                && frame.getShort(frame.readerIndex()) == Errors.UNSUPPORTED_VERSION.code();
    }

    private void checkTimeouts() {
        InFlight first = inFlight.peek();
        if (first != null && Platform.nanoTime() - first.deadlineNanos() >= 0) {
            String remedy = first.apiKey() == ApiMessageType.API_VERSIONS.apiKey()
                    ? ConnectionFaults.SILENT_REMEDY
                    : ConnectionFaults.SLOW_REMEDY;
            close(
                    "no response to " + Messages.nameOf(first.apiKey()) + " within "
                            + timeout(first.apiKey()).toMillis() + " ms: timed out. " + remedy,
                    null);
        } else if (!held.isEmpty()) {
            if (Platform.nanoTime() - held.peek().entry().deadlineNanos() >= 0) {
                close("SASL re-authentication timed out after " + requestTimeout.toMillis() + " ms", null);
            }
        } else if (first == null && idle.toMillis() > 0 && Platform.nanoTime() - lastUseNanos >= idle.toNanos()) {
            release("idle for " + idle.toMillis() + " ms");
        }
    }

    /** Closes a connection that is no longer needed. From any thread. */
    void release(String why) {
        if (channel.isActive()) {
            released = true;
        }
        close(why, null);
    }

    boolean released() {
        return released;
    }

    /** From any thread; the first reason wins. */
    void close(String why, Throwable by) {
        if (channel.eventLoop().inEventLoop()) {
            if (reason == null) {
                reason = why;
                cause = by;
                channel.close();
            }
            return;
        }
        try {
            channel.eventLoop().execute(() -> close(why, by));
        } catch (RejectedExecutionException e) {
            // the event loop has ended and took the channel with it
            closed.complete(new ConnectionClosed(text("this client has been shut down"), e));
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable error) {
        close(explain(error), error);
    }

    private String explain(Throwable error) {
        // With TLS 1.3, a rejected client certificate is reported after the client has finished its handshake.
        if (!versionsReceived && Causes.find(error, SSLException.class).isPresent()) {
            return ConnectionFaults.ofTls(node, error).text();
        }
        String message = error.getMessage() == null ? error.toString() : error.getMessage();
        return versionsReceived && error instanceof MalformedFrame ? message : message + hint();
    }

    private String hint() {
        InFlight first = inFlight.peek();
        if (served || first == null) {
            return "";
        }
        long sentNanos = first.deadlineNanos() - timeout(first.apiKey()).toNanos();
        return versionsReceived && Platform.nanoTime() - sentNanos > REJECTION_NANOS
                ? ""
                : ConnectionFaults.earlyCloseHint(security, versionsReceived);
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        if (tick != null) {
            tick.cancel(false);
        }
        if (reason == null) {
            reason = "closed by the peer" + hint();
        }
        ConnectionClosed failure = failure();
        AnswerLost lost = new AnswerLost(failure.getMessage(), cause);
        InFlight entry;
        while ((entry = inFlight.poll()) != null) {
            entry.future().completeExceptionally(lost);
        }
        while (!held.isEmpty()) {
            Held next = held.remove();
            next.parts().release();
            next.entry().future().completeExceptionally(failure);
        }
        closed.complete(failure);
        ctx.fireChannelInactive();
    }

    private ConnectionClosed failure() {
        return new ConnectionClosed(text(reason == null ? "closed" : reason), cause);
    }

    private String text(String why) {
        return "connection to " + node + " ended: " + why;
    }
}
