package io.kagami.broker.network;

import io.kagami.broker.node.HeapPlan;
import io.kagami.protocol.Request;
import io.kagami.protocol.Transports;
import io.kagami.protocol.codec.RequestMemory;
import io.kagami.protocol.platform.Platform;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.apache.kafka.common.protocol.ApiMessage;

/** Listening sockets and the event loops behind them: {@code netty-accept} and {@code netty-io-N}. */
public final class SocketServer implements AutoCloseable {
    /** After a failover all clients connect at once, and each that finds the queue full loses a second or more. The kernel caps this at somaxconn. */
    private static final int BACKLOG = 65_535;

    private static final long QUIET_MS = 0;
    private static final long STOP_MS = 3_000;
    /** One that is not used costs three file descriptors and no thread. */
    private static final int LOOPS_MIN = 16;

    private final SocketOptions options;
    private final ConnectionLimits limits;
    private final ConnectionRate rate;
    private final RequestMemory memory = new RequestMemory(HeapPlan.requestBytesMax());
    private volatile LongSupplier reservedFiles = () -> 0;
    private final DescriptorRoom descriptors = DescriptorRoom.ofThisProcess(() -> reservedFiles.getAsLong());
    private final BiFunction<Request, Session, CompletionStage<ApiMessage>> handlers;
    private final Function<String, ConnectionSecurity> security;
    private final RequestObserver observer;
    private final EventLoopGroup accept;
    private final EventLoopGroup io;
    private final Map<String, Channel> listeners = new LinkedHashMap<>();
    private final Map<String, InetSocketAddress> tried = new LinkedHashMap<>();
    private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
    private final int loops;
    private volatile int threads;
    private volatile int listenerCount;
    private volatile Predicate<String> brokersExpected = listener -> false;

    public SocketServer(
            SocketOptions options,
            ConnectionLimits limits,
            ConnectionRate rate,
            int threads,
            BiFunction<Request, Session, CompletionStage<ApiMessage>> handlers,
            Function<String, ConnectionSecurity> security,
            RequestObserver observer) {
        this("netty", options, limits, rate, threads, threadsMax(threads), handlers, security, observer);
    }

    private SocketServer(
            String name,
            SocketOptions options,
            ConnectionLimits limits,
            ConnectionRate rate,
            int threads,
            int loops,
            BiFunction<Request, Session, CompletionStage<ApiMessage>> handlers,
            Function<String, ConnectionSecurity> security,
            RequestObserver observer) {
        this.security = security;
        this.options = options;
        this.limits = limits;
        this.rate = rate;
        this.handlers = handlers;
        this.observer = observer;
        this.accept = Transports.newGroup(1, name + "-accept");
        this.threads = threads;
        this.loops = loops;
        this.io = Platform.current().newEventLoops(name + "-io", loops, () -> this.threads);
    }

    /** A server with one I/O thread, to which the limits of client connections do not apply. */
    public static SocketServer dedicated(
            String name,
            SocketOptions options,
            BiFunction<Request, Session, CompletionStage<ApiMessage>> handlers,
            ConnectionSecurity security,
            RequestObserver observer) {
        int unlimited = Integer.MAX_VALUE;
        return new SocketServer(
                name,
                options,
                new ConnectionLimits(new ConnectionLimits.Limits(unlimited, unlimited, Map.of())),
                new ConnectionRate(unlimited),
                1,
                1,
                handlers,
                listener -> security,
                observer);
    }

    /**
     * Names the listener that other brokers use. Brokers are admitted there above the connection limits. As in Kafka, it is exempt from the
     * connection creation rate unless it is the only listener.
     */
    public void expectBrokers(Predicate<String> onListener) {
        brokersExpected = onListener;
    }

    /** How many files the logs can open and still leave room for connections. */
    public long logFilesMax() {
        return descriptors.logFilesMax();
    }

    public ConnectionLimits limits() {
        return limits;
    }

    /** The file descriptors of the process that are open or reserved. */
    public long descriptors() {
        return descriptors.used();
    }

    /** Connections are refused above this number of {@link #descriptors()}. */
    public long descriptorsMax() {
        return descriptors.limit();
    }

    /** Keeps this many file descriptors from connections, for segments that are closed now. */
    public void reserveFiles(LongSupplier count) {
        reservedFiles = count;
    }

    /** How many I/O threads a server that began with this many can be told to have. */
    public static int threadsMax(int atStart) {
        return Math.max(LOOPS_MIN, 2 * atStart);
    }

    /**
     * From now on this many I/O threads get new connections, though not more than {@link #threadsMax}; those that are open stay with theirs.
     * Any thread.
     */
    public void threads(int wanted) {
        threads = Math.min(wanted, loops);
    }

    /** The I/O threads, for others that need few. */
    public EventLoopGroup io() {
        return io;
    }

    /**
     * Tries whether the address can be had. It is given back until {@link #start}: a client whose connection is refused tries again, or another broker,
     * while one that is accepted and hears nothing waits. A free port that was chosen here (0) is kept, or somebody else might get it.
     *
     * @param host empty = all addresses
     * @return the address that is really bound
     */
    public InetSocketAddress bind(String listener, String host, int port) throws IOException {
        InetSocketAddress wanted = host.isEmpty() ? new InetSocketAddress(port) : new InetSocketAddress(host, port);
        Channel bound = listen(listener, wanted);
        InetSocketAddress address = (InetSocketAddress) bound.localAddress();
        if (port == 0) {
            listeners.put(listener, bound);
        } else {
            bound.close().awaitUninterruptibly();
            tried.put(listener, wanted);
        }
        return address;
    }

    private Channel listen(String listener, InetSocketAddress address) throws IOException {
        BooleanSupplier brokers = () -> brokersExpected.test(listener);
        ConnectionPipeline pipeline = new ConnectionPipeline(
                options, handlers, listener, security.apply(listener), observer, limits, memory, brokers, connections);
        ServerBootstrap bootstrap = new ServerBootstrap()
                .group(accept, io)
                .channel(Transports.serverChannel())
                .option(ChannelOption.SO_BACKLOG, BACKLOG)
                .option(ChannelOption.SO_REUSEADDR, true)
                .option(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childOption(
                        ChannelOption.WRITE_BUFFER_WATER_MARK,
                        new WriteBufferWaterMark(options.outputBytesMax() / 2, options.outputBytesMax()))
                .handler(new PacedAccept(
                        rate,
                        () -> listenerCount > 1 && brokers.getAsBoolean(),
                        descriptors,
                        new AcceptWindow(Platform::nanoTime),
                        observer))
                .childHandler(pipeline);
        if (options.sendBufferBytes() > 0) {
            bootstrap.childOption(ChannelOption.SO_SNDBUF, options.sendBufferBytes());
        }
        if (options.receiveBufferBytes() > 0) {
            // on the listener, whose sockets inherit it: the window is agreed upon before a connection is accepted
            bootstrap.option(ChannelOption.SO_RCVBUF, options.receiveBufferBytes());
        }
        ChannelFuture bound = bootstrap.bind(address);
        bound.awaitUninterruptibly();
        if (!bound.isSuccess()) {
            String host = address.getAddress() != null && address.getAddress().isAnyLocalAddress()
                    ? "*"
                    : address.getHostString();
            throw new IOException(
                    "listener " + listener + " cannot listen on " + host + ":" + address.getPort() + ": "
                            + BindFailure.text(bound.cause()),
                    bound.cause());
        }
        return bound.channel();
    }

    /** Begins to accept on all listeners. */
    public void start() throws IOException {
        for (Map.Entry<String, InetSocketAddress> each : tried.entrySet()) {
            listeners.put(each.getKey(), listen(each.getKey(), each.getValue()));
        }
        listenerCount = listeners.size();
        listeners.values().forEach(each -> each.config().setAutoRead(true));
    }

    /** No new connections from now on; those that are open go on. */
    public void stopAccepting() {
        listeners.values().forEach(each -> each.close().awaitUninterruptibly());
    }

    /** Ends all connections; answers that handlers have completed by now are written first. */
    public void closeConnections() {
        connections.close().awaitUninterruptibly(STOP_MS);
    }

    /** Closes everything; returns when the threads have ended or after a few seconds. */
    @Override
    public void close() {
        stopAccepting();
        closeConnections();
        accept.shutdownGracefully(QUIET_MS, STOP_MS, TimeUnit.MILLISECONDS);
        io.shutdownGracefully(QUIET_MS, STOP_MS, TimeUnit.MILLISECONDS).awaitUninterruptibly(STOP_MS);
    }
}
