package io.kagami.broker.coordinator;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/** The time from loading a transaction shard to unloading it. Marker retries end with it, because the next load restarts them. Thread-safe. */
final class CoordinatorTerm {
    private final int epoch;
    private final BooleanSupplier leading;
    private final AtomicInteger fencedMarkers = new AtomicInteger();
    private volatile boolean ended;

    /** @param leading whether the tenure lasts, which is known before the shard is unloaded */
    CoordinatorTerm(int epoch, BooleanSupplier leading) {
        this.leading = leading;
        this.epoch = epoch;
    }

    /** The coordinator epoch of its markers. */
    int epoch() {
        return epoch;
    }

    void end() {
        ended = true;
    }

    boolean ended() {
        return ended || !leading.getAsBoolean();
    }

    /** A partition has seen a higher coordinator epoch, so the shard resigns. */
    void fence() {
        fencedMarkers.incrementAndGet();
    }

    /** Withdraws one {@link #fence}: current metadata shows that the shard has no successor. */
    void unfence() {
        fencedMarkers.decrementAndGet();
    }

    boolean fenced() {
        return fencedMarkers.get() > 0;
    }
}
