package io.kagami.suites.standin;

import io.kagami.suites.host.Nodes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import kafka.server.KafkaConfig;
import kafka.server.SharedServer;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.metadata.UserScramCredentialRecord;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.internals.ScramCredentialUtils;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.server.ServerSocketFactory;

/** One node of a test's cluster. It turns the test's configs into a server file, and has the host run that. */
final class Node {
    private static final Map<SharedServer, Node> ALL = new WeakHashMap<>();

    private final int id;
    private final String clusterId;
    private final Binder sockets;
    private final Path file;
    private final Map<String, String> keys = new TreeMap<>();
    private final SequencedMap<String, Integer> ports = new LinkedHashMap<>();
    private final Map<String, String> scramUsers = new TreeMap<>();

    /** Null for a controller, and before the first start. */
    private volatile Probe probe;

    private volatile boolean running;

    private interface Binder {
        ServerSocketChannel bind(String listener, InetSocketAddress address) throws IOException;
    }

    private Node(SharedServer shared, KafkaConfig config) {
        id = config.nodeId();
        clusterId = shared.clusterId();
        if (Release.IS_LATEST) {
            ServerSocketFactory factory = shared.socketFactory();
            sockets = new Binder() {
                @Override
                public ServerSocketChannel bind(String listener, InetSocketAddress address) throws IOException {
                    return factory.openServerSocket(listener, address, 50, -1);
                }
            };
        } else {
            sockets = (listener, address) -> ServerSocketChannel.open().bind(address);
        }
        file = Nodes.newFile(id);
        config.originals().forEach((key, value) -> {
            if (value != null) {
                keys.put(key, text(value));
            }
        });
    }

    static synchronized Node of(SharedServer shared, KafkaConfig config) {
        return ALL.computeIfAbsent(shared, any -> new Node(shared, config));
    }

    private static synchronized List<Node> all() {
        return List.copyOf(ALL.values());
    }

    private static String text(Object value) {
        return switch (value) {
            case Password password -> password.value();
            case Class<?> type -> type.getName();
            case Collection<?> values -> values.stream().map(Node::text).collect(Collectors.joining(","));
            default -> value.toString();
        };
    }

    int id() {
        return id;
    }

    String clusterId() {
        return clusterId;
    }

    boolean isRunning() {
        return running;
    }

    boolean hasAuthorizer() {
        return !config("authorizer.class.name", "").isEmpty();
    }

    String config(String key, String otherwise) {
        return keys.getOrDefault(key, otherwise);
    }

    Map<String, Integer> ports() {
        return ports;
    }

    int port(ListenerName listener) {
        return ports.get(listener.value().toUpperCase(Locale.ROOT));
    }

    int firstPort() {
        return ports.firstEntry().getValue();
    }

    /** Those of this cluster that run. */
    Stream<Node> brokers() {
        return withRole("broker").filter(Node::isRunning);
    }

    /** It may have stopped. A restart can have made a further one with that ID. */
    Optional<Node> broker(int wanted) {
        return withRole("broker").filter(node -> node.id == wanted).max(Comparator.comparing(Node::isRunning));
    }

    private Stream<Node> withRole(String role) {
        return all().stream().filter(node -> node.clusterId.equals(clusterId) && node.is(role));
    }

    private boolean is(String role) {
        return keys.get("process.roles").contains(role);
    }

    /** Of this node if it can answer, or else of any broker. */
    Probe probe() {
        return running && probe != null
                ? probe
                : brokers().findAny().orElseThrow(() -> new Inside("a cluster without a broker")).probe;
    }

    void bootstrap(BootstrapMetadata metadata) {
        metadata.records().forEach(record -> {
            if (record.message() instanceof UserScramCredentialRecord user) {
                scramUsers.put(
                        Nodes.SCRAM_USER
                                + ScramMechanism.fromType(user.mechanism()).mechanismName() + "." + user.name(),
                        ScramCredentialUtils.credentialToString(new ScramCredential(
                                user.salt(), user.storedKey(), user.serverKey(), user.iterations())));
            }
        });
    }

    synchronized void start() throws IOException, InterruptedException {
        if (!running) {
            if (ports.isEmpty()) {
                configure();
            }
            Nodes.start(file, keys);
            running = true;
        }
    }

    /** Kafka's kit would keep the controller of a combined node running, which no real node can. The other brokers may depend on it. */
    void stopBroker() throws InterruptedException {
        if (is("controller")
                && withRole("controller").count() == 1
                && withRole("broker").count() > 1) {
            throw new Inside("the broker of a combined node without its controller");
        }
        stop();
    }

    void stop() throws InterruptedException {
        running = false;
        Nodes.stop(file);
    }

    private void configure() throws IOException {
        if (config("controller.quorum.voters", "").isEmpty()
                && config("controller.quorum.bootstrap.servers", "").contains(",")) {
            throw new Inside("the voters in the directory that Kafka's kit has formatted");
        }
        bindPorts();
        keys.put("cluster.id", clusterId);
        // An earlier test may have had the same cluster ID.
        List<Node> controllers = withRole("controller")
                .filter(node -> node == this || node.running)
                .toList();
        controllers.forEach(controller -> keys.putAll(controller.scramUsers));
        // Kafka's older kit passes the only controller's port beside the configs.
        keys.computeIfPresent(
                "controller.quorum.voters",
                (key, voters) -> voters.endsWith(":0")
                        ? controllers.getFirst().id + "@localhost:"
                                + controllers.getFirst().firstPort()
                        : voters);
        if (!keys.containsKey("log.dir")) {
            keys.putIfAbsent("log.dirs", keys.get("metadata.log.dir"));
        }
        if (!Release.IS_LATEST) {
            // The control would keep the feature levels of the test's release.
            keys.put("metadata.log.dir", Files.createTempDirectory("metadata").toString());
        }
        if (hasAuthorizer()) {
            keys.merge("super.users", "User:" + Probe.USER, (others, own) -> others + ";" + own);
        }
        if (is("broker")) {
            probe = openProbe();
        }
    }

    /** The kit may have bound a socket for the node in advance, and told the others its port. */
    private void bindPorts() throws IOException {
        List<String> listeners = new ArrayList<>();
        for (String listener : keys.get("listeners").split("\\s*,\\s*", 0)) {
            String name = listener.substring(0, listener.indexOf(':')).toUpperCase(Locale.ROOT);
            int wanted = Integer.parseInt(listener.substring(listener.lastIndexOf(':') + 1));
            try (ServerSocketChannel socket =
                    sockets.bind(name, new InetSocketAddress(InetAddress.getLoopbackAddress(), wanted))) {
                ports.put(name, socket.socket().getLocalPort());
            }
            listeners.add(name + "://localhost:" + ports.get(name));
        }
        keys.put("listeners", String.join(",", listeners));
        ports.forEach((name, port) -> keys.computeIfPresent(
                "advertised.listeners",
                (key, list) -> list.replaceAll("(?<=^|,)(" + name + "://[^:]*):0(?=,|$)", "$1:" + port)));
    }

    /** The stand-ins need a listener without TLS on which they have all rights. If the test has none, its broker gets one more. */
    private Probe openProbe() {
        String protocols = config("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT");
        for (String name : ports.keySet()) {
            if (!hasAuthorizer()
                    && !keys.get("controller.listener.names").contains(name)
                    && List.of(protocols.split("\\s*,\\s*", 0)).contains(name + ":PLAINTEXT")) {
                return new Probe(ports.get(name), false);
            }
        }
        int port = Nodes.freePort();
        Stream.of("listeners", "advertised.listeners")
                .forEach(key -> keys.computeIfPresent(key, (same, list) -> list + ",PROBE://localhost:" + port));
        keys.put("listener.security.protocol.map", protocols + ",PROBE:SASL_PLAINTEXT");
        keys.put("listener.name.probe.sasl.enabled.mechanisms", "PLAIN");
        keys.put(
                "listener.name.probe.plain.sasl.jaas.config",
                PlainLoginModule.class.getName() + " required user_" + Probe.USER + "=\"" + Probe.USER + "\";");
        if (keys.containsKey("principal.builder.class")) {
            keys.put("listener.name.probe.principal.builder.class", DefaultKafkaPrincipalBuilder.class.getName());
        }
        return new Probe(port, true);
    }
}
