package io.kagami.it.containers;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.it.containers.Chart.Json;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Ports;
import io.kagami.it.support.Reading;
import io.kagami.it.support.Sources;
import io.kagami.it.support.SteadyLoad;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.KeyMaterial;
import io.kagami.it.support.security.Relay;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.TestAcls;
import io.kagami.protocol.JsonText;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Runs the rendered chart as three processes. The test's clients use the external listener, through a relay for each pod's Service. */
@FullTier
class ChartClusterIT {
    private static final String READY = "readinessProbe";
    private static final String ORDERS = "orders";
    private static final String LOCAL = "local";
    private static final String[] HOSTS = {"*.dr-kagami-nodes.kafka.svc.cluster.local", "127.0.0.1"};
    private static final int PARTITIONS = 3;
    private static final int RECORDS_PER_BATCH = 5 * PARTITIONS;

    private final String adminPassword = Canary.password("admin");
    private final String nodePassword = Canary.password("node");
    private final List<ChartPod> pods = new ArrayList<>();
    private final List<AutoCloseable> resources = new ArrayList<>();
    private ClientProperties client;
    private Admin admin;
    private CertificateAuthority ca;
    private int addresses;

    @BeforeEach
    void render() throws Exception {
        Chart.assumeInstalled("helm", "kubectl");
        StringBuilder values = new StringBuilder(Chart.SECURED + ",config.mirror\\.state\\.topic\\.num\\.partitions=3");
        for (String port : List.of("client", "controller", "broker", "external", "metrics")) {
            values.append(",ports.").append(port).append('=').append(Ports.free());
        }
        List<Integer> external = List.of(Ports.free(), Ports.free(), Ports.free());
        for (int id = 0; id < 3; id++) {
            values.append(",external.addresses[%d].host=127.0.0.1,external.addresses[%d].port=%d"
                    .formatted(id, id, external.get(id)));
        }
        List<Json> objects = Chart.render(values.toString());

        ca = new CertificateAuthority(TestDirs.fresh("chart-ca"), "chart");
        Map<String, Map<String, String>> secrets = Map.of(
                "kagami-tls", tlsSecret(ca.issue("kagami", HOSTS), ca),
                "kagami-sasl", Map.of("node-password", nodePassword, "admin-password", adminPassword),
                "kagami-mirror-key",
                        Map.of("mirror-secrets.key", Base64.getEncoder().encodeToString(new byte[32])));
        for (int id = 0; id < 3; id++) {
            ChartPod pod = closing(new ChartPod(objects, id, secrets));
            pods.add(pod);
            closing(new Relay(external.get(id)))
                    .forwardTo(() -> new InetSocketAddress(pod.address(), pod.port("external")));
        }
        client = ClientProperties.of(
                        "bootstrap.servers",
                        external.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(",")))
                .with("security.protocol", "SASL_SSL")
                .with(ca.root().trustStore("PEM"))
                .sasl("PLAIN", login("kagami-admin", adminPassword));
    }

    private static Map<String, String> tlsSecret(KeyMaterial key, CertificateAuthority... trusted) throws Exception {
        return Map.of(
                "tls.key",
                key.traditionalKeyPem(),
                "tls.crt",
                key.certificatePem(),
                "ca.crt",
                CertificateAuthority.bundle(trusted));
    }

    @AfterEach
    void stop() throws Exception {
        for (int i = resources.size() - 1; i >= 0; i--) {
            resources.get(i).close();
        }
    }

    private <T extends AutoCloseable> T closing(T resource) {
        resources.add(resource);
        return resource;
    }

    private static String login(String user, String password) {
        return "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"" + user + "\" password=\""
                + password + "\";";
    }

    private String newAddress() {
        return "127.0.33." + ++addresses;
    }

    /** Tells these pods the current addresses of all. */
    private void publish(List<ChartPod> to) throws IOException {
        String hosts = pods.stream()
                .filter(pod -> pod.address() != null)
                .map(pod -> pod.address() + " " + pod.host + "\n")
                .collect(Collectors.joining());
        for (ChartPod pod : to) {
            pod.resolve(hosts);
        }
    }

    /** The last pod starts first, and each runs before its name resolves. */
    private void found() throws Exception {
        for (int id = 2; id >= 0; id--) {
            pods.get(id).start(newAddress());
            pods.get(id).await("startupProbe");
            assertThat(pods.get(id).probe(READY)).isEqualTo(503);
            assertThat(pods.get(id).probe("livenessProbe")).isEqualTo(200);
            publish(pods);
        }
        pods.forEach(pod -> pod.await(READY));
        admin = closing(Admin.create(client.configs()));
        Fill.get(admin.createTopics(List.of(new NewTopic(LOCAL, PARTITIONS, (short) 3)))
                .all());
    }

    /** When a pod is ready, the next one may stop at once. */
    private void replace(ChartPod pod) throws IOException {
        pod.start(newAddress());
        publish(pods);
        pod.await(READY);
    }

    private void awaitBrokers(Integer... ids) {
        Eventually.succeeds(
                SOON, () -> assertThat(Fill.get(admin.describeCluster().nodes()))
                        .extracting(Node::id)
                        .containsExactlyInAnyOrder(ids));
    }

    private static List<String> read(ClientProperties from, int batches) {
        try (var consumer = Reading.consumer(from.address(), from.configs())) {
            consumer.assign(IntStream.range(0, PARTITIONS)
                    .mapToObj(number -> new TopicPartition(ORDERS, number))
                    .toList());
            return Reading.poll(consumer, batches * RECORDS_PER_BATCH).stream()
                    .map(Reading::line)
                    .sorted()
                    .toList();
        }
    }

    /** Through the chart's Job. The first password is wrong, so records arrive only if its replacement takes effect. */
    private static void applyMirror(ChartPod pod, SecuredKafka prod) throws Exception {
        ClientProperties source = prod.client("SASL_SSL");
        String password = Canary.password("mirror");
        prod.setPassword("SCRAM-SHA-512", "mirror", password);
        Map<String, String> configs = new HashMap<>(source.values());
        configs.putAll(Map.of(
                "sasl.mechanism",
                "SCRAM-SHA-512",
                "sasl.username",
                "mirror",
                "sasl.password",
                "${directory:/run/kagami/sources:password}"));
        Path file = Files.writeString(
                prod.dir().resolve("mirrors.yaml"),
                "mirrors:\n- name: prod\n  topics: " + ORDERS + "\n  configs: " + JsonText.write(configs));
        List<Json> objects = Chart.parse(Cli.run(
                        "helm",
                        List.of(
                                "template",
                                "dr",
                                Chart.DIRECTORY,
                                "--set",
                                Chart.SECURED + ",mirrors.secretName=sources",
                                "--set-file",
                                "mirrors.file=" + file))
                .ok()
                .out());

        Cli.Result created = pod.runJob(objects, Map.of("password", Canary.password("wrong")))
                .ok();
        Cli.Result rotated = pod.runJob(objects, Map.of("password", password)).ok();
        assertThat(created.out()).contains("+ ssl.truststore.location");
        assertThat(rotated.out()).hasLineCount(2).contains("~ sasl.jaas.config");
        assertThat(pod.runJob(objects, Map.of("password", password)).ok().out()).hasLineCount(1);
        String described =
                pod.kagami("mirrors", "describe", "prod", "--yaml").ok().out();
        assertThat(pod.kagami(
                                "mirrors",
                                "apply",
                                Files.writeString(file, described).toString())
                        .ok()
                        .out())
                .hasLineCount(1);
        assertThat(Canary.findIn(created + described + rotated)).isEmpty();
    }

    @Test
    void theNodesMirrorThroughRestartsAndALostVolumeAndFailOver() throws Exception {
        found();
        awaitBrokers(0, 1, 2);
        assertThat(Fill.get(admin.describeCluster().nodes()))
                .allMatch(node -> node.rack().equals("zone-" + node.id()));
        try (Admin asNode = Admin.create(
                client.sasl("PLAIN", login("kagami-node", nodePassword)).configs())) {
            assertThatThrownBy(() -> asNode.describeCluster().nodes().get())
                    .hasCauseInstanceOf(SaslAuthenticationException.class);
        }

        SecuredKafka prod = closing(new SecuredKafka("chart", Sources.NEWEST));
        prod.scramListener("SASL_SSL");
        prod.start();
        Fill.create(prod.plaintext(), ORDERS, PARTITIONS, Map.of());
        TestAcls.create(
                prod.admin(),
                "ALLOW mirror DESCRIBE CLUSTER kafka-cluster",
                "ALLOW mirror ALL TOPIC *",
                "ALLOW mirror DESCRIBE GROUP *");
        ChartPod first = pods.get(0);
        applyMirror(first, prod);
        SteadyLoad load = closing(new SteadyLoad(client, LOCAL, PARTITIONS, 100));
        load.awaitProgress();
        for (int id = 2; id >= 0; id--) {
            pods.get(id).stop();
            Fill.batches(prod.plaintext(), ORDERS, PARTITIONS, 1);
            replace(pods.get(id));
        }
        load.awaitProgress();

        Process frozen = pods.get(1).loseMachine();
        resources.add(() -> frozen.destroyForcibly().onExit().join());
        Fill.batches(prod.plaintext(), ORDERS, PARTITIONS, 1);
        replace(pods.get(1));
        List<String> expected = read(ClientProperties.of("bootstrap.servers", prod.plaintext()), 4);
        assertThat(read(client, 4)).isEqualTo(expected);
        load.awaitProgress();

        // The node that lost its volume is now needed for the quorum and for min.insync.replicas.
        prod.process().kill(1);
        pods.get(2).kill();
        awaitBrokers(0, 1);
        first.kagami("mirrors", "--stop", "--mirror", "prod", "--topics", ORDERS)
                .ok();
        assertThat(read(client, 4)).isEqualTo(expected);
        closing(new SteadyLoad(client, ORDERS, PARTITIONS, 100)).awaitProgress();
        load.stopAndVerify();
        pods.forEach(pod -> assertThat(Canary.findIn(pod.log())).isEmpty());
    }

    @Test
    void certificatesAndCasChangeWithoutARestartAndARestartedNodeRejoins() throws Exception {
        CertificateAuthority second = new CertificateAuthority(TestDirs.fresh("chart-ca-2"), "chart");
        CertificateAuthority third = new CertificateAuthority(TestDirs.fresh("chart-ca-3"), "chart");
        Files.writeString(
                Path.of(client.values().get("ssl.truststore.location")),
                CertificateAuthority.bundle(ca, second, third));
        found();
        SteadyLoad load = closing(new SteadyLoad(client, LOCAL, PARTITIONS, 100));
        KeyMaterial renewed = ca.issueEc("renewed", HOSTS);
        KeyMaterial rolled = second.issue("rolled", HOSTS);
        ChartPod early = pods.get(0);

        // In a renewal and in each step of a rollover, one pod restarts before the others have the Secret.
        for (Map<String, String> secret : List.of(
                tlsSecret(renewed, ca),
                tlsSecret(renewed, ca, second),
                tlsSecret(rolled, ca, second),
                tlsSecret(rolled, second))) {
            early.update("kagami-tls", secret);
            restart(early);
            for (ChartPod pod : pods.subList(1, 3)) {
                pod.update("kagami-tls", secret);
            }
            pods.forEach(pod -> awaitServed(pod, secret));
            load.awaitProgress();
        }

        Map<String, String> swapped = tlsSecret(third.issueEc("swapped", HOSTS), third);
        early.update("kagami-tls", swapped);
        awaitServed(early, "external", swapped);
        load.awaitProgress();
        awaitServed(early, "controller", tlsSecret(rolled));
        for (ChartPod pod : pods.subList(1, 3)) {
            pod.update("kagami-tls", swapped);
        }
        pods.forEach(pod -> awaitServed(pod, swapped));
        restart(pods.get(2));
        load.awaitProgress();
        load.stopAndVerify();
        pods.forEach(pod -> assertThat(Canary.findIn(pod.log())).isEmpty());
    }

    private static void restart(ChartPod pod) throws IOException {
        pod.stop();
        pod.start(pod.address());
        pod.await(READY);
    }

    private static void awaitServed(ChartPod pod, Map<String, String> secret) {
        List.of("client", "external", "broker", "controller").forEach(listener -> awaitServed(pod, listener, secret));
    }

    private static void awaitServed(ChartPod pod, String listener, Map<String, String> secret) {
        Eventually.within(SOON).alias(listener + " of " + pod.name).until(() -> {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
            try (SSLSocket socket =
                    (SSLSocket) context.getSocketFactory().createSocket(pod.address(), pod.port(listener))) {
                byte[] served = socket.getSession().getPeerCertificates()[0].getEncoded();
                return secret.get("tls.crt")
                        .replace("\n", "")
                        .contains(Base64.getEncoder().encodeToString(served));
            }
        });
    }

    @Test
    void aNodeRejoinsAfterTheOthersHaveSwappedTheirAddresses() throws Exception {
        found();
        List<ChartPod> swapped = pods.subList(1, 3);
        String second = pods.get(1).address();
        swapped.forEach(ChartPod::stop);
        pods.get(1).start(pods.get(2).address());
        pods.get(2).start(second);
        // Each starts while the other's name still resolves to itself.
        swapped.forEach(pod -> pod.await("startupProbe"));
        publish(swapped);
        // Node 0 still has the old records, so it reaches each of the two under the other's name.
        swapped.forEach(pod -> pod.await(READY));

        publish(pods);
        Eventually.succeeds(SOON, () -> assertThat(
                        Fill.get(admin.describeTopics(List.of(LOCAL)).allTopicNames())
                                .get(LOCAL)
                                .partitions())
                .allMatch(partition -> partition.isr().size() == 3));
    }
}
