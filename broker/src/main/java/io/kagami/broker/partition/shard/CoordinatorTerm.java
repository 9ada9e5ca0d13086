package io.kagami.broker.partition.shard;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/** The time from loading a transaction shard to unloading it. Marker retries end with it, because the next load restarts them. Thread-safe. */
public final class CoordinatorTerm {
    private final int epoch;
    private final BooleanSupplier leading;
    private final AtomicInteger fencedMarkers = new AtomicInteger();
    private volatile boolean ended;

    /** @param leading whether the tenure lasts, which is known before the shard is unloaded */
    public CoordinatorTerm(int epoch, BooleanSupplier leading) {
        this.leading = leading;
        this.epoch = epoch;
    }

    /** The coordinator epoch of its markers. */
    public int epoch() {
        return epoch;
    }

    public void end() {
        ended = true;
    }

    public boolean ended() {
        return ended || !leading.getAsBoolean();
    }

    /** A partition has seen a higher coordinator epoch, so the shard resigns. */
    public void fence() {
        fencedMarkers.incrementAndGet();
    }

    /** Withdraws one {@link #fence}: current metadata shows that the shard has no successor. */
    public void unfence() {
        fencedMarkers.decrementAndGet();
    }

    public boolean fenced() {
        return fencedMarkers.get() > 0;
    }
}
