package io.kagami.sim.net;

import io.kagami.sim.runtime.Scheduler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/** TCP between simulated machines. Loss shows as it does to a program: bytes arrive late, never, or the connection is reset. */
public final class Network {
    private static final long LATENCY_NANOS_MIN = 50_000;
    private static final long LATENCY_NANOS_MAX = 500_000;
    private static final int FIRST_EPHEMERAL_PORT = 32_768;

    /** One direction between two machines. */
    public static final class Link {
        private int cuts;
        private long delayNanos;
        private long jitterNanos;
        private long bytesPerSecond = Long.MAX_VALUE;

        /** Drops all packets until it has been restored as often. */
        public void cut() {
            cuts++;
        }

        public void restore() {
            cuts--;
        }

        /** Adds to the latency of a local network. */
        public void delay(long fixedMs, long jitterMs) {
            delayNanos = fixedMs * 1_000_000;
            jitterNanos = jitterMs * 1_000_000;
        }

        /** Limits each connection. */
        public void bandwidth(long perSecond) {
            bytesPerSecond = perSecond;
        }
    }

    private record Route(InetAddress from, InetAddress to) {}

    private final Scheduler scheduler;
    private final SplittableRandom random;
    private final Map<Route, Link> links = new HashMap<>();
    private final Set<InetAddress> poweredOff = new HashSet<>();
    private final Map<InetSocketAddress, SimServerChannel> listeners = new HashMap<>();
    private final Set<Socket> sockets = new LinkedHashSet<>();
    private int channels;
    private int ports;

    public Network(Scheduler scheduler) {
        this.scheduler = scheduler;
        this.random = scheduler.newRandom();
    }

    public Link link(InetAddress from, InetAddress to) {
        return links.computeIfAbsent(new Route(from, to), route -> new Link());
    }

    public void power(InetAddress machine, boolean on) {
        if (on) {
            poweredOff.remove(machine);
        } else {
            poweredOff.add(machine);
            sockets.stream()
                    .filter(socket -> socket.local.getAddress().equals(machine))
                    .forEach(Socket::dropUnsent);
        }
    }

    /** Resets the connections of a machine that the filter accepts by their other end. The bytes in flight are lost. */
    public void reset(InetAddress machine, Predicate<InetSocketAddress> remote) {
        List.copyOf(sockets).stream()
                .filter(socket -> socket.local.getAddress().equals(machine) && remote.test(socket.remote))
                .forEach(Socket::abort);
    }

    /** Closes the sockets of a process that has ended. */
    public void closeAll(Host host) {
        listeners.values().removeIf(listener -> listener.host() == host);
        new ArrayList<>(sockets).stream().filter(socket -> socket.host == host).forEach(Socket::close);
    }

    Scheduler scheduler() {
        return scheduler;
    }

    boolean passes(InetAddress from, InetAddress to) {
        return link(from, to).cuts == 0 && !poweredOff.contains(from) && !poweredOff.contains(to);
    }

    boolean isOff(InetAddress machine) {
        return poweredOff.contains(machine);
    }

    long latencyNanos(InetAddress from, InetAddress to) {
        Link link = link(from, to);
        return link.delayNanos + random.nextLong(LATENCY_NANOS_MIN, LATENCY_NANOS_MAX + link.jitterNanos);
    }

    long transmissionNanos(InetAddress from, InetAddress to, int bytes) {
        return bytes * 1_000_000_000L / link(from, to).bytesPerSecond;
    }

    int nextChannel() {
        return channels++;
    }

    int nextPort() {
        return FIRST_EPHEMERAL_PORT + ports++ % FIRST_EPHEMERAL_PORT;
    }

    Map<InetSocketAddress, SimServerChannel> listeners() {
        return listeners;
    }

    Set<Socket> sockets() {
        return sockets;
    }
}
