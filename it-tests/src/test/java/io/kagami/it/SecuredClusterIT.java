package io.kagami.it;

import static io.kagami.it.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.it.security.Canary;
import io.kagami.it.security.CertificateAuthority;
import io.kagami.it.security.Jaas;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Test;

/** Three nodes that talk to each other over SASL_SSL, with an authorizer. Clients of the PLAINTEXT listeners have no rights. */
@FullTier
class SecuredClusterIT {
    private static final String SASL_SSL = "SASL_SSL";

    @Test
    void aClusterOverSaslSslReplicatesAndAuthorizesOnEveryNode() throws Exception {
        CertificateAuthority ca = new CertificateAuthority(TestDirs.fresh("stores-secured-cluster"), "ca");
        try (KagamiCluster cluster = KagamiCluster.stopped("secured-cluster", 3, nodeConfig(ca))) {
            Map<Integer, String> addresses = new TreeMap<>();
            for (int id : cluster.ids()) {
                addresses.put(id, "127.0.0.1:" + Ports.free());
                KagamiProcess node = cluster.node(id);
                node.configure(
                        "listeners",
                        "PLAINTEXT://%s,SASL_SSL://%s,CONTROLLER://%s"
                                .formatted(node.bootstrap(), addresses.get(id), cluster.controllerAddress(id)));
            }
            ClientProperties tls = ClientProperties.of("bootstrap.servers", String.join(",", addresses.values()))
                    .with("security.protocol", SASL_SSL)
                    .with(ca.root().trustStore("PEM"));
            cluster.connectWith(login(tls, "admin"));
            cluster.start();
            cluster.createTopic("orders", 3, 3);
            cluster.createTopic("payroll", 1, 3);
            TestAcls.create(cluster.admin(), "ALLOW app ALL TOPIC orders", "ALLOW app ALL TRANSACTIONAL_ID app");
            ClientProperties app = login(tls, "app");
            Eventually.succeeds(SOON, () -> commitTransaction(app));

            try (SteadyLoad load = new SteadyLoad(app, "orders", 3)) {
                load.awaitProgress();
                cluster.node(cluster.quorum().leaderId()).kill9();
                load.awaitProgress();
                commitTransaction(app);
                cluster.start();
                cluster.awaitInSync();
                load.stopAndVerify();
            }
            cluster.assertReplicasIdentical();

            for (int id : cluster.ids()) {
                assertDenied(cluster, app.with("bootstrap.servers", addresses.get(id)));
                assertThat(Canary.findIn(cluster.node(id).log())).isEmpty();
            }
            assertThat(cluster.voters()).containsOnlyKeys(1, 2, 3);
        }
    }

    private static Map<String, String> nodeConfig(CertificateAuthority ca) throws Exception {
        Map<String, String> jaas = new HashMap<>(Map.of("username", "node", "password", Canary.password("node")));
        for (String user : new String[] {"node", "admin", "app"}) {
            jaas.put("user_" + user, Canary.password(user));
        }
        Map<String, String> config = new HashMap<>(KagamiCluster.SHORT_SESSIONS);
        config.putAll(ca.issue("kagami", "localhost", "127.0.0.1").keyStore("PKCS12"));
        config.putAll(ca.root().trustStore("JKS"));
        config.put("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:SASL_SSL");
        config.put("inter.broker.listener.name", SASL_SSL);
        config.put("sasl.enabled.mechanisms", "PLAIN");
        config.put("sasl.jaas.config", Jaas.of(Jaas.PLAIN, jaas));
        config.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
        config.put("super.users", "User:node;User:admin");
        return config;
    }

    private static ClientProperties login(ClientProperties tls, String user) {
        return tls.sasl("PLAIN", Jaas.password(Jaas.PLAIN, user, Canary.password(user)));
    }

    /** The coordinator verifies partitions and writes markers on the other nodes with its own credentials. */
    private static void commitTransaction(ClientProperties app) {
        try (var producer =
                Fill.producer(app.address(), app.with("transactional.id", "app").configs())) {
            producer.initTransactions();
            producer.beginTransaction();
            for (int partition = 0; partition < 3; partition++) {
                Fill.get(producer.send(new ProducerRecord<>("orders", partition, null, Fill.bytes("paid"))));
            }
            producer.commitTransaction();
        }
    }

    /** A broker authorizes a quorum request before it forwards the request with its own rights. */
    private static void assertDenied(KagamiCluster cluster, ClientProperties app) {
        try (Admin admin = Admin.create(app.configs());
                var producer = Fill.producer(app.address(), app.configs())) {
            assertThatThrownBy(() -> Fill.get(admin.describeMetadataQuorum().quorumInfo()))
                    .isInstanceOf(ClusterAuthorizationException.class);
            assertThatThrownBy(() -> Fill.get(
                            admin.removeRaftVoter(3, cluster.directoryId(3)).all()))
                    .isInstanceOf(ClusterAuthorizationException.class);
            assertThatThrownBy(() -> Fill.get(producer.send(new ProducerRecord<>("payroll", Fill.bytes("raise")))))
                    .isInstanceOf(TopicAuthorizationException.class);
        }
    }
}
