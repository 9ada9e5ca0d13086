package io.kagami.mirror.source;

import io.kagami.mirror.loop.MirrorExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Collects lookups into batches, with a minimum interval between two batches. It does not wait for responses, so a hung source broker delays no
 * lookup for another. Its callers bound the number of lookups. Used on the mirror's loop only.
 */
final class PacedQueue<T> {
    private final MirrorExecutor executor;
    private final LongSupplier intervalMs;
    private final Consumer<List<T>> send;
    private List<T> queued = new ArrayList<>();
    private long nextAtMs = Long.MIN_VALUE;

    PacedQueue(MirrorExecutor executor, LongSupplier intervalMs, Consumer<List<T>> send) {
        this.executor = executor;
        this.intervalMs = intervalMs;
        this.send = send;
    }

    /** The lookup is sent in a later task, so its response is never older than this call. */
    void add(T lookup) {
        queued.add(lookup);
        if (queued.size() > 1) {
            return;
        }
        long nowMs = executor.elapsedMs();
        if (nowMs >= nextAtMs) {
            executor.post(this::flush);
        } else {
            executor.after(nextAtMs - nowMs, this::flush);
        }
    }

    private void flush() {
        List<T> batch = queued;
        queued = new ArrayList<>();
        nextAtMs = executor.elapsedMs() + intervalMs.getAsLong();
        send.accept(batch);
    }
}
