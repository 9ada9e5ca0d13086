package io.kagami.broker.partition.api.disk;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.Executor;

/**
 * Shares the threads of one disk among connections. The next step is of the connection that occupies the fewest threads, and among those of the one
 * that has waited longest. So a connection gains nothing by asking for more, and a small read waits for no backlog. Thread-safe.
 */
final class ReadQueue {
    /** Work in steps of similar cost. */
    interface Job {
        /** Returns whether another step follows. Never throws. */
        boolean step();
    }

    /** The jobs of one connection. */
    private static final class Lane {
        private final Object connection;
        private final Deque<Job> awaited = new ArrayDeque<>();
        /** By partition. No request waits for these. */
        private final SequencedMap<Object, Job> ahead = new LinkedHashMap<>();

        private int running;

        Lane(Object connection) {
            this.connection = connection;
        }

        boolean hasJobs() {
            return !awaited.isEmpty() || !ahead.isEmpty();
        }
    }

    /** @param partition null if a request waits for the job */
    private record Turn(Lane lane, Object partition, Job job) {}

    private static final Comparator<Lane> PRECEDENCE =
            Comparator.<Lane, Boolean>comparing(lane -> lane.awaited.isEmpty()).thenComparingInt(lane -> lane.running);

    private final Executor threads;
    private final int threadsPerConnection;
    private final SequencedMap<Object, Lane> lanes = new LinkedHashMap<>();

    /** The steps that have found a thread while their connections had enough. Each step that ends tries one of them again. */
    private int deferred;

    ReadQueue(Executor threads, int threadsPerConnection) {
        this.threads = threads;
        this.threadsPerConnection = threadsPerConnection;
    }

    /** A request waits for this job. It replaces the connection's read-ahead of the partition, which has come too late. */
    void add(Object connection, Object partition, Job job) {
        synchronized (this) {
            Lane lane = lanes.computeIfAbsent(connection, Lane::new);
            lane.ahead.remove(partition);
            lane.awaited.addLast(job);
        }
        threads.execute(this::runStep);
    }

    /** The job runs only while no request waits for a thread. */
    void addAhead(Object connection, Object partition, Job job) {
        synchronized (this) {
            lanes.computeIfAbsent(connection, Lane::new).ahead.put(partition, job);
        }
        threads.execute(this::runStep);
    }

    private void runStep() {
        Turn turn = next();
        if (turn == null) {
            return; // A read-ahead was replaced, or the step is deferred.
        }
        boolean more = false;
        try {
            more = turn.job().step();
        } finally {
            end(turn, more);
        }
        if (more) {
            threads.execute(this::runStep);
        }
        if (takeDeferred()) {
            threads.execute(this::runStep);
        }
    }

    private synchronized boolean takeDeferred() {
        boolean any = deferred > 0;
        deferred -= any ? 1 : 0;
        return any;
    }

    private synchronized Turn next() {
        Lane lane = lanes.values().stream()
                .filter(each -> each.hasJobs() && each.running < threadsPerConnection)
                .min(PRECEDENCE)
                .orElse(null);
        if (lane == null) {
            deferred += lanes.values().stream().anyMatch(Lane::hasJobs) ? 1 : 0;
            return null;
        }
        lanes.putLast(lane.connection, lane);
        lane.running++;
        if (!lane.awaited.isEmpty()) {
            return new Turn(lane, null, lane.awaited.removeFirst());
        }
        Map.Entry<Object, Job> ahead = lane.ahead.pollFirstEntry();
        return new Turn(lane, ahead.getKey(), ahead.getValue());
    }

    private synchronized void end(Turn turn, boolean more) {
        Lane lane = turn.lane();
        lane.running--;
        if (more && turn.partition() == null) {
            lane.awaited.addFirst(turn.job());
        } else if (more) {
            lane.ahead.putIfAbsent(turn.partition(), turn.job());
        } else if (lane.running == 0 && !lane.hasJobs()) {
            lanes.remove(lane.connection);
        }
    }
}
