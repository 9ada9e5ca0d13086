package io.kagami.it.cluster;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.SteadyLoad;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.Jaas;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Test;

/** Clusters whose files have the forms of Kafka's stock controller and broker files. */
@FullTier
class SeparateControllersIT {
    private static final List<Integer> CONTROLLERS = List.of(1, 2, 3);
    private static final List<Integer> BROKERS = List.of(4, 5, 6);

    @Test
    void securedBrokersWithoutAControllerListenerSurviveTheLossOfAController() throws Exception {
        CertificateAuthority ca = new CertificateAuthority(TestDirs.fresh("stores-separate-controllers"), "ca");
        Map<String, String> config = new HashMap<>(KagamiCluster.SHORT_SESSIONS);
        config.putAll(ca.issue("kagami", "localhost", "127.0.0.1").keyStore("PKCS12"));
        config.putAll(ca.root().trustStore("JKS"));
        config.put("listener.security.protocol.map", "APPS-TLS:SASL_SSL,CONTROLLER:SASL_SSL");
        config.put("sasl.enabled.mechanisms", "PLAIN");
        config.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
        config.put("super.users", "User:node");
        String password = Canary.password("node");
        Path jaas = Files.writeString(
                TestDirs.fresh("jaas-separate-controllers").resolve("jaas.conf"),
                "KafkaServer {\n"
                        + Jaas.of(Jaas.PLAIN, Map.of("username", "node", "password", password, "user_node", password))
                        + "\n};");

        try (KagamiCluster cluster = KagamiCluster.stopped("separate", CONTROLLERS.size(), config)) {
            for (int id : CONTROLLERS) {
                cluster.node(id).configure("process.roles", "controller");
                cluster.node(id).configure("listeners", "CONTROLLER://" + cluster.controllerAddress(id));
            }
            String controllers = cluster.controllerAddresses();
            for (int id : BROKERS) {
                KagamiProcess broker = cluster.join(id, KagamiCluster.BROKER);
                broker.configure("listeners", "APPS-TLS://" + broker.bootstrap());
                broker.configure("controller.quorum.bootstrap.servers", controllers);
            }
            cluster.ids()
                    .forEach(id -> cluster.node(id).jvmOptions(List.of("-Djava.security.auth.login.config=" + jaas)));
            cluster.connectWith(ClientProperties.of(
                            "bootstrap.servers",
                            BROKERS.stream()
                                    .map(id -> cluster.node(id).bootstrap())
                                    .collect(Collectors.joining(",")))
                    .with("security.protocol", "SASL_SSL")
                    .with(ca.root().trustStore("PEM"))
                    .sasl("PLAIN", Jaas.password(Jaas.PLAIN, "node", password)));
            cluster.start();
            Admin admin = cluster.admin();
            Eventually.succeeds(
                    SOON,
                    () -> assertThat(Fill.get(admin.describeCluster().nodes())).hasSameSizeAs(BROKERS));
            Fill.get(admin.createTopics(
                            List.of(new NewTopic("orders", 3, (short) 3).configs(Map.of("min.insync.replicas", "2"))))
                    .all());

            try (SteadyLoad load = new SteadyLoad(cluster.client(), "orders", 3)) {
                load.awaitProgress();
                cluster.node(cluster.quorum().leaderId()).kill9();
                cluster.node(BROKERS.get(0)).kill9();
                load.awaitProgress();
                cluster.start();
                cluster.awaitInSync();
                load.stopAndVerify();
            }
            cluster.assertReplicasIdentical();
            assertThat(cluster.voters()).containsOnlyKeys(CONTROLLERS);
            cluster.ids()
                    .forEach(id -> Eventually.succeeds(SOON, () -> assertThat(
                                    cluster.node(id).http("/health/caught-up").statusCode())
                            .isEqualTo(200)));
            BROKERS.forEach(id -> cluster.node(id).sigterm());
            CONTROLLERS.forEach(id -> cluster.node(id).kill9());
            for (int id : cluster.ids()) {
                assertThat(Canary.findIn(cluster.node(id).log())).isEmpty();
            }
        }
    }

    @Test
    void controllersWithoutVotersSayHowToFoundTheCluster() {
        try (KagamiCluster cluster = KagamiCluster.stopped("dynamic-quorum", CONTROLLERS.size(), Map.of())) {
            String voters = voters(cluster);
            List<KagamiProcess> nodes = CONTROLLERS.stream().map(cluster::node).toList();
            for (KagamiProcess node : nodes) {
                node.configure("controller.quorum.voters", "");
                node.configure("controller.quorum.bootstrap.servers", cluster.controllerAddresses());
                node.spawn();
            }
            nodes.forEach(node -> Eventually.succeeds(
                    SOON, () -> assertThat(node.logText()).contains("controller.quorum.voters=" + voters)));
            for (KagamiProcess node : nodes) {
                node.kill9();
                node.configure("controller.quorum.voters", voters);
            }
            cluster.start();
            assertThat(cluster.voters()).containsOnlyKeys(CONTROLLERS);
        }
    }

    @Test
    void aNodeThatHasRunAloneSaysThatTheListedVotersMustBeAdded() {
        try (KagamiCluster cluster = KagamiCluster.stopped("late-voters", CONTROLLERS.size(), Map.of())) {
            KagamiProcess first = cluster.node(1);
            first.configure("controller.quorum.voters", "");
            first.start();
            first.kill9();
            assertThat(first.logText()).doesNotContain("add-controller");
            first.configure("controller.quorum.voters", voters(cluster));
            cluster.start();
            assertThat(cluster.voters()).containsOnlyKeys(1);
            CONTROLLERS.forEach(id -> Eventually.succeeds(SOON, () -> assertThat(
                            cluster.node(id).http("/health/ready").body())
                    .contains("add-controller")));
            cluster.addVoter(2);
            cluster.addVoter(3);
            Eventually.succeeds(
                    SOON, () -> assertThat(first.http("/health/ready").body()).doesNotContain("add-controller"));
            assertThat(cluster.voters()).containsOnlyKeys(CONTROLLERS);
        }
    }

    private static String voters(KagamiCluster cluster) {
        return CONTROLLERS.stream()
                .map(id -> id + "@" + cluster.controllerAddress(id))
                .collect(Collectors.joining(","));
    }
}
