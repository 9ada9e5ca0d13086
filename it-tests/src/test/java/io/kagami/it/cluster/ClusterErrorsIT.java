package io.kagami.it.cluster;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Reading;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A wrong cluster id, a duplicate node id and a lost quorum are reported with their remedy. After each, brokers and records are as before. */
@FullTier
class ClusterErrorsIT {
    private static final String TOPIC = "orders";

    private static KagamiCluster cluster;
    private static Map<Integer, String> logs;

    @BeforeAll
    static void start() throws IOException {
        cluster = KagamiCluster.start("cluster-errors", 3, KagamiCluster.SHORT_SESSIONS);
        cluster.createTopic(TOPIC, 1, 3);
        Fill.one(cluster.bootstrap(), TOPIC);
        cluster.assertReplicasIdentical();
        logs = logs();
    }

    @AfterAll
    static void stop() {
        if (cluster != null) {
            cluster.close();
        }
    }

    private static Map<Integer, String> logs() throws IOException {
        Map<Integer, String> contents = new TreeMap<>();
        for (int id : cluster.ids()) {
            contents.put(id, KagamiCluster.content(cluster.node(id).data().resolve(TOPIC + "-0")));
        }
        return contents;
    }

    @AfterEach
    void nothingHasChanged() throws IOException {
        assertThat(logs()).isEqualTo(logs);
        cluster.start();
        cluster.awaitBrokers();
        cluster.awaitInSync();
        assertThat(Fill.get(cluster.admin()
                        .describeCluster(new DescribeClusterOptions().includeFencedBrokers(true))
                        .nodes()))
                .extracting(broker -> broker.host() + ":" + broker.port())
                .containsExactlyInAnyOrder(cluster.bootstrap().split(","));
        assertThat(Reading.values(cluster.node(1), TOPIC, "read_committed")).containsExactly("served");
    }

    private static void assertRefused(KagamiProcess outsider, String... message) {
        outsider.spawn();
        try {
            Eventually.succeeds(SOON, () -> assertThat(outsider.logText()).contains(message));
            assertThat(outsider.httpStatus("/health/ready")).isNotEqualTo(200);
        } finally {
            outsider.kill9();
        }
        outsider.close();
        assertThat(outsider.data().resolve(TOPIC + "-0")).doesNotExist();
    }

    private static String clusterId() {
        return Fill.get(cluster.admin().describeCluster().clusterId());
    }

    @Test
    void aNewNodeWithAnotherClusterIdDoesNotJoin() {
        KagamiProcess outsider = cluster.outsider(4);
        String other = Uuid.randomUuid().toString();
        outsider.configure("cluster.id", other);
        assertRefused(outsider, clusterId(), other, "Correct cluster.id");
    }

    @Test
    void aMemberWithAnotherClusterIdDoesNotStart() {
        String own = clusterId();
        KagamiProcess node = cluster.node(3);
        node.sigterm();
        node.configure("cluster.id", Uuid.randomUuid().toString());
        try {
            node.spawn();
            assertThat(node.awaitExit()).isNotZero();
            assertThat(node.logTail(10)).contains("belongs to the cluster " + own, "Correct cluster.id");
        } finally {
            node.configure("cluster.id", own);
        }
    }

    @Test
    void aSecondNodeWithTheSameIdDoesNotJoin() {
        KagamiProcess outsider = cluster.outsider(2);
        // It must not wait for the holder's session: a restart of the holder meanwhile would give it the ID.
        outsider.configure("broker.session.timeout.ms", "600000");
        assertRefused(outsider, "Another running node has node.id 2", "unused node.id");
        assertThat(cluster.node(2).httpStatus("/health/ready")).isEqualTo(200);
    }

    @Test
    void aLostQuorumNamesTheMissingVoters() {
        cluster.node(2).kill9();
        cluster.node(3).kill9();
        String[] message = {"has no leader", "node 2 at " + cluster.controllerAddress(2), "Start the missing voters"};
        KagamiProcess survivor = cluster.node(1);
        Eventually.succeeds(
                SOON, () -> assertThat(survivor.http("/health/ready").body()).contains(message));
        assertThat(cluster.metric(1, "kagami_raft_leader")).isEqualTo(-1);
        assertThat(cluster.metric(1, "kagami_active_controller")).isZero();
        try (Admin admin = Fill.admin(survivor.bootstrap())) {
            assertThatThrownBy(() -> Fill.get(admin.describeMetadataQuorum().quorumInfo()))
                    .hasMessageContainingAll(message);
            assertThatThrownBy(() -> Fill.get(admin.deleteTopics(List.of(TOPIC)).all()))
                    .hasMessageContainingAll(message);
        }
    }
}
