package io.kagami.it.cutover;

import static io.kagami.it.cutover.SourceAccess.APPLICATION_USER;
import static io.kagami.it.cutover.SourceAccess.MIRROR_USER;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.Ports;
import io.kagami.it.support.Sources;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.Relay;
import io.kagami.it.support.security.SecuredCluster;
import io.kagami.it.support.security.SecuredKafka;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** One Kafka broker, three Kagami nodes with the shipped defaults, and a link between them that can be cut. */
final class ReadmeSites implements AutoCloseable {
    /** Can log in to both secured clusters. */
    static final String GUEST = "guest";

    private static final String CLIENTS = "CLIENTS";
    private static final String LINK = "LINK";

    private final boolean secured;
    private final SecuredKafka kafka;
    private final int linkPort = Ports.free();
    private final Relay link = new Relay(linkPort);
    private final KagamiCluster nodes;
    private final ClientProperties kagami;

    /** @param secured whether both clusters have SASL_SSL, and Kafka an authorizer */
    ReadmeSites(String name, boolean secured) throws Exception {
        this.secured = secured;
        kafka = new SecuredKafka(name, Sources.NEWEST);
        if (secured) {
            SecuredCluster cluster = SecuredCluster.stopped(name, kafka.ca(), Map.of("sasl.jaas.config", users()));
            nodes = cluster.nodes();
            kagami = cluster.tls();
        } else {
            nodes = KagamiCluster.stopped(name, 3, Map.of());
            kagami = nodes.client();
        }
        nodes.ids().stream().map(nodes::node).forEach(node -> {
            // Three optimizing compilers would take most of the test's CPU time.
            node.asShipped().jvmOptions(List.of("-XX:TieredStopAtLevel=1"));
            node.unset("authorizer.class.name");
            node.unset("super.users");
        });
    }

    private static String users() {
        Map<String, String> options = new HashMap<>(Map.of("username", "node", "password", Canary.password("node")));
        Stream.of("node", "admin", MIRROR_USER, APPLICATION_USER, GUEST)
                .forEach(user -> options.put("user_" + user, Canary.password(user)));
        return Jaas.of(Jaas.PLAIN, options);
    }

    void start() {
        for (String listener : List.of(CLIENTS, LINK)) {
            kafka.listener(
                    listener,
                    secured ? "SASL_SSL" : "PLAINTEXT",
                    secured ? Map.of("sasl.enabled.mechanisms", "PLAIN", "plain.sasl.jaas.config", users()) : Map.of());
        }
        // Kafka replaces port 0 by the port that it has bound.
        kafka.configure(Map.of(
                "advertised.listeners",
                "PLAINTEXT://127.0.0.1:0,CLIENTS://localhost:%d,LINK://localhost:%d"
                        .formatted(kafka.port(CLIENTS), linkPort),
                "group.share.min.heartbeat.interval.ms",
                "1000",
                "group.share.heartbeat.interval.ms",
                "1000"));
        if (!secured) {
            kafka.configure(Map.of("authorizer.class.name", ""));
        }
        link.forwardTo(kafka.port(LINK));
        kafka.start();
        nodes.start();
        nodes.awaitBrokers();
    }

    SecuredKafka kafka() {
        return kafka;
    }

    KagamiCluster nodes() {
        return nodes;
    }

    /** The user matters only on secured sites. */
    ClientProperties client(Side side, String user) {
        ClientProperties endpoint = side == Side.KAGAMI
                ? kagami
                : kagami.with(kafka.endpoint(CLIENTS).values());
        return secured ? endpoint.sasl("PLAIN", Jaas.password(Jaas.PLAIN, user, Canary.password(user))) : endpoint;
    }

    /** How the mirror reaches Kafka. */
    ClientProperties overLink() {
        return client(Side.KAFKA, MIRROR_USER).with("bootstrap.servers", "localhost:" + linkPort);
    }

    void cutLink() throws IOException {
        link.close();
    }

    /** Runs a command line in a shell whose CLI is connected to Kagami. */
    Cli.Result run(String command) throws IOException {
        Map<String, String> environment = new HashMap<>(Map.of(
                "PATH",
                Checkout.distribution().resolve("bin") + ":" + System.getenv("PATH"),
                "KAGAMI_BOOTSTRAP_SERVER",
                kagami.address()));
        if (secured) {
            environment.put(
                    "KAGAMI_COMMAND_CONFIG",
                    client(Side.KAGAMI, "admin").write(kafka.dir()).toString());
        }
        Cli.Result result = Cli.run("sh", List.of("-ec", command), environment, 120);
        Announce.say(command + "\n" + result.out() + result.err());
        return result;
    }

    void restartKagamiWith(Map<String, String> configs) {
        nodes.ids().stream().map(nodes::node).forEach(node -> {
            node.kill9();
            configs.forEach(node::configure);
        });
        nodes.start();
        nodes.awaitBrokers();
    }

    @Override
    public void close() throws IOException {
        try (kafka;
                link) {
            if (secured) {
                // Closing a running node needs its PLAINTEXT listener, which now requires a login.
                nodes.ids().forEach(id -> nodes.node(id).kill9());
            }
            nodes.close();
        }
    }
}
