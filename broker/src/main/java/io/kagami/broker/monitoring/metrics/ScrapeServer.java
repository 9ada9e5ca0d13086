package io.kagami.broker.monitoring.metrics;

import io.kagami.broker.network.BindFailure;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Transports;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.handler.timeout.ReadTimeoutException;
import io.netty.handler.timeout.ReadTimeoutHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The read-only HTTP listener: {@code /metrics}, the {@code /health} routes and the status page. It shares the event loops of
 * clients for I/O only. Scrapes and readiness probes each have a thread, so that a slow scrape does not fail a probe.
 */
public final class ScrapeServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ScrapeServer.class);
    private static final int REQUEST_BYTES_MAX = 16 << 10;
    private static final int CONNECTIONS_MAX = 100;
    private static final int PIPELINED_MAX = 32;
    private static final int IDLE_SECONDS = 60;
    private static final HttpReply BUSY = HttpReply.text(
            HttpResponseStatus.SERVICE_UNAVAILABLE, "too many requests are queued, or the broker is stopping\n");

    /** The resource at {@code /}. */
    public interface Page {
        /**
         * Called on an event loop, so it must not block.
         *
         * @param listener the address that the listener is bound to
         * @param host the Host header, or null
         */
        CompletionStage<HttpReply> get(InetAddress listener, String host);
    }

    private final Supplier<String> metrics;
    private final Supplier<List<String>> missing;
    private final Supplier<List<String>> behind;
    private final Supplier<List<String>> troubles;
    private final Page page;
    private final ScrapeLoop scrapes = new ScrapeLoop("metrics-scrape");
    private final ScrapeLoop probes = new ScrapeLoop("health-probe");
    private final AtomicInteger open = new AtomicInteger();
    private Channel listener;
    private CompletionStage<HttpReply> queuedScrape;

    /**
     * @param metrics in Prometheus' text format
     * @param missing what is still missing for being ready; empty = ready
     * @param behind what a ready node has yet to catch up on
     * @param troubles what is wrong although clients are served, a line each
     */
    public ScrapeServer(
            Supplier<String> metrics,
            Supplier<List<String>> missing,
            Supplier<List<String>> behind,
            Supplier<List<String>> troubles,
            Page page) {
        this.metrics = metrics;
        this.missing = missing;
        this.behind = behind;
        this.troubles = troubles;
        this.page = page;
    }

    /** @return the address that is really bound */
    public InetSocketAddress start(EventLoopGroup io, String host, int port) throws IOException {
        ChannelFuture bound = new ServerBootstrap()
                .group(io)
                .channel(Transports.serverChannel())
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        if (open.incrementAndGet() > CONNECTIONS_MAX) {
                            open.decrementAndGet();
                            channel.close();
                            return;
                        }
                        channel.closeFuture().addListener(closed -> open.decrementAndGet());
                        channel.pipeline()
                                .addLast(new ReadTimeoutHandler(IDLE_SECONDS))
                                .addLast(new HttpServerCodec())
                                .addLast(new HttpObjectAggregator(REQUEST_BYTES_MAX))
                                .addLast(new Connection());
                    }
                })
                .bind(new InetSocketAddress(host, port))
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException(
                    "metrics.listener cannot listen on " + host + ":" + port + ": " + BindFailure.text(bound.cause()),
                    bound.cause());
        }
        listener = bound.channel();
        return (InetSocketAddress) listener.localAddress();
    }

    @Override
    public void close() {
        if (listener != null) {
            listener.close().awaitUninterruptibly();
        }
        scrapes.close();
        probes.close();
    }

    private CompletionStage<HttpReply> reply(Request request, Channel channel) {
        if (request.path() == null) {
            return immediately(HttpResponseStatus.BAD_REQUEST, "not an HTTP request\n");
        }
        if (!request.method().equals(HttpMethod.GET) && !request.method().equals(HttpMethod.HEAD)) {
            return immediately(HttpResponseStatus.METHOD_NOT_ALLOWED, "only GET\n");
        }
        return switch (request.path()) {
            case "/" -> page.get(((InetSocketAddress) channel.parent().localAddress()).getAddress(), request.host());
            case "/metrics" -> sharedScrape();
            case "/health/live" -> immediately(HttpResponseStatus.OK, "live\n");
            case "/health/ready" -> probes.submit(this::readiness);
            case "/health/caught-up" -> probes.submit(this::caughtUp);
            default ->
                immediately(HttpResponseStatus.NOT_FOUND, "/metrics, /health/live, /health/ready, /health/caught-up\n");
        };
    }

    private static CompletionStage<HttpReply> immediately(HttpResponseStatus status, String text) {
        return CompletableFuture.completedFuture(HttpReply.text(status, text));
    }

    /** Requests share a scrape that has not begun. None gets older values than it would alone, and at most one scrape is queued. */
    private synchronized CompletionStage<HttpReply> sharedScrape() {
        if (queuedScrape == null) {
            queuedScrape = scrapes.submit(this::scrape);
        }
        return queuedScrape;
    }

    private HttpReply scrape() {
        synchronized (this) {
            queuedScrape = null;
        }
        return new HttpReply(
                HttpResponseStatus.OK,
                Map.of("content-type", "text/plain; version=0.0.4; charset=utf-8"),
                metrics.get());
    }

    private HttpReply readiness() {
        List<String> reasons = missing.get();
        if (!reasons.isEmpty()) {
            return unavailable("not ready", reasons);
        }
        StringBuilder body = new StringBuilder("ready\n");
        troubles.get().forEach(each -> body.append("but ").append(each).append('\n'));
        return HttpReply.text(HttpResponseStatus.OK, body.toString());
    }

    private HttpReply caughtUp() {
        List<String> starting = missing.get();
        List<String> reasons = starting.isEmpty() ? behind.get() : starting;
        return reasons.isEmpty()
                ? HttpReply.text(HttpResponseStatus.OK, "caught up\n")
                : unavailable("not caught up", reasons);
    }

    private static HttpReply unavailable(String state, List<String> reasons) {
        return HttpReply.text(HttpResponseStatus.SERVICE_UNAVAILABLE, state + ": " + String.join("; ", reasons) + "\n");
    }

    private static HttpReply failed(Request request, Throwable failure) {
        if (Causes.of(failure) instanceof RejectedExecutionException) {
            return BUSY;
        }
        LOG.warn("The response to {} cannot be rendered", request.path(), failure);
        return HttpReply.text(HttpResponseStatus.INTERNAL_SERVER_ERROR, "internal error; see the server log\n");
    }

    /** @param path null if the request is malformed */
    private record Request(HttpMethod method, String path, String host, boolean keepAlive) {
        static Request of(FullHttpRequest request) {
            String path = request.decoderResult().isSuccess() ? path(request.uri()) : null;
            return new Request(
                    request.method(),
                    path,
                    request.headers().get(HttpHeaderNames.HOST),
                    path != null && HttpUtil.isKeepAlive(request));
        }

        private static String path(String uri) {
            try {
                return new QueryStringDecoder(uri).path();
            } catch (IllegalArgumentException malformedEscape) {
                return null;
            }
        }
    }

    /** Handles the requests of one connection one at a time, which keeps the responses in order. */
    private final class Connection extends SimpleChannelInboundHandler<FullHttpRequest> {
        /** The first is in progress. */
        private final Queue<Request> requests = new ArrayDeque<>();

        private boolean inputClosed;

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, FullHttpRequest request) {
            if (requests.size() == PIPELINED_MAX) {
                ctx.close();
                return;
            }
            requests.add(Request.of(request));
            if (requests.size() == 1) {
                handleFirst(ctx);
            }
        }

        private void handleFirst(ChannelHandlerContext ctx) {
            Request request = requests.element();
            reply(request, ctx.channel())
                    .exceptionally(failure -> failed(request, failure))
                    .thenAcceptAsync(reply -> send(ctx, request, reply), ctx.executor());
        }

        private void send(ChannelHandlerContext ctx, Request request, HttpReply reply) {
            FullHttpResponse response = reply.toResponse();
            HttpUtil.setKeepAlive(response, request.keepAlive());
            ctx.writeAndFlush(response).addListener(written -> {
                if (!written.isSuccess() || !request.keepAlive()) {
                    ctx.close();
                    return;
                }
                requests.remove();
                if (!requests.isEmpty()) {
                    handleFirst(ctx);
                } else if (inputClosed) {
                    ctx.close();
                }
            });
        }

        /** A client such as netcat closes its side after the request and still expects the response. */
        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event instanceof ChannelInputShutdownEvent) {
                inputClosed = true;
                if (requests.isEmpty()) {
                    ctx.close();
                }
            }
            ctx.fireUserEventTriggered(event);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            if (cause instanceof IOException || cause instanceof ReadTimeoutException) {
                LOG.debug("metrics connection of {} ended: {}", ctx.channel().remoteAddress(), cause.toString());
            } else {
                LOG.warn("metrics connection of {} failed", ctx.channel().remoteAddress(), cause);
            }
            ctx.close();
        }
    }
}
