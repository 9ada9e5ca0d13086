package io.kagami.broker.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.Broker;
import io.kagami.broker.TestPorts;
import io.kagami.broker.config.BrokerConfig.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Forms of server files that Apache Kafka accepts. Each starts, or is refused with the key to change. */
class KafkaFilesTest {
    private static final String ZOOKEEPER = "zookeeper.connect=127.0.0.1:2181";

    @TempDir
    Path dir;

    private BrokerConfig load(String node, String... lines) throws IOException {
        List<String> all = new ArrayList<>(List.of("log.dirs=" + dir.resolve(node), "metrics.listener="));
        all.addAll(List.of(lines));
        if (Stream.of(lines).noneMatch(line -> line.startsWith("listeners="))) {
            all.add("listeners=PLAINTEXT://127.0.0.1:0");
        }
        return BrokerConfig.load(Files.write(dir.resolve(node + ".properties"), all), List.of());
    }

    private static Broker start(BrokerConfig config) throws IOException {
        return Broker.start(config, InstantSource.system(), (what, failure) -> {
            throw new AssertionError(what, failure);
        });
    }

    private static Admin admin(Broker broker, String listener) {
        return Admin.create(Map.of(
                "bootstrap.servers",
                "127.0.0.1:" + broker.addresses().get(listener).getPort()));
    }

    @Test
    void aListenerNameHasHyphensAndItsAdvertisedHostIsEmpty() throws Exception {
        BrokerConfig config = load(
                "node",
                "listeners=APPS-INTERNAL://127.0.0.1:0",
                "advertised.listeners=APPS-INTERNAL://:0",
                "listener.security.protocol.map=APPS-INTERNAL:PLAINTEXT");
        try (Broker broker = start(config);
                Admin admin = admin(broker, "APPS-INTERNAL")) {
            Node node = admin.describeCluster().controller().get();
            assertThat(InetAddress.getAllByName(node.host())).contains(InetAddress.getLoopbackAddress());
        }
    }

    @Test
    void aHyphenatedListenerHasItsOwnSecurityKeys() throws IOException {
        BrokerConfig config = load(
                "node",
                "listeners=REPLICATION-9091://127.0.0.1:0",
                "listener.security.protocol.map=REPLICATION-9091:SSL",
                "listener.name.replication-9091.ssl.client.auth=required");
        assertThat(config.security().listeners().get(0).authenticates()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "A_1://host-1.example:7,host-1.example",
        "A://[::1]:7,::1",
        "A://::1:7,::1",
        "A.B://[fe80::1%eth0]:7,fe80::1%eth0",
        "A://:7,''"
    })
    void listenerSyntax(String text, String host) {
        assertThat(Addresses.listener(text).orElseThrow().address()).isEqualTo(new HostPort(host, 7));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "host:7",
                "A://host",
                "A://host:65536",
                "A://host:1:7",
                "A://a b:7",
                "\"A://host:7\"",
                "A://[host]:7"
            })
    void malformedListeners(String text) {
        assertThat(Addresses.listener(text)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"node", "./node/", "link"})
    void theMetadataDirectoryMayBeALogDirectory(String name) throws Exception {
        Files.createSymbolicLink(dir.resolve("link"), Files.createDirectory(dir.resolve("node")));
        try (Broker broker = start(load("node", "metadata.log.dir=" + dir + "/" + name));
                Admin admin = admin(broker, "PLAINTEXT")) {
            admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1)))
                    .all()
                    .get();
        }
        try (Broker broker = start(load("node"));
                Admin admin = admin(broker, "PLAINTEXT")) {
            assertThat(admin.listTopics().names().get()).containsExactly("orders");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "default.replication.factor=3",
                "offsets.topic.replication.factor=2",
                "transaction.state.log.replication.factor=3",
                "min.insync.replicas=2"
            })
    void aMemberOfAZooKeeperClusterFoundsNoClusterOfItsOwn(String replication) {
        assertThatThrownBy(() -> load("node", ZOOKEEPER, replication))
                .isInstanceOf(ConfigFault.class)
                .hasMessageContainingAll("node.properties:3", replication, "controller.quorum.voters");
        assertThat(dir.resolve("node")).doesNotExist();
    }

    @Test
    void aFurtherZooKeeperBrokerWithKafkasDefaultReplicationIsAMemberToo() throws IOException {
        assertThatThrownBy(() -> load("node", ZOOKEEPER, "broker.id=2"))
                .isInstanceOf(ConfigFault.class)
                .hasMessageContaining("controller.quorum.voters");
        assertThat(load("node", ZOOKEEPER, "broker.id=2", "offsets.topic.replication.factor=1")
                        .nodeId())
                .isEqualTo(2);
    }

    @Test
    void everyOtherFileOfAClusterStartsAloneOnlyWithAWarning() throws IOException {
        String replicated = "default.replication.factor=3";
        assertThat(load("node", ZOOKEEPER).warnings())
                .anyMatch(warning -> warning.contains("controller.quorum.voters"));
        assertThat(load("node", replicated).warnings())
                .singleElement()
                .asString()
                .contains(replicated, "controller.quorum.voters");
        start(load("node")).close();
        assertThat(load("node", replicated).warnings()).isEmpty();
        assertThat(load("node", ZOOKEEPER, replicated).warnings())
                .as("the node's data stays available")
                .anyMatch(warning -> warning.contains("controller.quorum.voters"));
    }

    @Test
    void aSeparateControllerIsFoundedOnceAndServesABrokerWithoutAControllerListener()
            throws IOException, InterruptedException, ExecutionException {
        String address = "127.0.0.1:" + TestPorts.reserve(1).get(0);
        String quorum = "controller.listener.names=CONTROLLER\ncontroller.quorum.bootstrap.servers=" + address;
        String[] controller = {"process.roles=controller", "node.id=7", "listeners=CONTROLLER://" + address, quorum};
        String voters = "controller.quorum.voters=7@" + address;
        assertThatThrownBy(() -> load("controller", controller))
                .isInstanceOf(ConfigFault.class)
                .hasMessageContaining(voters);
        assertThat(dir.resolve("controller")).doesNotExist();

        start(BrokerConfig.load(dir.resolve("controller.properties"), List.of(voters)))
                .close();
        try (Broker restarted = start(load("controller", controller));
                Broker broker = start(load("broker", "process.roles=broker", "node.id=8", quorum));
                Admin admin = admin(broker, "PLAINTEXT")) {
            assertThat(restarted.addresses()).isEmpty();
            admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1)))
                    .all()
                    .get();
            assertThat(admin.describeCluster().nodes().get())
                    .extracting(Node::id)
                    .containsExactly(8);
            assertThat(admin.describeMetadataQuorum().quorumInfo().get().leaderId())
                    .isEqualTo(7);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "controller.quorum.voters=1@:9093",
                "controller.quorum.voters=1@0.0.0.0:9093",
                "controller.quorum.bootstrap.servers=0.0.0.0:9093"
            })
    void aSoleControllerNeedsNoHostInItsQuorum(String quorum) throws IOException {
        ClusterConfig cluster = load(
                        "node",
                        "listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093",
                        "controller.listener.names=CONTROLLER",
                        quorum)
                .cluster();
        assertThat(cluster.standalone()).isTrue();
        assertThat(cluster.controllerAddress()).isEqualTo("127.0.0.1:9093");
    }

    @Test
    void aBrokerLogsInToTheControllersWithTheKeysOfTheirListener() throws IOException {
        String broker = "process.roles=broker\ncontroller.quorum.voters=7@127.0.0.1:9093";
        assertThatThrownBy(() -> load("node", broker)).hasMessageContaining("controller.listener.names");
        SecurityConfig security = load(
                        "node",
                        broker,
                        "controller.listener.names=CONTROLLER",
                        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SSL",
                        "listener.name.controller.ssl.truststore.location=/ca.pem")
                .security();
        assertThat(security.controller().orElseThrow().tls()).containsEntry("ssl.truststore.location", "/ca.pem");
    }

    @Test
    void vendorKeysWithoutEffectGiveOneWarning() throws IOException {
        List<String> keys = List.of(
                "confluent.license.topic.replication.factor",
                "confluent.security.event.logger.exporter.kafka.topic.replicas",
                "confluent.metrics.reporter.sasl.jaas.config",
                "cruise.control.metrics.topic",
                "prometheus.metrics.reporter.listener.enable");
        BrokerConfig config = load("node", String.join("=2\n", keys) + "=2", "confluent.tier.enable=false");
        assertThat(config.warnings()).singleElement().asString().contains(keys).contains("/metrics");
    }

    @ParameterizedTest
    @CsvSource({
        "confluent.authorizer.access.rule.providers=CONFLUENT,security",
        "confluent.metadata.server.authentication.method=canary,security",
        "confluent.value.schema.validation=true,security",
        "ldap.java.naming.security.credentials=canary,security",
        "strimzi.authorization.client.id=canary,security",
        "confluent.tier.enable=true,durability",
        "confluent.log.placement.constraints=canary,durability"
    })
    void vendorKeysThatProtectSomethingAreRefused(String line, String what) {
        assertThatThrownBy(() -> load("node", line))
                .isInstanceOf(ConfigFault.class)
                .hasMessageContainingAll("node.properties:3", what)
                .hasMessageNotContaining("canary");
    }

    @Test
    void onlyAChosenMetricsPortMustBeFree() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            BrokerConfig chosen = load("chosen", "metrics.listener=http://127.0.0.1:" + taken.getLocalPort());
            assertThatThrownBy(() -> start(chosen)).isInstanceOf(IOException.class);
        }
        List<BrokerConfig> defaults = Stream.of("one", "two")
                .map(node -> BrokerConfigReader.parse(
                        List.of("listeners=PLAINTEXT://127.0.0.1:0", "log.dirs=" + dir.resolve(node)), node))
                .toList();
        try (Broker one = start(defaults.get(0));
                Broker two = start(defaults.get(1))) {
            assertThat(two.addresses().get("PLAINTEXT"))
                    .isNotNull()
                    .isNotEqualTo(one.addresses().get("PLAINTEXT"));
        }
    }

    @Test
    void onlyKafkasRackAwareSelectorIsKnown() throws IOException {
        BrokerConfig rackAware =
                load("node", "replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector");
        assertThat(rackAware.rackAwareReplicaSelector()).isTrue();
        assertThat(rackAware.warnings()).isEmpty();
        BrokerConfig plugin = load("node", "replica.selector.class=com.example.Selector");
        assertThat(plugin.rackAwareReplicaSelector()).isFalse();
        assertThat(plugin.warnings()).singleElement().asString().contains("RackAwareReplicaSelector");
    }
}
