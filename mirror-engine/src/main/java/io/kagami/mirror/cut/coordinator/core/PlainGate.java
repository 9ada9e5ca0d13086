package io.kagami.mirror.cut.coordinator.core;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;

/**
 * Holds the plain commits of admitted barriers until the source's topics have been compared with the mirror's. Unlike a transaction, a plain commit
 * does not list its output, which can be in a partition that no barrier has.
 */
final class PlainGate {
    /** Oldest first. Those that wait for the same comparison are merged. */
    private final Deque<Barrier> held = new ArrayDeque<>();
    /** The last barrier before the latest comparison began. */
    private long comparing;

    private long compared;
    private Barrier released;

    void onAdmitted(Barrier barrier) {
        if (!held.isEmpty() && held.getLast().number() > comparing) {
            barrier.replace(held.removeLast());
        }
        held.add(barrier);
    }

    void onComparing(long lastBarrier) {
        comparing = lastBarrier;
        // These have waited for a comparison that has failed.
        while (held.size() > 1 && needsComparison(held.getFirst())) {
            Barrier earlier = held.removeFirst();
            held.getFirst().replace(earlier);
        }
    }

    void onCompared() {
        compared = comparing;
    }

    boolean needsComparison(Barrier barrier) {
        return barrier.size() > 0 && barrier.number() > compared;
    }

    void release(Consumer<CutOffsets.Write> receiver) {
        while (!held.isEmpty() && !needsComparison(held.getFirst())) {
            released = held.removeFirst();
            released.admit(receiver);
        }
    }

    Deque<Barrier> held() {
        return held;
    }

    /** The last barrier whose plain commits the cut has, or null. */
    Barrier released() {
        return released;
    }
}
