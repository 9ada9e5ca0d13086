package io.kagami.broker.network;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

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
    private int all;
    private int reserved;

    public ConnectionLimits(Limits limits) {
        this.limits = limits;
    }

    /** For connections that come from now on; those that are open stay. */
    public synchronized void set(Limits wanted) {
        limits = wanted;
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
