package io.kagami.broker.partition.api.fetch;

import io.kagami.broker.partition.ParkedFetch;
import io.kagami.broker.partition.api.fetch.FetchSessions.Named;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * The partitions of a follower's fetch session that a request must read. The others are parked: the follower has all of their records and
 * offsets, and they wake the session when they change. Thread-safe.
 */
final class ActivePartitions {
    /** A parked partition is read again after this time, so that a missed wake-up delays it but cannot stall it. */
    static final long PARKED_MAX_MS = 20_000;
    /** Spreads those reads over this many requests, if the partitions were parked together. */
    private static final int SWEEP_REQUESTS = 10;

    /** In the order in which they are served. */
    private final Set<Named> active = new LinkedHashSet<>();
    /** Oldest first. */
    private final Map<Named, Parked> parked = new LinkedHashMap<>();

    /** That of the replicas; null until one is parked. */
    private LongSupplier clock;

    private volatile long requestMs = Long.MIN_VALUE;
    private boolean wokenSinceListed;
    private Runnable waiter;

    private final class Parked implements ParkedFetch {
        private final Named key;
        private final long sinceMs;
        private volatile long untilMs = Long.MAX_VALUE;

        Parked(Named key, long sinceMs) {
            this.key = key;
            this.sinceMs = sinceMs;
        }

        @Override
        public long repeatedMs() {
            return Math.min(requestMs, untilMs);
        }

        @Override
        public void wake() {
            synchronized (ActivePartitions.this) {
                if (parked.get(key) != this) {
                    return;
                }
                activate(key);
            }
            wakeRequest();
        }
    }

    synchronized void activate(Named key) {
        unpark(key);
        active.add(key);
    }

    synchronized void remove(Named key) {
        unpark(key);
        active.remove(key);
    }

    private void unpark(Named key) {
        Parked ended = parked.remove(key);
        if (ended != null) {
            ended.untilMs = requestMs;
        }
    }

    /** A request has arrived, and repeats the fetches of all partitions that are still parked. */
    synchronized void onRequest() {
        if (clock == null) {
            return;
        }
        long nowMs = clock.getAsLong();
        requestMs = nowMs;
        for (int left = parked.size() / SWEEP_REQUESTS + 1; left > 0 && !parked.isEmpty(); left--) {
            Parked oldest = parked.values().iterator().next();
            if (nowMs - oldest.sinceMs < PARKED_MAX_MS) {
                break;
            }
            activate(oldest.key);
        }
    }

    synchronized List<Named> list() {
        wokenSinceListed = false;
        return List.copyOf(active);
    }

    /** @param replica returns whether it is unchanged since it was read, and will wake the fetch */
    synchronized boolean park(Named key, LongSupplier replicaClock, Predicate<ParkedFetch> replica) {
        clock = replicaClock;
        Parked fetch = new Parked(key, clock.getAsLong());
        if (!active.contains(key) || !replica.test(fetch)) {
            fetch.untilMs = Long.MIN_VALUE;
            return false;
        }
        active.remove(key);
        parked.put(key, fetch);
        return true;
    }

    /** Runs the action once, as soon as a partition has woken since {@link #list}. It replaces the previous action. */
    void await(Runnable action) {
        synchronized (this) {
            if (!wokenSinceListed) {
                waiter = action;
                return;
            }
        }
        action.run();
    }

    synchronized void activateAll() {
        List.copyOf(parked.keySet()).forEach(this::activate);
    }

    private void wakeRequest() {
        Runnable action;
        synchronized (this) {
            wokenSinceListed = true;
            action = waiter;
            waiter = null;
        }
        if (action != null) {
            action.run();
        }
    }
}
