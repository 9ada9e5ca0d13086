package io.kagami.broker.network;

import io.kagami.protocol.Request;
import io.kagami.protocol.codec.FrameDecoder;
import io.kagami.protocol.codec.RequestMemory;
import io.kagami.protocol.codec.ServerCodec;
import io.kagami.protocol.platform.Platform;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.group.ChannelGroup;
import io.netty.handler.timeout.IdleStateHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.protocol.ApiMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The handlers of one connection, in order: count bytes, watch idleness, cut frames (each within its time), decode requests, dispatch.
 * A connection above the limit is closed before it costs anything, unless it may be that of another broker.
 */
final class ConnectionPipeline extends ChannelInitializer<Channel> {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionPipeline.class);
    private static final long COMPLAIN_EVERY_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final SocketOptions options;
    private final BiFunction<Request, Session, CompletionStage<ApiMessage>> handlers;
    private final String listener;
    private final ConnectionSecurity security;
    private final RequestObserver observer;
    private final ConnectionLimits limits;
    private final RequestMemory memory;
    private final BooleanSupplier brokersExpected;
    private final ChannelGroup connections;
    private final AtomicLong complained = new AtomicLong(Platform.nanoTime() - COMPLAIN_EVERY_NANOS);

    /**
     * @param limits of all listeners together
     * @param brokersExpected whether other brokers connect to this listener
     * @param connections every accepted one is added, so that stopping can close it
     */
    ConnectionPipeline(
            SocketOptions options,
            BiFunction<Request, Session, CompletionStage<ApiMessage>> handlers,
            String listener,
            ConnectionSecurity security,
            RequestObserver observer,
            ConnectionLimits limits,
            RequestMemory memory,
            BooleanSupplier brokersExpected,
            ChannelGroup connections) {
        this.options = options;
        this.handlers = handlers;
        this.listener = listener;
        this.security = security;
        this.observer = observer;
        this.limits = limits;
        this.memory = memory;
        this.brokersExpected = brokersExpected;
        this.connections = connections;
    }

    @Override
    protected void initChannel(Channel channel) {
        if (!(channel.remoteAddress() instanceof InetSocketAddress peer)) {
            channel.close(); // it has gone already
            return;
        }
        InetAddress from = peer.getAddress();
        Optional<String> refusal = limits.enter(from);
        Runnable refuse = () -> {
            observer.refusedConnection();
            complain(channel, refusal.orElseThrow());
        };
        boolean reserved = refusal.isPresent();
        if (reserved && !(brokersExpected.getAsBoolean() && limits.enterReserve())) {
            refuse.run();
            channel.close();
            return;
        }
        connections.add(channel);
        observer.connections(1);
        Session session = new Session(peer, listener, channel.eventLoop());
        AtomicBoolean counted = new AtomicBoolean(true);
        Runnable leave = () -> {
            if (!counted.getAndSet(false)) {
                return;
            }
            if (reserved) {
                limits.leaveReserve();
            } else {
                limits.leave(from);
            }
        };
        session.onRecognized(leave);
        channel.closeFuture().addListener(closed -> {
            leave.run();
            observer.connections(-1);
        });
        FrameDecoder frames = new FrameDecoder(options.requestBytesMax());
        FrameDeadline deadline = new FrameDeadline(options.frameMs());
        channel.pipeline()
                .addLast("bytes", new ByteMeter(observer))
                .addLast(
                        ConnectionSecurity.PLAINTEXT_HANDLER,
                        new IdleStateHandler(true, 0, 0, Math.max(0, options.idleMs()), TimeUnit.MILLISECONDS))
                .addLast("deadline", deadline.before())
                .addLast("frames", frames)
                .addLast("deadline-frames", deadline.after())
                .addLast(ConnectionSecurity.CODEC_HANDLER, new ServerCodec(memory, session::isBroker));
        BiFunction<Request, Session, CompletionStage<ApiMessage>> admitted =
                reserved ? new ReservedConnection(channel, session, handlers, refuse) : handlers;
        channel.pipeline()
                .addLast(
                        "dispatcher",
                        new RequestDispatcher(security.secure(channel, session, admitted), session, observer));
        if (channel.pipeline().get(ConnectionSecurity.TLS_HANDLER) == null) {
            frames.receiveInPlace(channel);
        }
    }

    private void complain(Channel channel, String why) {
        long now = Platform.nanoTime();
        long last = complained.get();
        if (now - last >= COMPLAIN_EVERY_NANOS && complained.compareAndSet(last, now)) {
            LOG.warn("refusing a connection of {}: {}", channel.remoteAddress(), why);
        }
    }
}
