package io.kagami.it.bench;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.kagami.protocol.Transports;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.net.ssl.SSLException;

/**
 * Clients that connect to a SASL_SSL listener at the same time, and stay until all have logged in. They time out and retry with the defaults of
 * Kafka's Java client, except that the timeout covers the whole login. The clients share one event loop.
 */
final class LoginStorm {
    private static final long LIMIT_MS = 60_000;
    private static final long SETUP_TIMEOUT_MS = 10_000;
    private static final long SETUP_TIMEOUT_MAX_MS = 30_000;
    private static final long BACKOFF_MS = 50;
    private static final long BACKOFF_MAX_MS = 1_000;
    private static final double JITTER = 0.2;
    private static final int FRAME_BYTES_MAX = 1 << 20;

    /** @param seconds until the last client had logged in, or until the time limit */
    record Result(int loggedIn, int retries, double seconds, double serverCpuSeconds, double clientCpuSeconds) {}

    private final int port;
    private final int clients;
    private final LoginExchange.Credentials credentials;
    private final SslContext tls;
    private final EventLoopGroup loop = Transports.newGroup(1, "login-storm");
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final AtomicInteger loggedIn = new AtomicInteger();
    private final AtomicInteger retries = new AtomicInteger();

    private LoginStorm(int port, int clients, LoginExchange.Credentials credentials) throws SSLException {
        this.port = port;
        this.clients = clients;
        this.credentials = credentials;
        // Validating the chain would only take CPU from the server. One group gives all servers the same key exchange.
        tls = SslContextBuilder.forClient()
                .sslProvider(SslProvider.OPENSSL)
                .protocols("TLSv1.3")
                .option(OpenSslContextOption.GROUPS, new String[] {"x25519"})
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .endpointIdentificationAlgorithm(null)
                .build();
    }

    /** Fails if a client gets an error code, because applications do not retry a failed authentication. */
    static Result run(int port, long serverPid, int clients, LoginExchange.Credentials credentials) throws Exception {
        return new LoginStorm(port, clients, credentials).measure(serverPid);
    }

    private Result measure(long serverPid) throws Exception {
        try {
            long ownPid = ProcessHandle.current().pid();
            double serverCpu = ProcessUse.cpuSeconds(serverPid);
            double clientCpu = ProcessUse.cpuSeconds(ownPid);
            long began = System.nanoTime();
            loop.submit(() -> IntStream.range(0, clients).forEach(client -> connect(0)))
                    .sync();
            ended.completeOnTimeout(null, LIMIT_MS, MILLISECONDS).get();
            return new Result(
                    loggedIn.get(),
                    retries.get(),
                    Wait.secondsSince(began),
                    ProcessUse.cpuSeconds(serverPid) - serverCpu,
                    ProcessUse.cpuSeconds(ownPid) - clientCpu);
        } finally {
            loop.shutdownGracefully(0, LIMIT_MS, MILLISECONDS).sync();
        }
    }

    private void connect(int failures) {
        LoginExchange exchange = new LoginExchange(credentials, this::onLogin, ended::completeExceptionally);
        Channel channel = new Bootstrap()
                .group(loop)
                .channel(Transports.clientChannel())
                .handler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel created) {
                        // Without the peer's address, the engine cannot resume a session.
                        SslHandler handler = tls.newHandler(created.alloc());
                        handler.setHandshakeTimeoutMillis(0);
                        created.pipeline()
                                .addLast(
                                        handler,
                                        new LengthFieldBasedFrameDecoder(
                                                FRAME_BYTES_MAX, 0, Integer.BYTES, 0, Integer.BYTES),
                                        exchange);
                    }
                })
                .connect("127.0.0.1", port)
                .channel();
        loop.schedule(
                () -> {
                    if (!exchange.isComplete()) {
                        channel.close();
                    }
                },
                exponential(SETUP_TIMEOUT_MS, SETUP_TIMEOUT_MAX_MS, failures),
                MILLISECONDS);
        channel.closeFuture().addListener(closed -> {
            if (ended.isDone()) {
                return;
            }
            if (exchange.isComplete()) {
                loggedIn.decrementAndGet();
            }
            retries.incrementAndGet();
            loop.schedule(() -> connect(failures + 1), exponential(BACKOFF_MS, BACKOFF_MAX_MS, failures), MILLISECONDS);
        });
    }

    private void onLogin() {
        if (loggedIn.incrementAndGet() == clients) {
            ended.complete(null);
        }
    }

    private static long exponential(long initialMs, long maxMs, int failures) {
        return Math.round(Math.min((double) maxMs, initialMs * Math.pow(2, failures))
                * ThreadLocalRandom.current().nextDouble(1 - JITTER, 1 + JITTER));
    }
}
