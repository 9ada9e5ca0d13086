package io.kagami.broker.mirror.ledger;

import io.kagami.mirror.core.LedgerEntry;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** Counts the entries of the loss ledger. Only the ledger's leader exports the counters, so their sum over the nodes is correct. Thread-safe. */
final class LedgerMeters {
    private final MeterRegistry registry;
    private final BooleanSupplier leading;
    private final Set<Counter> counters = new HashSet<>();

    LedgerMeters(MeterRegistry registry, BooleanSupplier leading) {
        this.registry = registry;
        this.leading = leading;
    }

    /** Raises a counter to the number of entries. A withdrawn entry does not lower it. */
    void publish(String mirror, LedgerEntry.Kind kind, long entries) {
        publish(mirror, kind.name(), entries);
    }

    synchronized void publish(String mirror, String kind, long entries) {
        if (leading.getAsBoolean()) {
            Counter counter = registry.counter("kagami.mirror.ledger.entries", "mirror", mirror, "kind", kind);
            counters.add(counter);
            counter.increment(Math.max(0, (double) entries - counter.count()));
        }
    }

    /** Removes the counters if this broker no longer leads the ledger. */
    synchronized void follow() {
        if (!leading.getAsBoolean()) {
            counters.forEach(registry::remove);
            counters.clear();
        }
    }
}
