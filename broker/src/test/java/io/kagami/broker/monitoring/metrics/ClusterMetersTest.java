package io.kagami.broker.monitoring.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.Placement;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.raft.Quorum;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The gauges and the health lines of node 1. */
class ClusterMetersTest {
    private final MeterRegistry registry = new SimpleMeterRegistry();
    private RaftCluster cluster;

    @BeforeEach
    void start(@TempDir Path directory) {
        cluster = RaftCluster.start(directory, 1, null, InstantSource.system(), failure -> {
            throw new AssertionError(failure);
        });
        new ClusterMeters(cluster).bindTo(registry);
        join(1);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private void change(ReplicationChange change) {
        cluster.propose(change).toCompletableFuture().join();
    }

    private void join(int id) {
        change(new ReplicationChange.BrokerRegistered(
                new Registration(id, Uuid.randomUuid(), true, Map.of(), null, 2, false, Registration.VERSION), -1));
        change(new ReplicationChange.BrokerUnfenced(
                id, cluster.image().brokers().epoch(id)));
    }

    private Uuid create(String topic, int partitions, Integer... replicas) {
        return cluster.createTopic(
                        topic,
                        partitions,
                        Map.of(),
                        Placement.manual(Collections.nCopies(partitions, List.of(replicas))))
                .toCompletableFuture()
                .join()
                .topics()
                .get(topic)
                .id();
    }

    private Map<String, Integer> gauges() {
        Map<String, Integer> values = new HashMap<>();
        registry.forEachMeter(meter -> values.put(meter.getId().getName().replace("kagami.", ""), (int)
                meter.measure().iterator().next().getValue()));
        return values;
    }

    @Test
    void aSingleNodeIsItsOwnControllerAndHasNoTroubles() {
        create("t", 2, 1);
        assertThat(gauges())
                .containsAllEntriesOf(Map.of(
                        "replicas", 2,
                        "leader.partitions", 2,
                        "under.replicated.partitions", 0,
                        "under.min.isr.partitions", 0,
                        "offline.partitions", 0,
                        "active.controller", 1,
                        "raft.leader", 1,
                        "raft.voters", 1));
        assertThat(ClusterHealth.troubles(cluster.image(), "")).isEmpty();
    }

    /** Node 1 restarts and leaves the ISRs. */
    private void restart() {
        long epoch = cluster.image().brokers().epoch(1);
        change(new ReplicationChange.BrokerFenced(1, epoch));
        change(new ReplicationChange.BrokerUnfenced(1, epoch));
    }

    @Test
    void fencingsAreCountedByBrokerAndAFirstStartIsNone() {
        join(2);
        assertThat(registry.find("kagami.broker.fencings").counters()).isEmpty();
        restart();
        restart();
        assertThat(registry.get("kagami.broker.fencings").counters())
                .singleElement()
                .returns("1", counter -> counter.getId().getTag("broker"))
                .returns(2.0, counter -> counter.count());
    }

    private List<String> missing() {
        return CatchUp.missing(1, cluster.image(), cluster.quorum());
    }

    @Test
    void aNodeHasCaughtUpWhileItsReplicasAreInSync() {
        join(2);
        Uuid topic = create("t", 1, 2, 1);
        restart();
        assertThat(missing()).singleElement().asString().endsWith("t-0");

        Brokers brokers = cluster.image().brokers();
        change(new ReplicationChange.IsrsChanged(
                2,
                brokers.epoch(2),
                List.of(new ReplicationChange.IsrChange(
                        new PartitionId(topic, 0),
                        cluster.image().topics().get("t").partition(0).partitionEpoch(),
                        Map.of(1, brokers.epoch(1), 2, brokers.epoch(2))))));
        assertThat(missing()).isEmpty();

        restart();
        assertThat(missing()).as("after falling behind again").hasSize(1);
    }

    @Test
    void catchingUpWaitsForNoReassignmentAndNoLeaderlessPartition() {
        join(2);
        join(3);
        join(4);
        PartitionId moving = new PartitionId(create("moving", 1, 4), 0);
        change(new ReplicationChange.PartitionsReassigned(
                List.of(new ReplicationChange.Reassignment(moving, List.of(4, 1)))));
        create("leaderless", 1, 3, 2, 1);
        restart();
        change(new ReplicationChange.BrokerFenced(2, cluster.image().brokers().epoch(2)));
        change(new ReplicationChange.BrokerFenced(3, cluster.image().brokers().epoch(3)));
        assertThat(gauges()).containsEntry("offline.partitions", 1);
        assertThat(missing()).isEmpty();
    }

    @Test
    void aNodeThatCannotVoteYetHasNotCaughtUp() {
        List<Quorum.Peer> learners = cluster.quorum().voters();
        Quorum replacing = new Quorum(2, "", 1, false, false, 1, List.of(), learners, List.of(), "");
        assertThat(CatchUp.missing(1, cluster.image(), replacing)).hasSize(1);
        assertThat(CatchUp.missing(2, cluster.image(), replacing)).isEmpty();
    }

    @Test
    void aNodeThatIsFencedOrHasNoControllerHasNotCaughtUp() {
        join(2);
        assertThat(missing()).isEmpty();
        Quorum cutOff = new Quorum(-1, "", 1, false, true, 1, List.of(), List.of(), "no leader");
        assertThat(CatchUp.missing(1, cluster.image(), cutOff)).hasSize(1);
        change(new ReplicationChange.BrokerFenced(1, cluster.image().brokers().epoch(1)));
        assertThat(missing()).hasSize(1);
    }

    @Test
    void aFencedBrokerShowsInTheCountsAndTheTroubles() {
        join(2);
        join(3);
        create("three", 1, 1, 2, 3);
        create("two", 1, 1, 3);
        create("followed", 1, 2, 1, 3);
        create("lone", 7, 3);
        PartitionId growing = new PartitionId(create("growing", 1, 1), 0);
        change(new ReplicationChange.PartitionsReassigned(
                List.of(new ReplicationChange.Reassignment(growing, List.of(1, 2)))));
        assertThat(gauges()).containsEntry("under.replicated.partitions", 0);

        change(new ReplicationChange.BrokerFenced(3, cluster.image().brokers().epoch(3)));
        assertThat(gauges())
                .containsAllEntriesOf(Map.of(
                        "replicas", 4,
                        "leader.partitions", 3,
                        "under.replicated.partitions", 2,
                        "under.min.isr.partitions", 1,
                        "reassigning.partitions", 1,
                        "offline.partitions", 7,
                        "active.brokers", 2,
                        "fenced.brokers", 1));
        assertThat(ClusterHealth.troubles(cluster.image(), "No leader."))
                .containsExactly(
                        "metadata cannot change: No leader.",
                        "partitions without a leader: lone-0, lone-1, lone-2, lone-3, lone-4 and 2 more",
                        "these partitions are waiting for a node. Start node 3, which may have records that the running replicas lack. If that is"
                                + " impossible, `kagami topics elect --type unclean` elects a running replica and loses those records",
                        "partitions below min.insync.replicas: two-0",
                        "topics with only one replica: growing, lone");
    }
}
