package io.kagami.protocol.client;

import io.kagami.protocol.Printable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The parser of bootstrap addresses: {@code host:port} or {@code [v6 address]:port}. As in Kafka, a listener name such as {@code SSL://} before it is ignored. */
public final class HostPort {
    private static final Pattern ADDRESS =
            Pattern.compile("(?:[\\w.%-]+://)?(?:([\\w.%-]{1,255})|\\[([\\w.%:-]{1,255})]):\\+?0*(\\d{1,5})");
    private static final int PORT_MAX = 65_535;

    private HostPort() {}

    /** An empty name would resolve to this very machine. */
    static boolean usable(String host, int port) {
        return host != null && !host.isBlank() && port > 0 && port <= PORT_MAX;
    }

    /** @throws IllegalArgumentException that says how to write the address */
    public static Node parse(String server, int id) {
        String text = server.strip();
        Matcher address = ADDRESS.matcher(text);
        if (address.matches() && !text.matches("https?://.*")) {
            String host = address.group(1) != null ? address.group(1) : address.group(2);
            int port = Integer.parseInt(address.group(3));
            if (usable(host, port)) {
                return new Node(id, host, port);
            }
        }
        if (text.contains("@")) {
            throw new IllegalArgumentException(
                    "a bootstrap server is not host:port; credentials belong in sasl.jaas.config");
        }
        boolean several = text.chars().anyMatch(c -> c == ';' || Character.isWhitespace(c));
        throw new IllegalArgumentException("bootstrap server '" + Printable.text(Printable.shorten(server))
                + "' is not host:port" + (several ? "; for several servers, separate with commas" : ""));
    }
}
