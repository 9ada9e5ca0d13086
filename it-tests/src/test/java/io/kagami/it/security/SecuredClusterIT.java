package io.kagami.it.security;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.SteadyLoad;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.SecuredCluster;
import io.kagami.it.support.security.TestAcls;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Test;

/** Three nodes that talk to each other over SASL_SSL, with an authorizer. Clients of the PLAINTEXT listeners have no rights. */
@FullTier
class SecuredClusterIT {
    @Test
    void aClusterOverSaslSslReplicatesAndAuthorizesOnEveryNode() throws Exception {
        CertificateAuthority ca = new CertificateAuthority(TestDirs.fresh("stores-secured-cluster"), "ca");
        SecuredCluster secured = SecuredCluster.stopped("secured-cluster", ca, Map.of());
        try (KagamiCluster cluster = secured.nodes()) {
            cluster.start();
            cluster.createTopic("orders", 3, 3);
            cluster.createTopic("payroll", 1, 3);
            TestAcls.create(cluster.admin(), "ALLOW app ALL TOPIC orders", "ALLOW app ALL TRANSACTIONAL_ID app");
            ClientProperties app = secured.client("app");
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
                assertDenied(cluster, secured.client("app", id));
                assertThat(Canary.findIn(cluster.node(id).log())).isEmpty();
            }
            assertThat(cluster.voters()).containsOnlyKeys(1, 2, 3);
        }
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
