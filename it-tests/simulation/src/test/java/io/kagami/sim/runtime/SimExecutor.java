package io.kagami.sim.runtime;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Delayed;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.RunnableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Simulated threads with one queue. An exception of a task fails the simulation, unless the task was submitted for its result. */
public final class SimExecutor extends AbstractExecutorService implements ScheduledExecutorService {
    private final SimProcess process;
    private final Scheduler scheduler;
    private final String name;
    private final int threads;
    private final Queue<Runnable> queue = new ArrayDeque<>();
    private final Set<Strand> working = new LinkedHashSet<>();
    private final CompletableFuture<Void> terminated = new CompletableFuture<>();

    /** Threads that have been woken and have not taken a task yet. */
    private int waking;

    private boolean draining;
    private boolean shutdown;
    private boolean network;

    public SimExecutor(SimProcess process, String name, int threads) {
        this.process = process;
        this.scheduler = process.scheduler();
        this.name = name;
        this.threads = threads;
    }

    /** The thread of an event loop, which serves many connections. */
    public static SimExecutor networkThread(SimProcess process, String name) {
        SimExecutor thread = new SimExecutor(process, name, 1);
        thread.network = true;
        return thread;
    }

    boolean isNetworkThread() {
        return network;
    }

    /** Whether the caller is a task of this executor. */
    public boolean isCurrent() {
        return scheduler.running().executor == this;
    }

    public CompletableFuture<Void> terminated() {
        return terminated;
    }

    @Override
    public void execute(Runnable task) {
        rejectIfShutdown();
        queue.add(task);
        dispatch();
    }

    private void rejectIfShutdown() {
        if (shutdown) {
            throw new RejectedExecutionException(name + " is shut down");
        }
    }

    private void dispatch() {
        if (waking < queue.size() && waking + working.size() < threads) {
            waking++;
            scheduler.afterNanos(process, process.wakeUpNanos(), this::runNext);
        } else if (draining && queue.isEmpty() && working.isEmpty()) {
            shutdown = true;
            terminated.complete(null);
        }
    }

    private void runNext() {
        waking--;
        Runnable task = queue.poll();
        Strand strand = scheduler.running();
        if (task != null) {
            strand.executor = this;
            working.add(strand);
            task.run();
            working.remove(strand);
        }
        dispatch();
    }

    @Override
    protected <T> RunnableFuture<T> newTaskFor(Runnable task, T value) {
        return newTaskFor(Executors.callable(task, value));
    }

    @Override
    protected <T> RunnableFuture<T> newTaskFor(Callable<T> task) {
        return new Task<>(task, 0);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        return scheduleWithFixedDelay(task, delay, 0, unit);
    }

    @Override
    public <T> ScheduledFuture<T> schedule(Callable<T> task, long delay, TimeUnit unit) {
        rejectIfShutdown();
        return new Task<>(task, 0).arm(unit.toNanos(delay));
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, long delay, long period, TimeUnit unit) {
        throw new UnsupportedOperationException("A fixed rate is not simulated");
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long delay, long period, TimeUnit unit) {
        rejectIfShutdown();
        Task<Object> timer = new Task<>(Executors.callable(task), unit.toNanos(period));
        timer.unobserved = true;
        return timer.arm(unit.toNanos(delay));
    }

    @Override
    public void shutdown() {
        shutdown = true;
        shutdownWhenIdle();
    }

    /** Accepts tasks until none is left. */
    public void shutdownWhenIdle() {
        draining = true;
        dispatch();
    }

    @Override
    public List<Runnable> shutdownNow() {
        List<Runnable> dropped = new ArrayList<>(queue);
        queue.clear();
        working.forEach(strand -> strand.thread.interrupt());
        shutdown();
        return dropped;
    }

    @Override
    public boolean isShutdown() {
        return shutdown;
    }

    @Override
    public boolean isTerminated() {
        return terminated.isDone();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
        try {
            Waits.get(terminated, timeout, unit);
            return true;
        } catch (TimeoutException | ExecutionException e) {
            return false;
        }
    }

    @Override
    public String toString() {
        return name;
    }

    private final class Task<T> implements RunnableFuture<T>, ScheduledFuture<T> {
        private final CompletableFuture<T> result = new CompletableFuture<>();
        private final Callable<T> body;
        private final long periodNanos;
        private boolean unobserved;
        private boolean cancelled;
        private Scheduler.Event timer;
        private long dueNanos;

        Task(Callable<T> body, long periodNanos) {
            this.body = body;
            this.periodNanos = periodNanos;
        }

        Task<T> arm(long delayNanos) {
            dueNanos = scheduler.nowNanos() + delayNanos;
            if (delayNanos <= 0) {
                execute(this);
            } else {
                timer = scheduler.afterNanos(process, delayNanos, () -> {
                    if (!shutdown) {
                        execute(this);
                    }
                });
            }
            return this;
        }

        @Override
        public void run() {
            if (cancelled) {
                return;
            }
            try {
                T value = body.call();
                if (periodNanos == 0) {
                    result.complete(value);
                } else if (!shutdown && !cancelled) {
                    arm(periodNanos);
                }
            } catch (Exception | Error e) {
                if (unobserved) {
                    throw new AssertionError("A timer of " + name + " failed", e);
                }
                result.completeExceptionally(e);
            }
        }

        @Override
        public boolean cancel(boolean interrupt) {
            cancelled = !result.isDone();
            if (timer != null) {
                timer.cancel();
            }
            return cancelled;
        }

        @Override
        public boolean isCancelled() {
            return cancelled;
        }

        @Override
        public boolean isDone() {
            return cancelled || result.isDone();
        }

        @Override
        public T get() throws InterruptedException, ExecutionException {
            return Waits.get(result);
        }

        @Override
        public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
            return Waits.get(result, timeout, unit);
        }

        @Override
        public long getDelay(TimeUnit unit) {
            return unit.convert(dueNanos - scheduler.nowNanos(), TimeUnit.NANOSECONDS);
        }

        @Override
        public int compareTo(Delayed other) {
            return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
        }
    }
}
