package io.kagami.protocol.client;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/** Resolves one broker's host name, and puts the address that last responded first. Thread-safe. */
final class HostAddresses {
    /** A name service; it may block. */
    interface Resolver {
        InetAddress[] resolve(String host) throws UnknownHostException;
    }

    private final Resolver resolver;
    private volatile InetAddress preferred;

    HostAddresses() {
        this(InetAddress::getAllByName);
    }

    HostAddresses(Resolver resolver) {
        this.resolver = resolver;
    }

    List<InetAddress> resolve(String host) throws UnknownHostException {
        InetAddress first = preferred;
        return Arrays.stream(resolver.resolve(host))
                .sorted(Comparator.comparing(address -> !address.equals(first)))
                .toList();
    }

    void responded(InetAddress address) {
        preferred = address;
    }
}
