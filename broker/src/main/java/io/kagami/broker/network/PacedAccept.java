package io.kagami.broker.network;

import io.kagami.protocol.platform.Platform;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets accepted connections of one listener wait where too many come; those behind them stay with the system meanwhile. Turns away those for which there
 * are no files, here, because the thread that accepts is faster than those that would close them.
 */
final class PacedAccept extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(PacedAccept.class);
    private static final long COMPLAIN_EVERY_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long WINDOW_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final ConnectionRate rate;
    private final BooleanSupplier exempt;
    private final DescriptorRoom descriptors;
    private final RequestObserver observer;
    private final AcceptWindow window;
    private long complained = Platform.nanoTime() - COMPLAIN_EVERY_NANOS;
    private long refusalTold = complained;
    private int pauses;

    /**
     * @param rate of all listeners together
     * @param exempt whether the rate does not apply to this listener
     * @param descriptors of the process
     */
    PacedAccept(
            ConnectionRate rate,
            BooleanSupplier exempt,
            DescriptorRoom descriptors,
            AcceptWindow window,
            RequestObserver observer) {
        this.rate = rate;
        this.exempt = exempt;
        this.descriptors = descriptors;
        this.window = window;
        this.observer = observer;
    }

    @Override
    public void channelRead(ChannelHandlerContext listener, Object accepted) {
        long now = Platform.nanoTime();
        Optional<String> refusal = descriptors.refusal();
        if (refusal.isPresent()) {
            ((Channel) accepted).unsafe().closeForcibly();
            observer.refusedConnection();
            if (now - refusalTold >= COMPLAIN_EVERY_NANOS) {
                refusalTold = now;
                LOG.warn("refusing connections: {}", refusal.get());
            }
            return;
        }
        long wait = exempt.getAsBoolean() ? 0 : rate.admit(now);
        if (wait == 0) {
            listener.fireChannelRead(accepted);
            window.add((Channel) accepted);
            pauseWhileWindowIsFull(listener);
            return;
        }
        if (now - complained >= COMPLAIN_EVERY_NANOS) {
            complained = now;
            LOG.warn(
                    "new connections wait, {} ms at the moment: more come than max.connection.creation.rate allows",
                    TimeUnit.NANOSECONDS.toMillis(wait));
        }
        pause(listener, wait, () -> goOn(listener, (Channel) accepted));
    }

    private void pauseWhileWindowIsFull(ChannelHandlerContext listener) {
        if (window.isFull()) {
            pause(listener, WINDOW_POLL_NANOS, () -> pauseWhileWindowIsFull(listener));
        }
    }

    /** Accepting resumes when the last pause has ended. */
    private void pause(ChannelHandlerContext listener, long nanos, Runnable afterwards) {
        pauses++;
        listener.channel().config().setAutoRead(false);
        Runnable end = () -> {
            afterwards.run();
            if (--pauses == 0 && listener.channel().isOpen()) {
                listener.channel().config().setAutoRead(true);
            }
        };
        listener.executor().schedule(end, nanos, TimeUnit.NANOSECONDS);
    }

    private static void goOn(ChannelHandlerContext listener, Channel accepted) {
        if (!listener.channel().isOpen()) {
            accepted.unsafe().closeForcibly();
            return;
        }
        listener.fireChannelRead(accepted);
    }
}
