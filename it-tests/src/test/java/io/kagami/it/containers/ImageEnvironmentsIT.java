package io.kagami.it.containers;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Ports;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.KeyMaterial;
import io.kagami.it.support.security.SecuredClients;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Servers with the environments of Kafka's images, started by the entry point on the host. */
@FullTier
class ImageEnvironmentsIT {
    private static final String REFUSED = "SaslAuthenticationException";

    private final List<ImageFiles> nodes = new ArrayList<>();
    private final List<String> brokers = List.of(address(), address(), address());
    private final List<String> controllers = List.of(address(), address(), address());
    private final String voters = "0@%s,1@%s,2@%s".formatted(controllers.toArray());

    @AfterEach
    void stop() {
        nodes.forEach(ImageFiles::close);
    }

    private static String address() {
        return "127.0.0.1:" + Ports.free();
    }

    private ImageFiles node() throws IOException {
        nodes.add(new ImageFiles("environment-" + nodes.size()));
        return nodes.get(nodes.size() - 1);
    }

    private static Map<String, String> variables(String lines) {
        Map<String, String> variables = new HashMap<>(Map.of("KAFKA_METRICS_LISTENER", "http://" + address()));
        lines.lines().map(line -> line.split("=", 2)).forEach(pair -> variables.put(pair[0], pair[1]));
        return variables;
    }

    private static ClientProperties as(ClientProperties client, String mechanism, String user, String password) {
        return client.sasl(
                mechanism, Jaas.password(mechanism.equals("PLAIN") ? Jaas.PLAIN : Jaas.SCRAM, user, password));
    }

    private static String login(ClientProperties client, String mechanism, String user, String password) {
        try (Admin admin = Admin.create(as(client, mechanism, user, password).configs())) {
            return SecuredClients.outcome(() -> Fill.get(admin.describeCluster().nodes()));
        }
    }

    @Test
    void nodesOfADynamicQuorumNameTheVotersAndThenFormACluster() throws Exception {
        List<Map<String, String>> environments = new ArrayList<>();
        for (int id = 0; id < 3; id++) {
            environments.add(variables(
                    """
                    KAFKA_NODE_ID=%d
                    KAFKA_PROCESS_ROLES=broker,controller
                    KAFKA_LISTENERS=PLAINTEXT://%s,CONTROLLER://%s
                    KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
                    KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=%s
                    """
                            .formatted(id, brokers.get(id), controllers.get(id), String.join(",", controllers))));
            node().spawn(environments.get(id));
        }
        nodes.forEach(node -> Eventually.succeeds(SOON, () -> {
            Cli.Result health = node.healthCheck();
            assertThat(health.exitCode()).isNotZero();
            assertThat(health.out()).contains("controller.quorum.voters=" + voters);
        }));
        stop();
        for (int id = 0; id < 3; id++) {
            environments.get(id).put("KAFKA_CONTROLLER_QUORUM_VOTERS", voters);
            nodes.get(id).spawn(environments.get(id));
        }
        nodes.forEach(ImageFiles::awaitHealthy);
        try (Admin admin = Fill.admin(brokers.get(0))) {
            assertThat(Fill.get(admin.describeMetadataQuorum().quorumInfo()).voters())
                    .hasSize(3);
        }
    }

    @Test
    void aJaasValueThatYamlHasFoldedAdmitsBothUsers() throws Exception {
        ImageFiles node = node();
        node.spawn(variables(
                """
                KAFKA_LISTENERS=SASL_PLAINTEXT://%s
                KAFKA_SASL_ENABLED_MECHANISMS=PLAIN
                KAFKA_LISTENER_NAME_SASL__PLAINTEXT_PLAIN_SASL_JAAS_CONFIG=%s required \\ user_billing="one" \\ user_audit="two";
                """
                        .formatted(brokers.get(0), Jaas.PLAIN)));
        node.awaitHealthy();
        ClientProperties client =
                ClientProperties.of("bootstrap.servers", brokers.get(0)).with("security.protocol", "SASL_PLAINTEXT");
        assertThat(login(client, "PLAIN", "billing", "one")).isEqualTo("ok");
        assertThat(login(client, "PLAIN", "audit", "two")).isEqualTo("ok");
        assertThat(login(client, "PLAIN", "audit", "one")).isEqualTo(REFUSED);
    }

    @Test
    void bitnamisUsersAndCertificatesSecureACluster() throws Exception {
        CertificateAuthority ca = new CertificateAuthority(TestDirs.fresh("bitnami-ca"), "ca");
        KeyMaterial key = ca.issue("kagami", "127.0.0.1");
        String billing = Canary.password("billing");
        String audit = Canary.password("audit");
        String peer = Canary.password("peer");
        for (int id = 0; id < 3; id++) {
            ImageFiles node = node();
            String certs = "opt/bitnami/kafka/config/certs/kafka.";
            Files.writeString(node.path(certs + "keystore.key"), key.keyPem());
            Files.writeString(node.path(certs + "keystore.pem"), key.certificatePem());
            Files.writeString(node.path(certs + "truststore.pem"), ca.root().certificatePem());
            node.spawn(variables(
                    """
                    KAFKA_CFG_NODE_ID=%d
                    KAFKA_CFG_PROCESS_ROLES=controller,broker
                    KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=%s
                    KAFKA_CFG_LISTENERS=SASL_SSL://%s,CONTROLLER://%s
                    KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:SASL_SSL,SASL_SSL:SASL_SSL
                    KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER
                    KAFKA_CFG_INTER_BROKER_LISTENER_NAME=SASL_SSL
                    KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL=PLAIN
                    KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL=SCRAM-SHA-512
                    KAFKA_TLS_TYPE=PEM
                    KAFKA_CLIENT_USERS=billing,audit
                    KAFKA_CLIENT_PASSWORDS=%s,%s
                    KAFKA_INTER_BROKER_USER=peer
                    KAFKA_INTER_BROKER_PASSWORD=%s
                    KAFKA_CONTROLLER_PASSWORD=%7$s
                    KAFKA_OPTS=-Dunused.password=%7$s
                    """
                            .formatted(id, voters, brokers.get(id), controllers.get(id), billing, audit, peer)));
        }
        nodes.forEach(ImageFiles::awaitHealthy);
        ClientProperties client = ClientProperties.of("bootstrap.servers", String.join(",", brokers))
                .with("security.protocol", "SASL_SSL")
                .with(ca.root().trustStore("PEM"));
        for (String mechanism : List.of("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512")) {
            assertThat(login(client, mechanism, "audit", audit)).isEqualTo("ok");
            assertThat(login(client, mechanism, "audit", billing)).isEqualTo(REFUSED);
            assertThat(login(client, mechanism, "user", "bitnami")).isEqualTo(REFUSED);
        }

        ClientProperties user = as(client, "SCRAM-SHA-256", "billing", billing);
        try (Admin admin = Admin.create(user.configs())) {
            NewTopic topic = new NewTopic("orders", 1, (short) 3).configs(Map.of("min.insync.replicas", "3"));
            Fill.get(admin.createTopics(List.of(topic)).all());
            SecuredClients.write(user, "orders", Fill.bytes("replicated"));
            ScramCredentialInfo info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
            Fill.get(admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion("audit", info, "stored")))
                    .all());
        }
        Eventually.succeeds(SOON, () -> {
            assertThat(login(client, "SCRAM-SHA-512", "audit", "stored")).isEqualTo("ok");
            assertThat(login(client, "SCRAM-SHA-256", "audit", audit)).isEqualTo(REFUSED);
        });
        nodes.forEach(node -> assertThat(node.log() + node.commandLine()).doesNotContain(billing, audit, peer));
    }
}
