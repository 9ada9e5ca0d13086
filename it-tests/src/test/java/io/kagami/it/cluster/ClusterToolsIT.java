package io.kagami.it.cluster;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KafkaTools;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Reading;
import io.kagami.it.support.Sources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Kafka's command-line tools operate a cluster of three nodes. */
@FullTier
class ClusterToolsIT {
    private static final String TOPICS = "TopicCommand";
    private static final String REASSIGN = "reassign.ReassignPartitionsCommand";
    private static final String ELECTION = "LeaderElectionCommand";
    private static final String QUORUM = "MetadataQuorumCommand";

    private static KagamiCluster cluster;
    private static KafkaTools tools;

    @BeforeAll
    static void start() {
        tools = new KafkaTools(Sources.NEWEST);
        cluster = KagamiCluster.start("cluster-tools", 3, KagamiCluster.SHORT_SESSIONS);
    }

    @AfterAll
    static void stop() {
        if (tools != null) {
            tools.close();
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    @BeforeEach
    void startAllNodes() {
        cluster.start();
        cluster.awaitBrokers();
        cluster.awaitInSync();
    }

    /** @param args separated by spaces */
    private static KafkaTools.Result run(int node, String tool, String args) {
        List<String> all =
                new ArrayList<>(List.of("--bootstrap-server", cluster.node(node).bootstrap()));
        all.addAll(List.of(args.split(" ")));
        return tools.run("org.apache.kafka.tools." + tool, all, "");
    }

    private static String ok(int node, String tool, String args) {
        KafkaTools.Result result = run(node, tool, args);
        assertThat(result.exitCode()).as("%s %s: %s", tool, args, result).isZero();
        return result.out();
    }

    private static String refused(int node, String tool, String args) {
        KafkaTools.Result result = run(node, tool, args);
        assertThat(result.exitCode()).as("%s %s: %s", tool, args, result).isNotZero();
        return result.out() + result.err();
    }

    private static void create(String topic, List<Integer> replicas) {
        Fill.get(cluster.admin()
                .createTopics(List.of(new NewTopic(topic, Map.of(0, replicas))))
                .all());
        Fill.one(cluster.bootstrap(), topic);
    }

    @Test
    void kafkaTopics() {
        ok(1, TOPICS, "--create --topic spread --partitions 3 --replication-factor 3 --config min.insync.replicas=3");
        ok(2, TOPICS, "--alter --topic spread --partitions 4");
        ok(3, TOPICS, "--create --topic pinned --replica-assignment 3:2,2:1");
        assertThat(refused(2, TOPICS, "--create --topic wide --replication-factor 4"))
                .contains("only 3 broker(s) are registered");
        assertThat(ok(3, TOPICS, "--describe --topic spread")).contains("PartitionCount: 4", "ReplicationFactor: 3");
        assertThat(ok(3, TOPICS, "--describe --topic pinned"))
                .contains("Leader: 3\tReplicas: 3,2\tIsr: 3,2", "Leader: 2\tReplicas: 2,1\tIsr: 2,1");

        cluster.node(3).sigterm();
        Eventually.succeeds(
                SOON,
                () -> assertThat(ok(1, TOPICS, "--describe --under-replicated-partitions"))
                        .contains("Topic: pinned\tPartition: 0\tLeader: 2\tReplicas: 3,2\tIsr: 2")
                        .doesNotContain("Topic: pinned\tPartition: 1"));
        assertThat(ok(1, TOPICS, "--describe --under-min-isr-partitions"))
                .contains("Topic: spread", "Elr: 3")
                .doesNotContain("pinned");
        assertThat(cluster.node(1).http("/health/ready").body()).contains("below min.insync.replicas: spread-0");
        ok(2, TOPICS, "--delete --topic spread,pinned");
        cluster.node(3).start();
        assertThat(ok(3, TOPICS, "--list")).doesNotContain("spread", "pinned");
        Eventually.succeeds(
                SOON,
                () -> assertThat(cluster.node(3).data().resolve("pinned-0")).doesNotExist());
    }

    @Test
    void kafkaReassignPartitions() throws IOException {
        create("moved", List.of(1));
        Path topics = write("topics.json", "{\"version\":1,\"topics\":[{\"topic\":\"moved\"}]}");
        assertThat(ok(2, REASSIGN, "--generate --broker-list 2,3 --topics-to-move-json-file " + topics))
                .contains("Proposed partition reassignment");
        String plan = " --reassignment-json-file "
                + write(
                        "plan.json",
                        "{\"version\":1,\"partitions\":[{\"topic\":\"moved\",\"partition\":0,\"replicas\":[2,3]}]}");

        cluster.node(3).sigterm();
        // The tool refuses a stopped broker as a target, and only such a reassignment stays in progress.
        Fill.get(cluster.admin()
                .alterPartitionReassignments(Map.of(
                        new TopicPartition("moved", 0), Optional.of(new NewPartitionReassignment(List.of(2, 3)))))
                .all());
        assertThat(ok(1, REASSIGN, "--list")).contains("moved-0: replicas: 2,3,1. adding: 2,3. removing: 1.");
        assertThat(ok(1, REASSIGN, "--cancel --preserve-throttles" + plan)).contains("Successfully cancelled");
        Eventually.succeeds(
                SOON,
                () -> assertThat(KagamiCluster.ids(
                                cluster.partitions("moved").get(0).replicas()))
                        .containsExactly(1));
        cluster.node(3).start();
        cluster.awaitBrokers();

        assertThat(ok(3, REASSIGN, "--execute --throttle 5000000" + plan))
                .contains("throttle limit was set to 5000000");
        Eventually.succeeds(
                SOON,
                () -> assertThat(ok(2, REASSIGN, "--verify" + plan))
                        .contains("moved-0 is completed", "Clearing broker-level throttles on brokers 1,2,3"));
        assertThat(ok(2, "ConfigCommand", "--describe --entity-type brokers")).doesNotContain("throttled");
        assertThat(Reading.values(cluster.node(1), "moved", "read_committed")).containsExactly("served");
        Eventually.succeeds(
                SOON,
                () -> assertThat(cluster.node(1).data().resolve("moved-0")).doesNotExist());
        assertThat(ok(1, "LogDirsCommand", "--describe --broker-list 3")).contains("moved-0");
        cluster.assertReplicasIdentical();
        // The test of elections stops both of its replicas, and counts the partitions without a leader.
        ok(1, TOPICS, "--delete --topic moved");
    }

    private static Path write(String name, String text) throws IOException {
        return Files.writeString(cluster.node(1).dir().resolve(name), text);
    }

    @Test
    void kafkaLeaderElection() {
        create("elected", List.of(2, 3));
        String partition = " --topic elected --partition 0";
        assertThat(ok(1, ELECTION, "--election-type preferred" + partition)).contains("Valid replica already elected");

        cluster.node(2).sigterm();
        assertThat(refused(1, ELECTION, "--election-type preferred" + partition))
                .contains("PreferredLeaderNotAvailableException");
        cluster.node(2).start();
        cluster.awaitInSync();
        assertThat(ok(3, ELECTION, "--election-type preferred --all-topic-partitions"))
                .contains("Successfully completed leader election (PREFERRED)", "elected-0");
        Eventually.succeeds(SOON, () -> assertThat(cluster.leader("elected", 0)).isEqualTo(2));

        // Node 2 misses a record, so only an unclean election can make it the leader.
        cluster.node(2).sigterm();
        Fill.one(cluster.bootstrap(), "elected");
        cluster.node(3).kill9();
        cluster.node(2).start();
        Eventually.succeeds(
                SOON,
                () -> assertThat(ok(1, TOPICS, "--describe --unavailable-partitions"))
                        .contains("Topic: elected\tPartition: 0\tLeader: none"));
        assertThat(cluster.metric(1, "kagami_offline_partitions")).isOne();
        assertThat(cluster.node(1).http("/health/ready").body()).contains("partitions without a leader: elected-0");
        assertThat(ok(1, ELECTION, "--election-type unclean" + partition))
                .contains("Successfully completed leader election (UNCLEAN)");
        cluster.node(3).start();
        cluster.awaitInSync();
        assertThat(Reading.values(cluster.node(1), "elected", "read_committed")).containsExactly("served");
        cluster.assertReplicasIdentical();
    }

    @Test
    void kafkaMetadataQuorum() {
        int leader = cluster.quorum().leaderId();
        for (int id : cluster.ids()) {
            assertThat(ok(id, QUORUM, "describe --status"))
                    .containsPattern("LeaderId: +" + leader)
                    .contains(cluster.directoryId(id).toString(), "CONTROLLER://" + cluster.controllerAddress(id));
        }
        int follower = leader % 3 + 1;
        List<String> direct =
                List.of("--bootstrap-controller", cluster.controllerAddress(follower), "describe", "--status");
        assertThat(tools.run("org.apache.kafka.tools." + QUORUM, direct, "").out())
                .containsPattern("LeaderId: +" + leader);
        String voter = " --controller-id " + leader + " --controller-directory-id " + cluster.directoryId(leader);
        assertThat(ok(follower, QUORUM, "remove-controller" + voter)).contains("Removed KRaft controller " + leader);
        assertThat(refused(follower, QUORUM, "remove-controller" + voter)).contains("is not a voter");
        Eventually.succeeds(
                SOON,
                () -> assertThat(ok(leader, QUORUM, "describe --replication"))
                        .containsPattern(leader + "\\s+" + cluster.directoryId(leader) + ".*Observer")
                        .contains("Leader", "Follower"));

        KagamiProcess node = cluster.node(leader);
        node.configure("process.roles", KagamiCluster.BROKER_AND_CONTROLLER);
        node.configure("metadata.log.dir", cluster.metadataDirectory(leader).toString());
        String add = "--command-config " + node.configFile() + " add-controller";
        assertThat(ok(leader, QUORUM, add)).contains("Added controller " + leader);
        assertThat(refused(follower, QUORUM, add)).contains("already a voter");
        assertThat(cluster.voters()).containsOnlyKeys(1, 2, 3);
    }
}
