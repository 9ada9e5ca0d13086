package io.kagami.broker.monitoring.status;

import io.kagami.protocol.status.Lag;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** The lag of one mirror during the last hour, in at most 721 samples. Times are monotonic. Not thread-safe. */
final class LagHistory {
    static final long SPAN_MS = 3_600_000;
    static final long STEP_MS = 5_000;

    record Sample(long atMs, Lag lag) {}

    private final Deque<Sample> samples = new ArrayDeque<>();

    /** Replaces an earlier sample of the same step. */
    void add(long nowMs, Lag lag) {
        if (!samples.isEmpty() && Math.floorDiv(samples.getLast().atMs(), STEP_MS) == Math.floorDiv(nowMs, STEP_MS)) {
            samples.removeLast();
        }
        samples.addLast(new Sample(nowMs, lag));
        while (samples.getFirst().atMs() < nowMs - SPAN_MS) {
            samples.removeFirst();
        }
    }

    /** Oldest first. */
    List<Sample> samples() {
        return List.copyOf(samples);
    }
}
