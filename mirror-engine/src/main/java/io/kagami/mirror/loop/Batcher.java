package io.kagami.mirror.loop;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Collects items and passes them on in batches. The linger time grows with the number of items in a burst, so a small command is not delayed, and a
 * large one needs few batches. Used on the mirror's loop only.
 */
public final class Batcher<T> {
    private static final int ITEMS_PER_LINGER_MS = 20;
    private static final long LINGER_MAX_MS = 200;

    /** A burst ends after this time without an item. */
    private static final long QUIET_MS = 2_000;

    private final MirrorExecutor loop;
    private final Consumer<List<T>> receiver;
    private List<T> waiting = new ArrayList<>();
    private long burstItems;
    private long addedAtMs;

    public Batcher(MirrorExecutor loop, Consumer<List<T>> receiver) {
        this.loop = loop;
        this.receiver = receiver;
    }

    public void add(T item) {
        long nowMs = loop.elapsedMs();
        burstItems = nowMs - addedAtMs < QUIET_MS ? burstItems + 1 : 1;
        addedAtMs = nowMs;
        waiting.add(item);
        if (waiting.size() == 1) {
            loop.after(Math.min(LINGER_MAX_MS, burstItems / ITEMS_PER_LINGER_MS), this::flush);
        }
    }

    private void flush() {
        List<T> batch = waiting;
        waiting = new ArrayList<>();
        receiver.accept(batch);
    }
}
