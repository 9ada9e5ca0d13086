package io.kagami.mirror.runtime;

import io.kagami.mirror.MirrorExecutor;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;

/** A seeded world in one thread: events by time, ties in order of arrival; the clock jumps from event to event. */
final class Sim {
    private record Event(long atMs, long number, Runnable action) {}

    final long seed;
    final Random random;
    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::atMs).thenComparingLong(Event::number));
    private long nowMs = 1_000_000;
    /** What the clock on the wall was set by; no interval may depend on it. */
    long wallSetByMs;

    private long number;
    private static final int TOLD_MAX = Integer.getInteger("events", 60);
    private final Deque<String> told = new ArrayDeque<>();
    /** Events are told only when somebody wants to read them: it takes a third of the time. */
    boolean tells;
    /** Events so far. */
    long steps;
    /** Whose turn it is; null outside of executor. */
    SimExecutor acting;

    Sim(long seed) {
        this.seed = seed;
        this.random = new Random(new SplittableRandom(seed).nextLong()); // or neighbours would begin alike
    }

    long nowMs() {
        return nowMs;
    }

    void after(long delayMs, Runnable action) {
        events.add(new Event(nowMs + delayMs, number++, action));
    }

    /** Events that are still to come, cancelled ones included. */
    int pending() {
        return events.size();
    }

    /** A time that other machines and threads need: 0 to {@code maxMs}. */
    long latency(int maxMs) {
        return random.nextInt(maxMs + 1);
    }

    boolean chance(double probability) {
        return probability > 0 && random.nextDouble() < probability;
    }

    /** Not {@link Uuid#randomUuid}, which no seed repeats. */
    Uuid uuid() {
        return new Uuid(random.nextLong(), random.nextLong());
    }

    /** Remembers what happened, for the report of a failure. */
    void tell(Supplier<String> what) {
        if (tells) {
            told.add(steps + " at " + (nowMs - 1_000_000) + " ms: " + what.get());
            if (told.size() > TOLD_MAX) {
                told.remove();
            }
        }
    }

    List<String> told() {
        return List.copyOf(told);
    }

    /** Runs events until the clock has moved on by so much; {@code check} runs after each. */
    void run(long durationMs, Runnable check) {
        long until = nowMs + durationMs;
        while (!events.isEmpty() && events.peek().atMs() <= until) {
            step();
            check.run();
        }
        nowMs = until;
    }

    /** Runs until the first event after which the condition holds. Returns false if there is none within the limit. */
    boolean runUntil(BooleanSupplier condition, long limitMs) {
        long until = nowMs + limitMs;
        while (!condition.getAsBoolean() && !events.isEmpty() && events.peek().atMs() <= until) {
            step();
        }
        return condition.getAsBoolean();
    }

    private void step() {
        Event event = events.poll();
        nowMs = event.atMs();
        steps++;
        event.action().run();
    }

    private int lives;

    /** Which life of a mirror is at work right now, -1 when none is. */
    int life() {
        return acting == null ? -1 : acting.life;
    }

    /** One life of a mirror's thread; a crash ends it and whatever was queued for it is gone. */
    final class SimExecutor implements MirrorExecutor {
        final int life = ++lives;
        private boolean alive = true;
        private long pausedUntilMs;

        void crash() {
            alive = false;
        }

        /** Tasks that become due meanwhile run afterwards, in their order. */
        void pause(long durationMs) {
            pausedUntilMs = Math.max(pausedUntilMs, nowMs + durationMs);
        }

        boolean isRunning() {
            return alive && nowMs >= pausedUntilMs;
        }

        private Runnable turn(Runnable action) {
            return () -> {
                if (alive && nowMs < pausedUntilMs) {
                    Sim.this.after(pausedUntilMs - nowMs, turn(action));
                } else if (alive) {
                    acting = this;
                    try {
                        action.run();
                    } finally {
                        acting = null;
                    }
                }
            };
        }

        @Override
        public void post(Runnable action) {
            after(0, turn(action));
        }

        @Override
        public Cancel after(long delayMs, Runnable action) {
            boolean[] cancelled = new boolean[1];
            Sim.this.after(delayMs, turn(() -> {
                if (!cancelled[0]) {
                    action.run();
                }
            }));
            return () -> cancelled[0] = true;
        }

        private void after(int delayMs, Runnable action) {
            Sim.this.after(delayMs, action);
        }

        @Override
        public long nowMs() {
            return nowMs + wallSetByMs;
        }

        @Override
        public long elapsedMs() {
            return nowMs;
        }

        @Override
        public double jitter() {
            return random.nextDouble();
        }

        @Override
        public boolean inLoop() {
            return acting == this;
        }
    }
}
