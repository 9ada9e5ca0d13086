package io.kagami.protocol.platform;

import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.util.Timer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.IntSupplier;
import org.apache.kafka.common.Uuid;

/**
 * Everything through which a process can behave differently in two runs. It is found through the current thread, because nearly every class
 * needs a small part of it. Never keep it in a static field. Thread-safe.
 */
public interface Platform {
    /** A thread of the simulation. */
    interface Provider {
        Platform platform();
    }

    static Platform current() {
        return Thread.currentThread() instanceof Provider thread ? thread.platform() : SystemPlatform.INSTANCE;
    }

    /** The monotonic clock of the current platform. It begins at 0 in each process. */
    static long nanoTime() {
        return current().monotonicNanos();
    }

    long monotonicNanos();

    InstantSource wallClock();

    /** A new generator, which is not suitable for secrets. */
    Random newRandom();

    Uuid randomUuid();

    int processors();

    /** The most heap that the process can have. */
    long heapBytes();

    Path path(String path);

    /** Daemon threads with one unbounded queue. They start on demand and end when they are idle. */
    ExecutorService newPool(String name, int threads);

    /** One daemon thread. A shutdown drops its delayed and periodic tasks. */
    ScheduledExecutorService newLoop(String name);

    /** As {@link #newLoop}, but its thread keeps the JVM running until it is shut down. */
    default ScheduledExecutorService newMainLoop(String name) {
        return newLoop(name);
    }

    /** A timer for many timeouts that are mostly cancelled. */
    Timer newWheelTimer(String name, int tickMs);

    /** Runs a task on a new daemon thread. */
    void spawn(String name, Runnable task);

    /** Runs a task that does not block on the timer thread of the process. */
    Future<?> schedule(Runnable task, long delayMs);

    /** @param inUse how many of the loops get new channels, in turn; the others cost no thread until they are used */
    EventLoopGroup newEventLoops(String name, int loops, IntSupplier inUse);

    Class<? extends ServerChannel> serverChannel();

    Class<? extends Channel> clientChannel();
}
