package io.kagami.mirror.loop;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Collects items and passes them on in batches, always in a later task. Its callers bound the number of items. Used on the mirror's loop only. */
public final class Batcher<T> {
    private static final int ITEMS_PER_LINGER_MS = 20;
    private static final long LINGER_MAX_MS = 200;

    /** A burst ends after this time without an item. */
    private static final long QUIET_MS = 2_000;

    private final MirrorExecutor loop;
    private final long lingerMaxMs;
    private final LongSupplier intervalMs;
    private final Consumer<List<T>> receiver;
    private List<T> waiting = new ArrayList<>();
    private long burstItems;
    private long addedAtMs;
    private long nextAtMs = Long.MIN_VALUE;

    private Batcher(MirrorExecutor loop, long lingerMaxMs, LongSupplier intervalMs, Consumer<List<T>> receiver) {
        this.loop = loop;
        this.lingerMaxMs = lingerMaxMs;
        this.intervalMs = intervalMs;
        this.receiver = receiver;
    }

    /** The linger time grows with the number of items in a burst, so a small command is not delayed, and a large one needs few batches. */
    public static <T> Batcher<T> lingering(MirrorExecutor loop, Consumer<List<T>> receiver) {
        return new Batcher<>(loop, LINGER_MAX_MS, () -> 0, receiver);
    }

    /** Keeps a minimum interval between two batches. It does not wait for their responses, so a hung broker delays no lookup for another. */
    public static <T> Batcher<T> paced(MirrorExecutor loop, LongSupplier intervalMs, Consumer<List<T>> receiver) {
        return new Batcher<>(loop, 0, intervalMs, receiver);
    }

    public void add(T item) {
        long nowMs = loop.elapsedMs();
        burstItems = nowMs - addedAtMs < QUIET_MS ? burstItems + 1 : 1;
        addedAtMs = nowMs;
        waiting.add(item);
        if (waiting.size() > 1) {
            return;
        }
        long dueMs = Math.max(nextAtMs, nowMs + Math.min(lingerMaxMs, burstItems / ITEMS_PER_LINGER_MS));
        if (dueMs > nowMs) {
            loop.after(dueMs - nowMs, this::flush);
        } else {
            loop.post(this::flush);
        }
    }

    private void flush() {
        List<T> batch = waiting;
        waiting = new ArrayList<>();
        nextAtMs = loop.elapsedMs() + intervalMs.getAsLong();
        receiver.accept(batch);
    }
}
