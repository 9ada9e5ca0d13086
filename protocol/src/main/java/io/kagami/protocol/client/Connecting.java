package io.kagami.protocol.client;

import io.kagami.protocol.ApiTable;
import io.kagami.protocol.ApiVersionsAnswer;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Transports;
import io.kagami.protocol.codec.FrameDecoder;
import io.kagami.protocol.security.ChannelSecurity;
import io.kagami.protocol.security.SecurityFault;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.Errors;

/** One attempt to get a {@link NettyConnection}: DNS, TCP, TLS, ApiVersions and SASL, all within the connect timeout. */
final class Connecting {
    /**
     * Served by every broker since 2.4 in one round trip; it carries the software name. Later versions add only what is of no use
     * here. An older broker refuses it, and is asked again in a version it lists.
     */
    private static final short FIRST_VERSION = 3;

    private static final String SOFTWARE_VERSION = softwareVersion();

    private final ClientOptions options;
    private final Node node;
    private final EventLoopGroup group;
    private final CompletableFuture<NettyConnection> result = new CompletableFuture<>();

    /** Set on the event loop of the attempt under way; read when the attempt times out. */
    private volatile ClientHandler current;

    /** One being received, one being appended, one waiting for that. */
    private static final int FRAMES_REUSED = 3;

    private static final Executor BLOCKING = Transports.blocking("connect");

    /** Read size with TLS, where frames cannot be received in place. */
    private static final int TLS_READ_BYTES_MAX = 256 << 10;

    private volatile String step = "loading the security configuration";
    private volatile ChannelSecurity security;

    Connecting(ClientOptions options, Node node, EventLoopGroup group) {
        this.options = options;
        this.node = node;
        this.group = group;
    }

    CompletableFuture<NettyConnection> start() {
        long timeoutMs = options.connectTimeout().toMillis();
        try {
            var timer = group.schedule(() -> timedOut(timeoutMs), timeoutMs, TimeUnit.MILLISECONDS);
            result.whenComplete((connection, error) -> timer.cancel(false));
        } catch (RejectedExecutionException e) {
            fail("this client has been shut down", e);
            return result;
        }
        // resolving may block for seconds, so it does not happen on an event loop
        CompletableFuture.supplyAsync(this::resolve, BLOCKING)
                .whenComplete((addresses, error) -> {
                    if (error != null) {
                        fail(ConnectionFaults.ofSocket(node, error), error);
                    } else {
                        tryAllowed(addresses);
                    }
                })
                .exceptionally(bug -> {
                    fail("connecting failed: " + Causes.rootMessage(bug), bug);
                    return null;
                });
        return result;
    }

    private InetAddress[] resolve() {
        security = options.security().prepare();
        step = "resolving the name";
        try {
            return InetAddress.getAllByName(node.host());
        } catch (UnknownHostException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    private void tryAllowed(InetAddress[] addresses) {
        InetAddress[] allowed = Arrays.stream(addresses)
                .filter(address -> options.advertised().refusal(node, address) == null)
                .toArray(InetAddress[]::new);
        if (allowed.length > 0) {
            tryAddress(allowed, 0);
        } else {
            String why = options.advertised().refusal(node, addresses[0]);
            result.completeExceptionally(closed("the source names this address, and " + why, null));
        }
    }

    private void tryAddress(InetAddress[] addresses, int at) {
        if (result.isDone()) {
            return;
        }
        step = "connecting to " + addresses[at].getHostAddress() + " port " + node.port();
        ClientHandler handler = new ClientHandler(node, security, options.requestTimeout(), options.idle());
        Bootstrap bootstrap = new Bootstrap()
                .group(group)
                .channel(Transports.clientChannel())
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.SO_KEEPALIVE, true)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int)
                        Math.min(Integer.MAX_VALUE, options.connectTimeout().toMillis()))
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        FrameDecoder frames = FrameDecoder.reusing(options.frameBytesMax(), FRAMES_REUSED);
                        if (security.usesTls()) {
                            channel.config()
                                    .setRecvByteBufAllocator(
                                            new AdaptiveRecvByteBufAllocator(512, 2048, TLS_READ_BYTES_MAX));
                            channel.pipeline()
                                    .addLast(
                                            security.newTlsHandler(channel.alloc(), node.host(), node.port()),
                                            frames,
                                            handler);
                        } else {
                            channel.pipeline().addLast(frames.receiveInPlace(channel), handler);
                        }
                    }
                });
        if (options.receiveBufferBytes() > 0) {
            bootstrap.option(ChannelOption.SO_RCVBUF, options.receiveBufferBytes());
        }
        bootstrap.connect(new InetSocketAddress(addresses[at], node.port())).addListener(done -> {
            if (done.isSuccess()) {
                connected(handler, ((io.netty.channel.ChannelFuture) done).channel());
            } else if (at + 1 < addresses.length) {
                tryAddress(addresses, at + 1);
            } else {
                fail(ConnectionFaults.ofSocket(node, done.cause()), done.cause());
            }
        });
    }

    private void connected(ClientHandler handler, Channel channel) {
        current = handler;
        if (result.isDone()) {
            handler.close("connected too late", null);
            return;
        }
        if (!security.usesTls()) {
            askVersions(handler, channel, FIRST_VERSION);
            return;
        }
        step = "waiting for the TLS handshake, which needs a listener with this security.protocol";
        channel.pipeline().get(SslHandler.class).handshakeFuture().addListener(handshake -> {
            if (handshake.isSuccess()) {
                askVersions(handler, channel, FIRST_VERSION);
            } else {
                fail(ConnectionFaults.ofTls(node, handshake.cause()), handshake.cause());
            }
        });
    }

    private void askVersions(ClientHandler handler, Channel channel, short version) {
        step = "waiting for the ApiVersions answer";
        ApiVersionsRequestData request = new ApiVersionsRequestData();
        if (version >= FIRST_VERSION) {
            request.setClientSoftwareName(ApiVersionsAnswer.KAGAMI).setClientSoftwareVersion(SOFTWARE_VERSION);
        }
        handler.sendHandshake(options.clientId(), request, version).whenComplete((reply, error) -> {
            if (error != null) {
                // No request of the caller was sent, so this is not an AnswerLost.
                result.completeExceptionally(new ConnectionClosed(error.getMessage(), error.getCause()));
                return;
            }
            try (reply) {
                answered(handler, channel, version, (ApiVersionsResponseData) reply.body());
            }
        });
    }

    private void answered(ClientHandler handler, Channel channel, short version, ApiVersionsResponseData answer) {
        Errors error = Errors.forCode(answer.errorCode());
        if (error == Errors.UNSUPPORTED_VERSION && version > 0) {
            ApiVersionsResponseData.ApiVersion range = answer.apiKeys().find(ApiTable.API_VERSIONS);
            int lower = range == null ? 0 : Math.min(range.maxVersion(), version - 1);
            askVersions(handler, channel, (short) Math.max(0, lower));
        } else if (error != Errors.NONE) {
            handler.close("ApiVersions was answered with " + error + ": " + error.message(), null);
            handler.closed().thenAccept(result::completeExceptionally);
        } else {
            authenticate(handler, channel, ApiRanges.of(answer));
        }
    }

    private void authenticate(ClientHandler handler, Channel channel, ApiRanges ranges) {
        step = "authenticating with SASL, which includes any token server or KDC";
        CompletableFuture<Void> authenticated = security.usesSasl()
                ? handler.authenticate(new SaslAuthenticator(node, security, handler, ranges, options.clientId()))
                : CompletableFuture.completedFuture(null);
        authenticated.whenComplete((done, error) -> {
            if (error != null) {
                Throwable cause = Causes.of(error);
                fail(
                        (cause instanceof SecurityFault ? "" : "SASL authentication did not complete: ")
                                + cause.getMessage(),
                        cause);
            } else if (!result.complete(new NettyConnection(node, options, channel, handler, ranges))) {
                handler.close("connected too late", null);
            }
        });
    }

    private void timedOut(long timeoutMs) {
        fail(
                "timed out, no connection within " + timeoutMs + " ms (" + step + "); "
                        + ConnectionFaults.TIMEOUT_REMEDY,
                null);
    }

    private void fail(String why, Throwable error) {
        ClientHandler handler = current;
        if (result.completeExceptionally(closed(why, Causes.of(error))) && handler != null) {
            handler.close(why, null);
        }
    }

    private ConnectionClosed closed(String why, Throwable cause) {
        return new ConnectionClosed("no connection to " + node + ": " + why, cause);
    }

    private static String softwareVersion() {
        String version = Connecting.class.getPackage().getImplementationVersion();
        return version == null ? "dev" : version;
    }
}
