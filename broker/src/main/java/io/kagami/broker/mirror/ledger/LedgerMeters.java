package io.kagami.broker.mirror.ledger;

import io.kagami.broker.mirror.ledger.Acknowledgements.Subject;
import io.kagami.protocol.ledger.LedgerEntry;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Counts the entries of the loss ledger. Only the ledger's leader exports the counters, so their sum over the nodes is correct. Thread-safe. */
final class LedgerMeters {
    private final MeterRegistry registry;
    private final BooleanSupplier leading;
    private final Set<Meter> meters = new HashSet<>();
    private final Set<Subject> gauged = new HashSet<>();
    private volatile Map<Subject, Long> unacknowledged = Map.of();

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
            meters.add(counter);
            counter.increment(Math.max(0, (double) entries - counter.count()));
        }
    }

    synchronized void publishUnacknowledged(Map<Subject, Long> entries) {
        unacknowledged = entries;
        if (leading.getAsBoolean()) {
            for (Subject subject : entries.keySet()) {
                if (gauged.add(subject)) {
                    meters.add(Gauge.builder(
                                    "kagami.mirror.ledger.unacknowledged.entries",
                                    () -> unacknowledged.getOrDefault(subject, 0L))
                            .tags("mirror", subject.mirror(), "kind", subject.kind())
                            .register(registry));
                }
            }
        }
    }

    /** Removes the meters of all other subjects. */
    synchronized void retain(Predicate<Subject> kept) {
        for (Meter meter : List.copyOf(meters)) {
            Subject subject =
                    new Subject(meter.getId().getTag("mirror"), meter.getId().getTag("kind"));
            if (!kept.test(subject)) {
                registry.remove(meter);
                meters.remove(meter);
                gauged.remove(subject);
            }
        }
    }

    /** Removes the meters if this broker no longer leads the ledger. */
    synchronized void follow() {
        if (!leading.getAsBoolean()) {
            retain(subject -> false);
        }
    }
}
