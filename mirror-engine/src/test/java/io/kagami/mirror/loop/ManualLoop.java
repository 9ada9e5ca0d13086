package io.kagami.mirror.loop;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.TreeMap;

/** A loop whose tasks and clock move only in {@link #run}. */
public final class ManualLoop implements MirrorExecutor {
    private final TreeMap<Long, Deque<Runnable>> tasks = new TreeMap<>();
    private long nowMs;

    public boolean isIdle() {
        return tasks.isEmpty();
    }

    public void run(long ms) {
        long endMs = nowMs + ms;
        while (!tasks.isEmpty() && tasks.firstKey() <= endMs) {
            nowMs = tasks.firstKey();
            Deque<Runnable> due = tasks.remove(nowMs);
            while (!due.isEmpty()) {
                due.remove().run();
            }
        }
        nowMs = endMs;
    }

    @Override
    public void post(Runnable task, Runnable dropped) {
        after(0, task);
    }

    @Override
    public Cancel after(long delayMs, Runnable task) {
        Deque<Runnable> due = tasks.computeIfAbsent(nowMs + delayMs, atMs -> new ArrayDeque<>());
        due.add(task);
        return () -> due.remove(task);
    }

    @Override
    public long nowMs() {
        return nowMs;
    }

    @Override
    public long elapsedMs() {
        return nowMs;
    }

    @Override
    public double jitter() {
        return 0;
    }

    @Override
    public boolean inLoop() {
        return true;
    }
}
