package io.kagami.protocol.client;

import io.kagami.protocol.ApiTable;
import io.kagami.protocol.ApiVersionsAnswer;
import io.kagami.protocol.BuildInfo;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Transports;
import io.kagami.protocol.client.ConnectionFaults.Fault;
import io.kagami.protocol.codec.FrameDecoder;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.security.ChannelSecurity;
import io.kagami.protocol.security.SecurityFault;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Sets up one {@link NettyConnection}: DNS, TCP, TLS, ApiVersions and SASL, all within the connect timeout. If an address of the host fails or is slow, the
 * next one is tried alongside it, and the first to respond to ApiVersions is used. After name resolution, everything runs on one event loop.
 */
final class Connecting {
    /**
     * Served by every broker since 2.4 in one round trip; it carries the software name. Later versions add only what is of no use
     * here. An older broker refuses it, and is asked again in a version it lists.
     */
    private static final short FIRST_VERSION = 3;

    private static final String SOFTWARE_VERSION = BuildInfo.CURRENT.version();

    private final ClientOptions options;
    private final Node node;
    private final EventLoop loop;
    private final HostAddresses host;
    private final CompletableFuture<NettyConnection> result = new CompletableFuture<>();

    private final Deque<InetAddress> untried = new ArrayDeque<>();
    private final List<Attempt> pending = new ArrayList<>();
    private long headStartMs;
    /** The first failure of an address that accepted the TCP connection. It says more than another address's refusal. */
    private ConnectionClosed handshakeFailure;

    /** The longest time for which an address is tried before the next one is tried too. */
    private static final long HEAD_START_MS_MAX = 1_000;

    /** Per event loop; enough for the responses that a catch-up has in flight. */
    private static final int FRAMES_REUSED = 32;

    private static final Executor BLOCKING = Tasks.blocking("connect");

    /** Read size with TLS, where frames cannot be received in place. */
    private static final int TLS_READ_BYTES_MAX = 256 << 10;

    private volatile String step = "loading the security configuration";
    private volatile ChannelSecurity security;

    /** The connection to one address. */
    private static final class Attempt {
        private final InetAddress address;
        private final ClientHandler handler;
        private final Channel channel;
        private String step;
        private boolean accepted;

        Attempt(InetAddress address, ClientHandler handler, Channel channel) {
            this.address = address;
            this.handler = handler;
            this.channel = channel;
        }
    }

    Connecting(ClientOptions options, Node node, EventLoopGroup group, HostAddresses host) {
        this.options = options;
        this.node = node;
        this.loop = group.next();
        this.host = host;
    }

    CompletableFuture<NettyConnection> start() {
        long timeoutMs = options.connectTimeout().toMillis();
        try {
            var timer = loop.schedule(() -> timedOut(timeoutMs), timeoutMs, TimeUnit.MILLISECONDS);
            result.whenComplete((connection, error) -> timer.cancel(false));
        } catch (RejectedExecutionException e) {
            fail("this client has been shut down", e);
            return result;
        }
        // resolving may block for seconds, so it does not happen on an event loop
        CompletableFuture.supplyAsync(this::resolve, BLOCKING)
                .handleAsync(
                        (addresses, error) -> {
                            if (error != null) {
                                fail(ConnectionFaults.ofSocket(node, error), error);
                            } else {
                                tryAllowed(addresses);
                            }
                            return null;
                        },
                        loop)
                .exceptionally(bug -> {
                    fail("connecting failed: " + Causes.rootMessage(bug), bug);
                    return null;
                });
        return result;
    }

    private List<InetAddress> resolve() {
        security = options.security().prepare();
        step = "resolving the name";
        try {
            return host.resolve(node.host());
        } catch (UnknownHostException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    private void tryAllowed(List<InetAddress> addresses) {
        addresses.stream()
                .filter(address -> options.advertised().refusal(node, address) == null)
                .forEach(untried::add);
        if (untried.isEmpty()) {
            fail(
                    "the cluster advertises this address, and "
                            + options.advertised().refusal(node, addresses.get(0)),
                    null);
            return;
        }
        headStartMs = Math.min(HEAD_START_MS_MAX, options.connectTimeout().toMillis() / untried.size());
        tryNextAddress();
    }

    private void tryNextAddress() {
        if (result.isDone() || untried.isEmpty()) {
            return;
        }
        InetAddress address = untried.remove();
        if (!untried.isEmpty()) {
            loop.schedule(this::tryNextAddress, headStartMs, TimeUnit.MILLISECONDS);
        }
        ClientHandler handler = new ClientHandler(node, security, options);
        ChannelFuture connecting = bootstrap(handler).connect(new InetSocketAddress(address, node.port()));
        Attempt attempt = new Attempt(address, handler, connecting.channel());
        attempt.step = "opening the TCP connection";
        pending.add(attempt);
        connecting.addListener(done -> {
            if (done.isSuccess()) {
                connected(attempt);
            } else {
                // Netty notifies on another thread if the socket could not be created.
                loop.execute(() ->
                        addressFailed(attempt, closed(ConnectionFaults.ofSocket(node, done.cause()), done.cause())));
            }
        });
    }

    private Bootstrap bootstrap(ClientHandler handler) {
        Bootstrap bootstrap = new Bootstrap()
                .group(loop)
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
        return bootstrap;
    }

    private void connected(Attempt attempt) {
        attempt.accepted = true;
        if (!security.usesTls()) {
            askVersions(attempt, FIRST_VERSION);
            return;
        }
        attempt.step = "waiting for the TLS handshake, which needs a listener with this security.protocol";
        attempt.channel.pipeline().get(SslHandler.class).handshakeFuture().addListener(handshake -> {
            if (handshake.isSuccess()) {
                askVersions(attempt, FIRST_VERSION);
            } else {
                handshakeFailed(attempt, closed(ConnectionFaults.ofTls(node, handshake.cause()), handshake.cause()));
            }
        });
    }

    private void askVersions(Attempt attempt, short version) {
        attempt.step = "waiting for the ApiVersions response";
        ApiVersionsRequestData request = new ApiVersionsRequestData();
        if (version >= FIRST_VERSION) {
            request.setClientSoftwareName(ApiVersionsAnswer.KAGAMI).setClientSoftwareVersion(SOFTWARE_VERSION);
        }
        attempt.handler.sendHandshake(options.clientId(), request, version).whenComplete((reply, error) -> {
            if (error != null) {
                // No request of the caller was sent, so this is not an AnswerLost.
                handshakeFailed(attempt, new ConnectionClosed(error.getMessage(), error.getCause()));
                return;
            }
            try (reply) {
                if (pending.contains(attempt)) {
                    onVersions(attempt, version, (ApiVersionsResponseData) reply.body());
                }
            }
        });
    }

    private void onVersions(Attempt attempt, short version, ApiVersionsResponseData response) {
        Errors error = Errors.forCode(response.errorCode());
        if (error == Errors.UNSUPPORTED_VERSION && version > 0) {
            ApiVersionsResponseData.ApiVersion range = response.apiKeys().find(ApiTable.API_VERSIONS);
            int lower = range == null ? 0 : Math.min(range.maxVersion(), version - 1);
            askVersions(attempt, (short) Math.max(0, lower));
        } else if (error != Errors.NONE) {
            handshakeFailed(
                    attempt, closed(new Fault("ApiVersions returned " + error + ": " + error.message(), null), null));
        } else {
            host.responded(attempt.address);
            pending.remove(attempt);
            abandonAttempts();
            pending.add(attempt);
            authenticate(attempt, response);
        }
    }

    private void authenticate(Attempt attempt, ApiVersionsResponseData versions) {
        attempt.step = "authenticating with SASL, which includes any token server or KDC";
        ApiRanges ranges = ApiRanges.of(versions);
        CompletableFuture<Void> authenticated = security.usesSasl()
                ? attempt.handler.authenticate(
                        new SaslAuthenticator(node, security, attempt.handler, ranges, options.clientId()))
                : CompletableFuture.completedFuture(null);
        authenticated.whenCompleteAsync(
                (done, error) -> {
                    if (error != null) {
                        Throwable cause = Causes.of(error);
                        fail(
                                (cause instanceof SecurityFault ? "" : "SASL authentication did not complete: ")
                                        + cause.getMessage(),
                                cause);
                    } else {
                        finish(attempt, ranges);
                    }
                },
                loop);
    }

    private void finish(Attempt attempt, ApiRanges ranges) {
        if (!result.complete(
                new NettyConnection(node, attempt.address, options, attempt.channel, attempt.handler, ranges))) {
            attempt.handler.close("connected too late", null);
        }
    }

    private void handshakeFailed(Attempt attempt, ConnectionClosed failure) {
        if (handshakeFailure == null && pending.contains(attempt)) {
            handshakeFailure = failure;
        }
        addressFailed(attempt, failure);
        attempt.channel.close();
    }

    private void addressFailed(Attempt attempt, ConnectionClosed failure) {
        if (pending.remove(attempt) && pending.isEmpty() && untried.isEmpty()) {
            result.completeExceptionally(handshakeFailure == null ? failure : handshakeFailure);
        }
        tryNextAddress();
    }

    private void abandonAttempts() {
        List<Attempt> abandoned = List.copyOf(pending);
        untried.clear();
        pending.clear();
        abandoned.forEach(attempt -> attempt.channel.close());
    }

    private void timedOut(long timeoutMs) {
        fail(
                new Fault(
                        "timed out, no connection within " + timeoutMs + " ms ("
                                + (pending.isEmpty() ? step : pending.get(0).step) + ")"
                                + (handshakeFailure == null
                                        ? ""
                                        : "; at another address: " + handshakeFailure.getMessage()),
                        pending.stream().anyMatch(attempt -> attempt.accepted)
                                ? ConnectionFaults.SILENT_REMEDY
                                : ConnectionFaults.TIMEOUT_REMEDY),
                null);
    }

    private void fail(String why, Throwable error) {
        fail(new Fault(why, null), error);
    }

    private void fail(Fault why, Throwable error) {
        if (result.completeExceptionally(closed(why, Causes.of(error)))) {
            abandonAttempts();
        }
    }

    private ConnectionClosed closed(Fault why, Throwable cause) {
        return new ConnectFailed(node, why, cause);
    }
}
