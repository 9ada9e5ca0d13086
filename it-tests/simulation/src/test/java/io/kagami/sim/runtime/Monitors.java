package io.kagami.sim.runtime;

import java.util.ArrayList;
import java.util.List;

/** The monitors of product code. A task can hold one while it waits for a disk, so the scheduler must know who waits for it. */
final class Monitors {
    /** Exists while it has an owner or a task in {@link #await}. */
    private static final class Monitor {
        private final Object lock;
        private final List<Runnable> entering = new ArrayList<>(0);
        private final List<Runnable> waiting = new ArrayList<>(0);
        private Strand owner;
        private int depth;
        private int waiters;

        Monitor(Object lock) {
            this.lock = lock;
        }
    }

    private final List<Monitor> inUse = new ArrayList<>();
    private final Scheduler scheduler;

    Monitors(Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    private Monitor find(Object lock) {
        for (int i = inUse.size() - 1; i >= 0; i--) {
            if (inUse.get(i).lock == lock) {
                return inUse.get(i);
            }
        }
        return null;
    }

    Monitor enter(Object lock) {
        Strand self = scheduler.running();
        Monitor monitor = find(lock);
        while (monitor != null && monitor.owner != null && monitor.owner != self) {
            scheduler.await(Strand.Wait.THREAD, Long.MAX_VALUE, monitor.entering::add);
            monitor = find(lock);
        }
        if (monitor == null) {
            monitor = new Monitor(lock);
            inUse.add(monitor);
        }
        monitor.owner = self;
        monitor.depth++;
        return monitor;
    }

    /** A task that was killed in {@link #await} leaves a monitor that it does not own. */
    void exit(Object lock) {
        Monitor monitor = find(lock);
        if (monitor != null && monitor.owner == scheduler.running() && --monitor.depth == 0) {
            release(monitor);
        }
    }

    private void release(Monitor monitor) {
        monitor.owner = null;
        monitor.depth = 0;
        wakeAll(monitor.entering);
        if (monitor.waiters == 0) {
            inUse.remove(monitor);
        }
    }

    void await(Object lock, long timeoutNanos) throws InterruptedException {
        Monitor monitor = find(lock);
        int depth = monitor.depth;
        monitor.waiters++;
        release(monitor);
        try {
            scheduler.await(Strand.Wait.INTERRUPTIBLE, timeoutNanos, monitor.waiting::add);
        } finally {
            if (--monitor.waiters == 0 && monitor.owner == null) {
                inUse.remove(monitor);
            }
        }
        enter(lock).depth = depth;
        scheduler.running().checkInterrupt();
    }

    void signalAll(Object lock) {
        wakeAll(find(lock).waiting);
    }

    private static void wakeAll(List<Runnable> tasks) {
        tasks.forEach(Runnable::run);
        tasks.clear();
    }
}
