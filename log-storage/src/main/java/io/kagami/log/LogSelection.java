package io.kagami.log;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

/** The logs with a rare property. While none has it, periodic tasks learn so without a scan of all logs. Thread-safe. */
final class LogSelection {
    private final Collection<PartitionLog> logs;
    private final Predicate<PartitionLog> property;
    private final AtomicBoolean mayMatch = new AtomicBoolean();

    /** @param logs a live view */
    LogSelection(Collection<PartitionLog> logs, Predicate<PartitionLog> property) {
        this.logs = logs;
        this.property = property;
    }

    /** Must be called after a log was added or may have gained the property. */
    void onChanged(PartitionLog log) {
        if (property.test(log)) {
            mayMatch.set(true);
        }
    }

    synchronized List<PartitionLog> logs() {
        if (!mayMatch.getAndSet(false)) {
            return List.of();
        }
        List<PartitionLog> matching = logs.stream().filter(property).toList();
        if (!matching.isEmpty()) {
            mayMatch.set(true);
        }
        return matching;
    }
}
