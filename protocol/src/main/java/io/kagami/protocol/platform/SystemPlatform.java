package io.kagami.protocol.platform;

import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.HashedWheelTimer;
import io.netty.util.Timer;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.ThreadPerTaskExecutor;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import org.apache.kafka.common.Uuid;

/** The real machine. Sockets use native epoll where its library loads, else NIO; {@code -Dkagami.transport=nio} forces NIO. */
public final class SystemPlatform implements Platform {
    static final Platform INSTANCE = new SystemPlatform();

    private static final long IDLE_SECONDS = 30;

    private final long originNanos = System.nanoTime();
    private final ScheduledExecutorService timer = newLoop("timer");

    /** Loads the native library only for a process that opens sockets. */
    private static final class Native {
        static final boolean EPOLL = !"nio".equals(System.getProperty("kagami.transport")) && Epoll.isAvailable();
    }

    private SystemPlatform() {}

    /** {@code epoll} or {@code nio}. */
    public static String transport() {
        return Native.EPOLL ? "epoll" : "nio";
    }

    @Override
    public long monotonicNanos() {
        return System.nanoTime() - originNanos;
    }

    @Override
    public InstantSource wallClock() {
        return InstantSource.system();
    }

    @Override
    public Random newRandom() {
        return new Random();
    }

    @Override
    public Uuid randomUuid() {
        return Uuid.randomUuid();
    }

    @Override
    public int processors() {
        return Runtime.getRuntime().availableProcessors();
    }

    @Override
    public long heapBytes() {
        return Runtime.getRuntime().maxMemory();
    }

    @Override
    public Path path(String path) {
        return Path.of(path);
    }

    @Override
    public ExecutorService newPool(String name, int threads) {
        AtomicInteger started = new AtomicInteger();
        if (threads > 1) {
            return new ElasticPool(threads, IDLE_SECONDS, task -> daemon(name + "-" + started.getAndIncrement(), task));
        }
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads,
                threads,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                task -> daemon(name, task));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    @Override
    public ScheduledExecutorService newLoop(String name) {
        return loop(task -> daemon(name, task));
    }

    @Override
    public ScheduledExecutorService newMainLoop(String name) {
        return loop(task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(false);
            return thread;
        });
    }

    private static ScheduledExecutorService loop(ThreadFactory thread) {
        ScheduledThreadPoolExecutor loop = new ScheduledThreadPoolExecutor(1, thread);
        loop.setRemoveOnCancelPolicy(true);
        loop.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return loop;
    }

    @Override
    public Timer newWheelTimer(String name, int tickMs) {
        return new HashedWheelTimer(task -> daemon(name, task), tickMs, TimeUnit.MILLISECONDS);
    }

    @Override
    public void spawn(String name, Runnable task) {
        daemon(name, task).start();
    }

    @Override
    public Future<?> schedule(Runnable task, long delayMs) {
        return timer.schedule(task, delayMs, TimeUnit.MILLISECONDS);
    }

    @Override
    public EventLoopGroup newEventLoops(String name, int loops, IntSupplier inUse) {
        AtomicInteger channels = new AtomicInteger();
        return new MultiThreadIoEventLoopGroup(
                loops,
                new ThreadPerTaskExecutor(new DefaultThreadFactory(name, true)),
                all -> () -> all[Math.floorMod(channels.getAndIncrement(), inUse.getAsInt())],
                Native.EPOLL ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    }

    @Override
    public Class<? extends ServerChannel> serverChannel() {
        return Native.EPOLL ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
    }

    @Override
    public Class<? extends Channel> clientChannel() {
        return Native.EPOLL ? EpollSocketChannel.class : NioSocketChannel.class;
    }

    private static Thread daemon(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }
}
