package io.kagami.broker.config;

import io.kagami.broker.config.BrokerConfig.HostPort;
import io.kagami.broker.config.BrokerConfig.Listener;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The syntax of listeners and addresses in a server file, and the host names that they imply. */
public final class Addresses {
    /** The file in which a running node lists its bound ports. */
    public static final String PORTS_FILE = "kagami.ports";

    private static final String NAME = "[A-Za-z0-9_.-]+";
    private static final String IPV6 = "[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*(?:%[\\w.-]+)?";
    /** As in Kafka, the host may be empty, and the brackets of an IPv6 address are optional. */
    private static final Pattern ADDRESS = Pattern.compile("(?:(?<name>" + NAME
            + ")://)?(?<host>\\[[0-9a-fA-F:.]+(?:%[\\w.-]+)?]|" + IPV6 + "|[^:\\[\\]/@\\s]*):(?<port>\\d{1,5})");

    private Addresses() {}

    /** Parses {@code NAME://host:port}. */
    static Optional<Listener> listener(String text) {
        return match(text)
                .filter(match -> match.group("name") != null)
                .map(match -> new Listener(match.group("name"), hostPort(match)));
    }

    /** Parses {@code host:port}, which may begin with a listener name. */
    static Optional<HostPort> address(String text) {
        return match(text).map(Addresses::hostPort);
    }

    private static Optional<Matcher> match(String text) {
        return Optional.of(ADDRESS.matcher(text))
                .filter(match -> match.matches() && Integer.parseInt(match.group("port")) <= 65_535);
    }

    private static HostPort hostPort(Matcher match) {
        return new HostPort(match.group("host").replaceAll("[\\[\\]]", ""), Integer.parseInt(match.group("port")));
    }

    static boolean isWildcard(String host) {
        return host.isEmpty() || host.equals("0.0.0.0") || host.equals("::");
    }

    static boolean isDnsName(String host) {
        return !host.matches("(?i)localhost|[0-9.]*|.*:.*");
    }

    /** Whether the addresses of a name lead to a listener and to no other machine. The name of a headless Service has those of all pods. */
    static boolean reachOnly(List<InetAddress> addresses, String boundHost)
            throws UnknownHostException, SocketException {
        List<InetAddress> listening = new ArrayList<>();
        List<InetAddress> remote = new ArrayList<>();
        for (InetAddress each : addresses) {
            boolean local = each.isLoopbackAddress() || NetworkInterface.getByInetAddress(each) != null;
            if (isWildcard(boundHost) ? local : each.equals(InetAddress.getByName(boundHost))) {
                listening.add(each);
            } else if (!local) {
                remote.add(each);
            }
        }
        // A machine may have a record for an IP version that it does not use.
        return !listening.isEmpty()
                && remote.stream()
                        .noneMatch(each -> each.getClass() == listening.get(0).getClass());
    }

    /**
     * The host to advertise for a listener that names none. As in Kafka it is the canonical name of this machine, unless the listener cannot be
     * reached under that name.
     */
    static String localHost(String boundHost) throws UnknownHostException {
        if (isWildcard(boundHost)) {
            return InetAddress.getLocalHost().getCanonicalHostName();
        }
        try {
            String name = InetAddress.getLocalHost().getCanonicalHostName();
            return List.of(InetAddress.getAllByName(name)).contains(InetAddress.getByName(boundHost))
                    ? name
                    : boundHost;
        } catch (UnknownHostException e) {
            return boundHost;
        }
    }
}
