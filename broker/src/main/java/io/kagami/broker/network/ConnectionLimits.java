package io.kagami.broker.network;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** Counts connections, in all and from each address, and says which are too many. Any thread. */
public final class ConnectionLimits {
    /**
     * @param perAddress from one address
     * @param ofAddress addresses that have a limit of their own
     */
    public record Limits(int all, int perAddress, Map<InetAddress, Integer> ofAddress) {
        int of(InetAddress address) {
            return ofAddress.getOrDefault(address, perAddress);
        }
    }

    /** Connections above the limits that may be logging in at one time, on a listener that other brokers use. */
    static final int RESERVE = 64;

    private final Map<InetAddress, Integer> open = new HashMap<>();
    private Limits limits;
    private Predicate<InetAddress> quota = from -> true;
    private int all;
    private int reserved;

    public ConnectionLimits(Limits limits) {
        this.limits = limits;
    }

    /** For connections that come from now on; those that are open stay. */
    public synchronized void set(Limits wanted) {
        limits = wanted;
    }

    /** @param admit counts a connection against the quota of its address, or refuses it */
    public synchronized void applyQuota(Predicate<InetAddress> admit) {
        quota = admit;
    }

    /** The open connections that count against {@code max.connections}. */
    public synchronized int count() {
        return all;
    }

    public synchronized int countMax() {
        return limits.all();
    }

    /** Counts a connection, or says why there may not be another one; only one that was counted may {@link #leave}. */
    synchronized Optional<String> enter(InetAddress from) {
        if (all >= limits.all()) {
            return Optional.of(all + " connections are open, as many as max.connections allows");
        }
        int others = open.getOrDefault(from, 0);
        if (others >= limits.of(from)) {
            return Optional.of(
                    others + " connections of this address are open, as many as max.connections.per.ip or its"
                            + " override allows");
        }
        if (!quota.test(from)) {
            return Optional.of("this address connects more often than its quota connection_creation_rate allows");
        }
        open.put(from, others + 1);
        all++;
        return Optional.empty();
    }

    /** Counts a connection against the reserve; false if that is used up. */
    synchronized boolean enterReserve() {
        if (reserved >= RESERVE) {
            return false;
        }
        reserved++;
        return true;
    }

    synchronized void leaveReserve() {
        reserved--;
    }

    synchronized void leave(InetAddress from) {
        all--;
        open.merge(from, -1, (count, less) -> count + less == 0 ? null : count + less);
    }
}
