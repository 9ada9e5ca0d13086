package io.kagami.broker.network.peer;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The latest failure of each controller address. Each distinct failure is logged once until the address works again. Thread-safe. */
final class PeerProblems {
    /** A failure that has not recurred for this long concerns a node that is no longer contacted. */
    static final long EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final int LOGGED_MAX = 16;
    private static final Logger LOG = LoggerFactory.getLogger(PeerProblems.class);

    /** @param foreignCluster null unless the peer belongs to another cluster */
    record Problem(String text, String foreignCluster) {}

    private record Entry(Problem problem, long atNanos, Set<String> logged) {}

    private final Map<String, Entry> entries = new TreeMap<>();
    private final LongSupplier nanoTime;

    PeerProblems(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Returns whether the failure is new, and was therefore logged. */
    synchronized boolean failed(String address, Problem problem) {
        expire();
        Set<String> logged = entries.containsKey(address) ? entries.get(address).logged() : new HashSet<>();
        entries.put(address, new Entry(problem, nanoTime.getAsLong(), logged));
        boolean fresh = logged.size() < LOGGED_MAX && logged.add(problem.text());
        if (fresh) {
            LOG.warn("{}", problem.text());
        }
        return fresh;
    }

    synchronized void succeeded(String address) {
        if (entries.remove(address) != null) {
            LOG.info("The node at {} now accepts messages", address);
        }
    }

    synchronized Optional<Problem> of(String address) {
        expire();
        return Optional.ofNullable(entries.get(address)).map(Entry::problem);
    }

    synchronized List<String> all() {
        expire();
        return entries.values().stream().map(entry -> entry.problem().text()).toList();
    }

    private void expire() {
        long now = nanoTime.getAsLong();
        entries.values().removeIf(entry -> now - entry.atNanos() >= EXPIRY_NANOS);
    }
}
