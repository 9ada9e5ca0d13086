package io.kagami.broker.network.api;

import io.kagami.broker.network.Session;
import io.kagami.mirror.core.BoundedRegex;
import io.kagami.protocol.platform.Platform;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.kafka.common.protocol.Errors;

/**
 * The thread that compiles and matches the patterns of requests, one job at a time. The user who has had the least of its time goes next, so
 * each other user delays a cheap job by at most one {@link Budget}. Thread-safe.
 */
public final class PatternLoop implements AutoCloseable {
    /** How long a job usually may wait for its turn. Clients wait 30 seconds for a response. */
    public static final long WAIT_MS = 15_000;

    static final int JOBS_PER_USER_MAX = 64;
    /** Beyond it, only a user without a waiting job may add one. */
    private static final int JOBS_MAX = 512;

    /** Limits the matches of one job. */
    public static final class Budget {
        private static final long NANOS_MAX = TimeUnit.SECONDS.toNanos(5);
        /** One match counts no more, so that a pause of the process does not fail a cheap pattern. */
        private static final long MATCH_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);
        /** A match cannot be interrupted. No topic name reaches this limit. */
        private static final long MATCH_STEPS_MAX = 20_000_000;

        private final LongSupplier clock;
        private long lastNanos;
        private long spentNanos;

        Budget(LongSupplier clock) {
            this.clock = clock;
            this.lastNanos = clock.getAsLong();
        }

        /** @throws BoundedRegex.Invalid if the budget does not cover the match */
        public boolean matches(BoundedRegex regex, String name) {
            long now = clock.getAsLong();
            spentNanos += Math.min(now - lastNanos, MATCH_NANOS_MAX);
            lastNanos = now;
            if (spentNanos > NANOS_MAX || regex.stepsPerCharacter() * name.length() > MATCH_STEPS_MAX) {
                throw new BoundedRegex.Invalid("matching takes too long; use fewer or simpler patterns");
            }
            return regex.matches(name);
        }
    }

    private static final class User {
        final Deque<Runnable> jobs = new ArrayDeque<>();
        long usedNanos;
    }

    private final Platform platform = Platform.current();
    private final ExecutorService thread = platform.newPool("patterns", 1);
    private final Map<String, User> users = new LinkedHashMap<>();
    /** What the user of the latest job had used before it. Others start there, so that idle time earns no credit. */
    private long floorNanos;

    private int waiting;
    private boolean running;
    private boolean closed;

    /** Fails with whatever the work throws, or with a retriable {@link ShardUnavailable} if the queue is full or the job has not begun in time. */
    public synchronized <T> CompletionStage<T> submit(Session session, long waitMs, Function<Budget, T> work) {
        User user = users.computeIfAbsent(nameOf(session), name -> new User());
        if (closed || user.jobs.size() >= (waiting < JOBS_MAX ? JOBS_PER_USER_MAX : 1)) {
            return CompletableFuture.failedFuture(busy());
        }
        CompletableFuture<Budget> turn = new CompletableFuture<>();
        Runnable job = () -> turn.complete(new Budget(platform::monotonicNanos));
        Future<?> timeout = platform.schedule(
                () -> {
                    if (withdraw(user, job)) {
                        turn.completeExceptionally(busy());
                    }
                },
                waitMs);
        CompletionStage<T> result = turn.thenApply(budget -> {
            timeout.cancel(false);
            return work.apply(budget);
        });
        user.usedNanos = Math.max(user.usedNanos, floorNanos);
        user.jobs.add(job);
        waiting++;
        if (!running) {
            running = true;
            thread.execute(this::drain);
        }
        return result;
    }

    /** Clients without a login are told apart by their address. */
    private static String nameOf(Session session) {
        return session.user().equals(Session.ANONYMOUS)
                ? String.valueOf(session.peer().getAddress())
                : session.principal();
    }

    private static ShardUnavailable busy() {
        return new ShardUnavailable(
                Errors.COORDINATOR_LOAD_IN_PROGRESS,
                "The broker is busy with other patterns. Try again, or use names instead of patterns.");
    }

    private synchronized boolean withdraw(User user, Runnable job) {
        boolean found = user.jobs.remove(job);
        waiting -= found ? 1 : 0;
        return found;
    }

    private void drain() {
        for (Runnable job = next(); job != null; job = next()) {
            job.run();
        }
    }

    /** Null if no job waits. */
    private synchronized Runnable next() {
        users.values().removeIf(user -> user.jobs.isEmpty() && (waiting == 0 || user.usedNanos <= floorNanos));
        running = waiting > 0 && !closed;
        if (!running) {
            return null;
        }
        User user = users.values().stream()
                .filter(each -> !each.jobs.isEmpty())
                .min(Comparator.comparingLong(each -> each.usedNanos))
                .orElseThrow();
        floorNanos = user.usedNanos;
        waiting--;
        Runnable job = user.jobs.remove();
        return () -> {
            long start = platform.monotonicNanos();
            job.run();
            charge(user, platform.monotonicNanos() - start);
        };
    }

    private synchronized void charge(User user, long nanos) {
        user.usedNanos += Math.max(1, nanos);
    }

    /** The jobs that still wait time out. */
    @Override
    public synchronized void close() {
        closed = true;
        thread.shutdown();
    }
}
