package io.kagami.it.cluster;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.SteadyLoad;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Three nodes with replication factor 3 lose nodes under load. Each test ends with no failed send, no lost record and identical replicas. */
@FullTier
class ClusterIT {
    private static final int PARTITIONS = 3;

    private static KagamiCluster cluster;
    private static int topics;

    private String topic;
    private SteadyLoad load;

    @BeforeAll
    static void startCluster() {
        cluster = KagamiCluster.start("cluster", 3, KagamiCluster.SHORT_SESSIONS);
    }

    @AfterAll
    static void stopCluster() {
        if (cluster != null) {
            cluster.close();
        }
    }

    @BeforeEach
    void startLoad() {
        cluster.start();
        topic = "orders-" + ++topics;
        cluster.createTopic(topic, PARTITIONS, 3);
        load = new SteadyLoad(cluster.client(), topic, PARTITIONS);
        load.awaitProgress();
    }

    @AfterEach
    void stopLoad() {
        if (load != null) {
            load.close();
        }
    }

    private void verify() {
        cluster.awaitInSync();
        load.awaitProgress();
        load.stopAndVerify();
        cluster.assertReplicasIdentical();
    }

    @Test
    void aRollingRestartFailsNoSendAndKeepsCommittedOffsets() {
        Map<TopicPartition, OffsetAndMetadata> offsets = Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(1));
        Fill.get(cluster.admin().alterConsumerGroupOffsets("billing", offsets).all());
        for (int id : cluster.ids()) {
            cluster.node(id).sigterm();
            load.awaitProgress();
            cluster.node(id).start();
            cluster.awaitInSync();
        }
        verify();
        assertThat(Fill.get(cluster.admin().listConsumerGroupOffsets("billing").partitionsToOffsetAndMetadata()))
                .isEqualTo(offsets);
    }

    @Test
    void aKilledLeaderLosesNothingAcknowledged() {
        int leader = cluster.leader(topic, 0);
        cluster.node(leader).kill9();
        load.awaitProgress();
        int successor = cluster.leader(topic, 0);
        assertThat(successor).isNotEqualTo(leader);
        assertThat(cluster.metric(successor, "kagami_under_replicated_partitions"))
                .isPositive();
        assertThat(cluster.metric(successor, "kagami_fenced_brokers")).isOne();
        cluster.node(leader).start();
        verify();
    }

    @Test
    void aWipedNodeRejoinsAndReplacesItsVoter() {
        int id = cluster.quorum().leaderId();
        Uuid lost = cluster.directoryId(id);
        cluster.wipe(id);
        load.awaitProgress();
        cluster.node(id).start();
        Uuid fresh = cluster.directoryId(id);
        assertThat(fresh).isNotEqualTo(lost);
        Eventually.succeeds(SOON, () -> assertThat(cluster.voters()).hasSize(3).containsEntry(id, fresh));
        verify();
    }
}
