package io.kagami.protocol.client;

import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Where a cluster may send its clients. What brokers advertise is connected to from this machine, so one that lies could make it knock at doors
 * that only it can reach. Bootstrap servers are the operator's own word and are not looked at. Immutable.
 */
public final class AdvertisedHosts {
    /** For clients of a cluster that is trusted. */
    public static final AdvertisedHosts ANY = new AdvertisedHosts(null, Set.of());

    private static final String ANY_NAME_BELOW = "*.";

    /** Lower case; empty: all but addresses that no broker can have; null: all. */
    private final List<String> allowed;

    private final Set<Integer> ownPorts;

    private AdvertisedHosts(List<String> allowed, Set<Integer> ownPorts) {
        this.allowed = allowed;
        this.ownPorts = ownPorts;
    }

    /**
     * @param allowed names or addresses as they are advertised; {@code *.example.com} for all names below that one; empty for all
     * @param ownPorts where this very broker listens
     */
    public static AdvertisedHosts of(Collection<String> allowed, Collection<Integer> ownPorts) {
        return new AdvertisedHosts(
                allowed.stream().map(host -> host.toLowerCase(Locale.ROOT)).toList(), Set.copyOf(ownPorts));
    }

    /** Null, or why no connection is made to the node at this address. Does not block. */
    String refusal(Node node, InetAddress address) {
        if (node.id() < 0 || allowed == null) {
            return null;
        }
        if (ownPorts.contains(node.port()) && isHere(address)) {
            return "it is this broker's own address: its name now reaches this cluster, or the source's"
                    + " advertised.listeners are wrong";
        }
        if (!allowed.isEmpty()) {
            return isAllowed(node.host().toLowerCase(Locale.ROOT))
                    ? null
                    : "the host is not allowed (mirror.source.allowed.hosts)";
        }
        return address.isAnyLocalAddress() || address.isLinkLocalAddress() || address.isMulticastAddress()
                ? address.getHostAddress()
                        + " is not a valid broker address; to allow it, add it to mirror.source.allowed.hosts"
                : null;
    }

    private boolean isAllowed(String host) {
        return allowed.stream()
                .anyMatch(each ->
                        each.equals(host) || (each.startsWith(ANY_NAME_BELOW) && host.endsWith(each.substring(1))));
    }

    private static boolean isHere(InetAddress address) {
        try {
            return address.isLoopbackAddress()
                    || address.isAnyLocalAddress()
                    || NetworkInterface.getByInetAddress(address) != null;
        } catch (SocketException unknown) {
            return false;
        }
    }
}
