package io.kagami.sim.net;

import io.kagami.sim.runtime.Scheduler;
import io.kagami.sim.runtime.SimExecutor;
import io.kagami.sim.runtime.SimProcess;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultithreadEventLoopGroup;
import io.netty.util.concurrent.AbstractScheduledEventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.Ticker;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;

/** A Netty event loop on a simulated thread. */
public final class SimEventLoop extends AbstractScheduledEventExecutor implements EventLoop {
    private final SimProcess process;
    private final SimExecutor thread;
    private final Set<Channel> channels = new LinkedHashSet<>();
    private final Promise<Void> terminated = ImmediateEventExecutor.INSTANCE.newPromise();
    private final Ticker ticker;
    private Scheduler.Event timer;
    private long timerDueNanos = -1;
    private boolean shuttingDown;

    private SimEventLoop(EventLoopGroup group, SimProcess process, String name) {
        super(group);
        this.process = process;
        // A replica fetcher serves no client, and appends in place of a partition loop.
        this.thread = name.startsWith("replica-fetcher")
                ? new SimExecutor(process, name, 1)
                : SimExecutor.networkThread(process, name);
        this.ticker = new ProcessTicker(process);
        thread.terminated().thenRun(() -> terminated.setSuccess(null));
    }

    public static EventLoopGroup group(SimProcess process, String name, int loops, IntSupplier inUse) {
        int[] assigned = {0};
        return new MultithreadEventLoopGroup(loops, Runnable::run, all -> () -> all[assigned[0]++ % inUse.getAsInt()]) {
            @Override
            protected EventLoop newChild(Executor unused, Object... arguments) {
                return new SimEventLoop(this, process, name);
            }
        };
    }

    @Override
    public void execute(Runnable task) {
        thread.execute(() -> {
            task.run();
            armTimer();
        });
    }

    private void armTimer() {
        long dueNanos = nextScheduledTaskDeadlineNanos();
        if (dueNanos >= 0 && (timerDueNanos < 0 || dueNanos < timerDueNanos)) {
            if (timer != null) {
                timer.cancel();
            }
            timerDueNanos = dueNanos;
            timer = process.scheduler().afterNanos(process, dueNanos - ticker.nanoTime(), () -> {
                timerDueNanos = -1;
                if (!thread.isShutdown()) {
                    execute(this::runDueTasks);
                }
            });
        }
    }

    private void runDueTasks() {
        for (Runnable task = pollScheduledTask(); task != null; task = pollScheduledTask()) {
            task.run();
        }
    }

    @Override
    public Ticker ticker() {
        return ticker;
    }

    @Override
    public boolean inEventLoop(Thread caller) {
        return thread.isCurrent();
    }

    @Override
    public EventLoopGroup parent() {
        return (EventLoopGroup) super.parent();
    }

    @Override
    public EventLoop next() {
        return this;
    }

    @Override
    public ChannelFuture register(Channel channel) {
        return register(new DefaultChannelPromise(channel, this));
    }

    @Override
    public ChannelFuture register(ChannelPromise promise) {
        Channel channel = promise.channel();
        channels.add(channel);
        channel.unsafe().register(this, promise);
        channel.closeFuture().addListener(closed -> channels.remove(channel));
        return promise;
    }

    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    @Override
    public ChannelFuture register(Channel channel, ChannelPromise promise) {
        return register(promise);
    }

    @Override
    public Future<?> shutdownGracefully(long quietPeriod, long timeout, TimeUnit unit) {
        if (!shuttingDown) {
            shuttingDown = true;
            execute(() -> {
                List.copyOf(channels).forEach(Channel::close);
                cancelScheduledTasks();
                thread.shutdownWhenIdle();
            });
        }
        return terminated;
    }

    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    @Override
    public void shutdown() {
        shutdownGracefully();
    }

    @Override
    public Future<?> terminationFuture() {
        return terminated;
    }

    @Override
    public boolean isShuttingDown() {
        return shuttingDown;
    }

    @Override
    public boolean isShutdown() {
        return thread.isShutdown();
    }

    @Override
    public boolean isTerminated() {
        return thread.isTerminated();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
        return thread.awaitTermination(timeout, unit);
    }

    private record ProcessTicker(SimProcess process) implements Ticker {
        @Override
        public long initialNanoTime() {
            return 0;
        }

        @Override
        public long nanoTime() {
            return process.monotonicNanos();
        }

        @Override
        public void sleep(long delay, TimeUnit unit) {
            process.scheduler().sleep(unit.toMillis(delay));
        }
    }
}
