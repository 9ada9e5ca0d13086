package io.kagami.sim.runtime;

import io.kagami.protocol.platform.Platform;
import io.netty.util.Timeout;
import io.netty.util.Timer;
import io.netty.util.TimerTask;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;

/** The threads, monotonic clock and random numbers of one process. Its machine adds the wall clock, files and sockets. */
public abstract class SimProcess implements Platform {
    private static final int WAKE_UP_NANOS_MAX = 100_000;

    /** One wake-up in this many is late, as on a busy machine. */
    private static final int LATE_ONE_IN = 200;

    private static final int LATE_NANOS_MAX = 10_000_000;

    private final Scheduler scheduler;
    private final String name;
    private final int id;
    private final long startNanos;
    private final SplittableRandom random;
    private final SimExecutor timer;
    private final List<Scheduler.Event> deferred = new ArrayList<>();
    private boolean alive = true;
    private boolean paused;
    private long pausedAtMs;
    private long pausedMs;

    @SuppressWarnings({"ConstructorLeaksThis", "this-escape"})
    protected SimProcess(Scheduler scheduler, String name) {
        this.scheduler = scheduler;
        this.name = name;
        this.id = scheduler.register(this);
        this.startNanos = scheduler.nowNanos();
        this.random = scheduler.newRandom();
        this.timer = new SimExecutor(this, "timer", 1);
    }

    public final Scheduler scheduler() {
        return scheduler;
    }

    final int id() {
        return id;
    }

    final long wakeUpNanos() {
        return 1L + random.nextInt(random.nextInt(LATE_ONE_IN) == 0 ? LATE_NANOS_MAX : WAKE_UP_NANOS_MAX);
    }

    public final boolean alive() {
        return alive;
    }

    public final boolean paused() {
        return paused;
    }

    /** The simulated time without the pauses of this process. */
    public final long awakeMs() {
        return (paused ? pausedAtMs : scheduler.nowMs()) - pausedMs;
    }

    /** As SIGSTOP. */
    public final void pause() {
        pausedMs = scheduler.nowMs() - awakeMs();
        pausedAtMs = scheduler.nowMs();
        paused = alive;
    }

    public final void resume() {
        pausedMs = scheduler.nowMs() - awakeMs();
        paused = false;
        deferred.forEach(scheduler::requeue);
        deferred.clear();
    }

    final void defer(Scheduler.Event event) {
        deferred.add(event);
    }

    /** As {@code kill -9}. */
    public final void kill() {
        if (alive) {
            alive = false;
            resume();
            scheduler.unwind(this);
            onExit();
        }
    }

    /** Closes the files and sockets. */
    protected abstract void onExit();

    /** Runs the body on a new thread of this process. The result stays incomplete if the process is killed first. */
    public final <T> CompletableFuture<T> start(String thread, Callable<T> body) {
        CompletableFuture<T> result = new CompletableFuture<>();
        spawn(thread, () -> {
            try {
                T value = body.call();
                if (alive) {
                    result.complete(value);
                }
            } catch (Exception | Error e) {
                if (alive) {
                    result.completeExceptionally(e);
                }
            }
        });
        return result;
    }

    @Override
    public final long monotonicNanos() {
        return scheduler.nowNanos() - startNanos;
    }

    @Override
    public final Random newRandom() {
        return new Random(random.nextLong());
    }

    /** Like Kafka's, its text never begins with a dash. */
    @Override
    public final Uuid randomUuid() {
        return new Uuid(random.nextLong() >>> 1, random.nextLong());
    }

    @Override
    public final int processors() {
        return 2;
    }

    @Override
    public long heapBytes() {
        return Runtime.getRuntime().maxMemory();
    }

    @Override
    public final ExecutorService newPool(String pool, int threads) {
        return new SimExecutor(this, pool, threads);
    }

    @Override
    public final ScheduledExecutorService newLoop(String loop) {
        return new SimExecutor(this, loop, 1);
    }

    @Override
    public final Timer newWheelTimer(String thread, int tickMs) {
        ScheduledExecutorService loop = newLoop(thread);
        return new Timer() {
            @Override
            public Timeout newTimeout(TimerTask task, long delay, TimeUnit unit) {
                if (loop.isShutdown()) {
                    throw new IllegalStateException("The timer is stopped");
                }
                return new SimTimeout(this, task, loop, unit.toMillis(delay) + random.nextInt(tickMs));
            }

            @Override
            public Set<Timeout> stop() {
                loop.shutdownNow();
                return Set.of();
            }
        };
    }

    @Override
    public final void spawn(String thread, Runnable task) {
        newPool(thread, 1).execute(task);
    }

    @Override
    public final Future<?> schedule(Runnable task, long delayMs) {
        return timer.schedule(task, delayMs, TimeUnit.MILLISECONDS);
    }

    @Override
    public final String toString() {
        return name;
    }

    private static final class SimTimeout implements Timeout {
        private final Timer timer;
        private final TimerTask task;
        private final Future<?> due;

        SimTimeout(Timer timer, TimerTask task, ScheduledExecutorService loop, long delayMs) {
            this.timer = timer;
            this.task = task;
            this.due = loop.schedule(this::expire, delayMs, TimeUnit.MILLISECONDS);
        }

        private void expire() {
            try {
                task.run(this);
            } catch (Exception e) {
                throw new AssertionError(e);
            }
        }

        @Override
        public Timer timer() {
            return timer;
        }

        @Override
        public TimerTask task() {
            return task;
        }

        @Override
        public boolean isExpired() {
            return due.isDone() && !due.isCancelled();
        }

        @Override
        public boolean isCancelled() {
            return due.isCancelled();
        }

        @Override
        public boolean cancel() {
            return due.cancel(false);
        }
    }
}
