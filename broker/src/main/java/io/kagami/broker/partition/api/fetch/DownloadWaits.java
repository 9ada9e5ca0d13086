package io.kagami.broker.partition.api.fetch;

import io.kagami.broker.partition.Partition;
import io.kagami.log.NotLocalException;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * Wakes fetches when the reads from a disk or the bucket that they need have ended. A future cannot drop a callback, and a consumer with other, busy partitions sends thousands
 * of fetches while one download hangs. So each position has a single callback. Thread-safe.
 */
public final class DownloadWaits {
    private record Position(Partition partition, long offset) {}

    private final Map<Position, Set<Runnable>> waiting = new HashMap<>();

    /** Runs {@code wake} on any thread, or never if the read has failed. Returns the action that cancels it. */
    public Runnable await(Partition partition, long offset, NotLocalException miss, Runnable wake) {
        if (!miss.isDownloading()) {
            return () -> {};
        }
        Position position = new Position(partition, offset);
        if (add(position, wake)) {
            miss.ended().thenRun(() -> take(position).forEach(Runnable::run));
        }
        return () -> cancel(position, wake);
    }

    /** Returns whether the position is new. */
    private synchronized boolean add(Position position, Runnable wake) {
        boolean first = !waiting.containsKey(position);
        waiting.computeIfAbsent(position, absent -> new LinkedHashSet<>()).add(wake);
        return first;
    }

    private synchronized Set<Runnable> take(Position position) {
        return waiting.remove(position);
    }

    private synchronized void cancel(Position position, Runnable wake) {
        if (waiting.containsKey(position)) {
            waiting.get(position).remove(wake);
        }
    }
}
