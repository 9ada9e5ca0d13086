package io.kagami.sim.runtime;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Runs the events of all simulated processes one at a time, ordered by simulated time. Java has no public continuations, so a task that waits keeps its
 * {@link Strand}, and another strand takes over the event loop. Exactly one strand runs at any moment, and the seed decides which.
 *
 * <p>The thread that creates the scheduler is the driver. Time passes only while it waits. One scheduler exists at a time.
 */
public final class Scheduler implements AutoCloseable {
    /** A longer wait for a lock means that its holder waits for a disk. */
    private static final long NETWORK_WAIT_MS_MAX = 100;

    private static final long POLL_MS = 10;
    private static final long WATCHDOG_SECONDS = 30;

    private static Scheduler active;

    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private final Deque<Strand> idle = new ArrayDeque<>();
    private final List<Strand> carriers = new ArrayList<>();
    private final List<SimProcess> processes = new ArrayList<>();
    private final Strand driver = new Strand(Thread.currentThread());
    private final SplittableRandom random;
    private final Trace trace = new Trace(this::nowMs);
    private final Hooks hooks = new Hooks();
    private final Monitors monitors = new Monitors(this);

    private volatile Strand running = driver;
    private volatile boolean closed;
    private long nowNanos;
    private long scheduled;
    private Throwable failure;

    /** Something that is due at a simulated time. */
    public static final class Event implements Comparable<Event> {
        private final long atNanos;
        private final long order;
        private final SimProcess process;
        private final Runnable action;
        private final Strand resumes;
        private boolean cancelled;

        private Event(long atNanos, long order, SimProcess process, Runnable action, Strand resumes) {
            this.atNanos = atNanos;
            this.order = order;
            this.process = process;
            this.action = action;
            this.resumes = resumes;
        }

        public void cancel() {
            cancelled = true;
        }

        @Override
        public int compareTo(Event other) {
            return atNanos != other.atNanos ? Long.compare(atNanos, other.atNanos) : Long.compare(order, other.order);
        }
    }

    public Scheduler(long seed) {
        SimAgent.requireInstalled();
        if (active != null) {
            throw new IllegalStateException("The previous simulation was not closed");
        }
        active = this;
        random = new SplittableRandom(seed);
    }

    /** Null unless the calling thread belongs to a simulation. */
    public static Scheduler current() {
        Scheduler scheduler = active;
        return scheduler != null && scheduler.running.thread == Thread.currentThread() ? scheduler : null;
    }

    public long nowNanos() {
        return nowNanos;
    }

    public long nowMs() {
        return nowNanos / 1_000_000;
    }

    /** An independent stream of the seed's random numbers. */
    public SplittableRandom newRandom() {
        return random.split();
    }

    /** The number of queued events, including cancelled ones that are not due yet. */
    public int queuedEvents() {
        return events.size();
    }

    public Hooks hooks() {
        return hooks;
    }

    public Trace trace() {
        return trace;
    }

    /** The process of the running task; null for the driver and for events that belong to no process. */
    public SimProcess process() {
        return running.process;
    }

    public boolean isOnNetworkThread() {
        return running.executor != null && running.executor.isNetworkThread();
    }

    Strand running() {
        return running;
    }

    Monitors monitors() {
        return monitors;
    }

    int register(SimProcess process) {
        processes.add(process);
        return processes.size();
    }

    /** Schedules an action of the environment. It may wait. */
    public Event after(long delayMs, Runnable action) {
        return afterNanos(null, TimeUnit.MILLISECONDS.toNanos(delayMs), action);
    }

    /** The action is delayed while the process is paused, and dropped if it has ended. */
    public Event afterNanos(SimProcess process, long delayNanos, Runnable action) {
        return add(delayNanos, process, action, null);
    }

    private Event add(long delayNanos, SimProcess process, Runnable action, Strand resumes) {
        if (running.thread != Thread.currentThread()) {
            throw new IllegalStateException(Thread.currentThread() + " is not a thread of the simulation");
        }
        long atNanos = nowNanos + Math.max(0, Math.min(delayNanos, Long.MAX_VALUE / 2));
        Event event = new Event(atNanos, scheduled++, process, action, resumes);
        events.add(event);
        return event;
    }

    void requeue(Event event) {
        events.add(event);
    }

    /** Ends the run: the driver's wait throws the first failure. */
    public void fail(Throwable cause) {
        if (failure == null) {
            failure = cause;
            driver.wake();
        }
    }

    public void sleep(long ms) {
        await(Strand.Wait.THREAD, TimeUnit.MILLISECONDS.toNanos(ms), wake -> {});
    }

    /** Polls the condition. Returns whether it held within the timeout. */
    public boolean awaitUntil(long timeoutMs, BooleanSupplier condition) {
        if (condition.getAsBoolean()) {
            return true;
        }
        CompletableFuture<Boolean> held = new CompletableFuture<>();
        poll(running.process, nowMs() + timeoutMs, condition, held);
        return Waits.join(held);
    }

    /** Runs as events, because waking the caller each time would cost two thread switches. */
    private void poll(SimProcess process, long deadlineMs, BooleanSupplier condition, CompletableFuture<Boolean> held) {
        afterNanos(process, TimeUnit.MILLISECONDS.toNanos(Math.min(POLL_MS, deadlineMs - nowMs())), () -> {
            boolean holds = condition.getAsBoolean();
            if (holds || nowMs() >= deadlineMs) {
                held.complete(holds);
            } else {
                poll(process, deadlineMs, condition, held);
            }
        });
    }

    /**
     * Suspends the running task until it is woken or the timeout has passed.
     *
     * @param subscribe receives the action that wakes it; late and repeated calls of that action do nothing
     * @throws Killed if the task's process has ended
     */
    public void await(Strand.Wait kind, long timeoutNanos, Consumer<Runnable> subscribe) {
        Strand self = running;
        rethrow(self);
        Event[] resume = {add(timeoutNanos, self.process, null, self)};
        boolean[] woken = {false};
        Runnable wake = () -> {
            if (!woken[0]) {
                woken[0] = true;
                resume[0].cancel();
                resume[0] = add(0, self.process, null, self);
            }
        };
        boolean blocksConnections = kind != Strand.Wait.DISK && isOnNetworkThread();
        long beganMs = blocksConnections ? self.process.awakeMs() : 0;
        self.suspended(kind, wake);
        subscribe.accept(wake);
        Strand next = peek().resumes != null ? take().resumes : idleCarrier();
        if (next != self) {
            handOver(self, next);
        }
        woken[0] = true;
        self.resumed();
        if (blocksConnections && !closed && self.process.awakeMs() - beganMs > NETWORK_WAIT_MS_MAX) {
            fail(new AssertionError("A network thread of " + self.process + " has waited long for another thread"));
        }
        rethrow(self);
    }

    private void rethrow(Strand self) {
        if (self == driver && failure != null && !closed) {
            throw new AssertionError(failure.toString(), failure);
        }
        if (self != driver && (closed || (self.process != null && !self.process.alive()))) {
            throw new Killed();
        }
    }

    /** Makes the suspended tasks of an ended process unwind. */
    void unwind(SimProcess process) {
        carriers.stream().filter(strand -> process.equals(strand.process)).forEach(Strand::wake);
    }

    private Event peek() {
        while (true) {
            Event event = events.peek();
            SimProcess process = event.process;
            boolean ended = closed || (process != null && !process.alive());
            if (event.cancelled || (ended && event.resumes == null)) {
                events.remove();
            } else if (process != null && process.paused()) {
                process.defer(events.remove());
            } else {
                return event;
            }
        }
    }

    private Event take() {
        Event event = peek();
        events.remove();
        nowNanos = Math.max(nowNanos, event.atNanos);
        trace.mix(nowNanos * 31 + (event.process == null ? 0 : event.process.id()));
        return event;
    }

    private Strand idleCarrier() {
        if (idle.isEmpty()) {
            Strand carrier = Strand.carrier(this::carry);
            carriers.add(carrier);
            carrier.thread.start();
            return carrier;
        }
        return idle.pop();
    }

    private void carry(Strand self) {
        awaitTurn(self);
        while (!self.retired) {
            Event event = take();
            if (event.resumes == null) {
                run(self, event);
            } else {
                idle.push(self);
                handOver(self, event.resumes);
            }
        }
    }

    private void run(Strand self, Event event) {
        self.process = event.process;
        try {
            event.action.run();
        } catch (RuntimeException | Error e) {
            if (!closed && !(e instanceof Killed) && (event.process == null || event.process.alive())) {
                fail(e);
            }
        } finally {
            self.reset();
        }
    }

    private void handOver(Strand self, Strand next) {
        running = next;
        LockSupport.unpark(next.thread);
        awaitTurn(self);
    }

    private void awaitTurn(Strand self) {
        long seen = -1;
        long seenAtNanos = System.nanoTime();
        while (running != self && !self.retired) {
            LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
            if (self == driver && seen != scheduled) {
                seen = scheduled;
                seenAtNanos = System.nanoTime();
            } else if (self == driver && System.nanoTime() - seenAtNanos > TimeUnit.SECONDS.toNanos(WATCHDOG_SECONDS)) {
                AssertionError stuck = new AssertionError("A task loops, or waits for something that is not simulated");
                stuck.setStackTrace(running.thread.getStackTrace());
                throw stuck;
            }
        }
    }

    /** The stacks of the suspended tasks, which explain a stall. */
    public String suspendedTasks() {
        StringBuilder text = new StringBuilder();
        carriers.forEach(strand -> strand.describe(text));
        return text.toString();
    }

    @Override
    public void close() {
        if (running == driver && !closed) {
            processes.forEach(SimProcess::kill);
            closed = true;
            carriers.forEach(Strand::wake);
            sleep(0);
            carriers.forEach(Strand::retire);
        }
        active = null;
    }
}
